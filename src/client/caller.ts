/**
 * The layer below the typed API: builds a client's session and its driver from the options, turns
 * requests into promises, and delivers effects to the callers and listeners that wait for them.
 */
import { formatAddress, seededRandom, type Random } from "../base/index.ts";
import { countingSleep, systemTimers, type SleepTimers } from "../system/index.ts";
import { JuteWriter, OpCode, openAcl, type Acl } from "../wire/index.ts";
import { Call, operationOf, withCallerStack, type CallParts } from "./call.ts";
import { Chroot } from "./chroot.ts";
import { ClientEvents } from "./client-events.ts";
import type { ClientOptions, ReadOptions, RequestOptions } from "./client-options.ts";
import { clientDefaults } from "./client-options.ts";
import { readNothing } from "./replies.ts";
import { parseConnectString, type ServerAddress } from "./servers/connect-string.ts";
import { MemberFollower, type FollowParts } from "./servers/follow-members.ts";
import { MemberGuard } from "./servers/member-guard.ts";
import { ServerList, type BackoffOptions } from "./servers/server-list.ts";
import { OutageDetector } from "./session/outage-detector.ts";
import { timingOf } from "./session/session-timing.ts";
import { readOnlyFallback } from "./session/read-only-fallback.ts";
import { wasLostInFlight } from "./session/request-failure.ts";
import { RequestLimit } from "./session/request-limit.ts";
import { requestBytesOf } from "./session/request-queue.ts";
import { SessionDriver } from "./session/session-driver.ts";
import type {
  AuthEntry,
  SessionEffect,
  SessionOptions,
  SessionState,
} from "./session/session-request.ts";
import { SessionSignal } from "./session/session-signal.ts";
import { Session } from "./session/session.ts";
import { copyData, encodeData } from "./transaction.ts";
import { SaslTransport } from "./transport/sasl-transport.ts";
import { nodeTransport, tlsTransport } from "./transport/transport-node.ts";
import { TokenFile } from "./transport/transport-token.ts";
import type { Transport } from "./transport/transport.ts";
import { removalOf, type RemovableWatches } from "./watch-removal.ts";
import { WatchSweeper } from "./watch-sweeper.ts";
import { ZkError, isRefusedLogin } from "./zk-error.ts";

const BATCH_MAX = 250;
const keepSession = { action: "keep the session" } as const;

/** Makes calls over one session. */
export class Caller {
  readonly chroot: Chroot;
  readonly defaultAcl: readonly Acl[];
  readonly session: Session;
  readonly signal: SessionSignal;
  readonly events: ClientEvents;
  readonly sweeper: WatchSweeper;
  /** How many znodes a bulk operation handles at a time. It leaves room for other requests. */
  readonly batchMax: number;
  readonly #connectString: string;
  readonly #options: ClientOptions;
  readonly #timers: SleepTimers;
  readonly #driver: SessionDriver;
  readonly #known: readonly ServerAddress[];
  readonly #servers: ServerList;
  readonly #guard: MemberGuard;
  readonly #random: Random;
  readonly #limit: RequestLimit;
  readonly #outages: OutageDetector;
  readonly #writer = new JuteWriter();
  readonly #authCalls = new Map<AuthEntry, (failure: ZkError | null) => void>();
  readonly #extras = new Map<string, { readonly caller: Caller; users: number }>();
  #hasLostServer = false;
  #hasWarned = false;

  /**
   * Begins to look for a server.
   *
   * @throws ZkError `badArguments` for a malformed connection string.
   */
  constructor(connectString: string, options: ClientOptions) {
    const { servers, chroot } = parseConnectString(connectString);
    const { tokenFile } = options;
    const timers = countingSleep(options.timers ?? systemTimers);
    const random = options.random ?? seededRandom(Math.floor(Math.random() * 2 ** 32));
    this.#known = servers;
    this.#connectString = connectString;
    this.#options = options;
    this.#timers = timers;
    this.#random = random;
    this.events = new ClientEvents(options.logger);
    this.chroot = new Chroot(chroot);
    this.defaultAcl = options.defaultAcl ?? openAcl;
    const { logger } = this.events;
    const settings = sessionOptionsOf(options, servers.length);
    this.batchMax = Math.min(BATCH_MAX, Math.ceil(settings.outstandingMax / 4));
    const token = tokenFile === undefined ? null : new TokenFile(tokenFile, timers, logger);
    const auth = token === null ? settings.auth : [...settings.auth, token];
    const session = new Session({ ...settings, auth });
    this.session = session;
    this.signal = new SessionSignal(session, timers, settings.pace, () =>
      this.#sync({}, { action: "sync", isHeartbeat: true }),
    );
    this.sweeper = new WatchSweeper(session, settings.outstandingMax, (path, which) =>
      this.#removeAtServer(path, which),
    );
    this.#servers = new ServerList(servers, random, backoffOf(settings));
    const plain = transportOf(options);
    this.#guard = new MemberGuard(servers, plain, timers);
    const transport = this.#withLogin(token?.before(plain) ?? plain, settings);
    const present = (): SessionOptions => ({ ...settings, auth: session.credentials.all });
    const side = { timers, random, transport: this.#guard.before(transport), options: present };
    this.#limit = new RequestLimit(side);
    this.#outages = new OutageDetector({
      ...side,
      session,
      report: (error) => this.events.failed(error, keepSession),
      resetAfterDataLoss: (cause) => {
        driver.resetAfterDataLoss(cause);
        this.events.failed(cause, keepSession);
      },
    });
    const driver: SessionDriver = new SessionDriver({
      timers,
      logger,
      transport: this.#guard.before(transport, () => session.sessionId !== 0n),
      session,
      servers: this.#servers,
      deliver: (effect) => this.#deliver(effect),
      ended: (end) => {
        this.sweeper.disconnected();
        this.#limit.connectionEnded(end);
        this.#outages.connectionEnded(end);
      },
    });
    this.#driver = driver;
    if (options.readOnly === true) {
      this.events.onState(readOnlyFallback({ servers, session, driver, timers, transport: plain }));
    }
    driver.start();
  }

  /** `host:port` of the server that serves the session; null while none does. */
  get server(): string | null {
    const { server } = this.#driver;
    return server !== null && this.session.state === "connected" ? formatAddress(server) : null;
  }

  /** When the lease was last confirmed, by the program's clock. A sleep moves it back. */
  get confirmedMs(): number {
    return this.session.lease.provenMs - this.#timers.sleptMs();
  }

  get tls(): ClientOptions["tls"] {
    return this.#options.tls;
  }

  /** `host:port` of each known server but the present one. */
  get otherServers(): string[] {
    return this.#servers.all.map(formatAddress).filter((server) => server !== this.server);
  }

  /**
   * Returns an extra session with one server, with the same chroot and credentials. Its users share
   * it. It closes when each has called `release` once, or with this session.
   */
  borrow(server: string, sessionTimeoutMs: number): { caller: Caller; release: () => void } {
    const auth = this.session.credentials.all.filter((entry) => !(entry instanceof TokenFile));
    const transport = this.#guard.before(transportOf(this.#options));
    const plain = { readOnly: false, exactlyOnce: false, transport };
    const options = { ...this.#options, ...plain, auth, sessionTimeoutMs };
    const target = server + this.chroot.prefix;
    // A session from before an `addAuth` would hide what only the new credentials may read.
    const key = `${server} ${auth.length}`;
    const extra = this.#extras.get(key) ?? { caller: new Caller(target, options), users: 0 };
    this.#extras.set(key, extra);
    // Its users see its failures in their requests. The program needs no warning.
    if (extra.users++ === 0) extra.caller.events.onError(() => undefined);
    const release = (): void => {
      if (--extra.users > 0) return;
      this.#extras.delete(key);
      extra.caller.#driver.close();
    };
    return { caller: extra.caller, release };
  }

  /**
   * Resolves when the session is open. If no session can be opened, closes the client and throws.
   *
   * @throws ZkError `connectionLoss` or `authFailed`, or the signal's reason.
   */
  async whenConnected({ signal }: RequestOptions): Promise<void> {
    const timeoutMs = this.#options.firstConnectTimeoutMs ?? this.session.timeoutMs;
    if (this.session.state === "connecting" && signal?.aborted !== true) {
      await new Promise<void>((resolve) => {
        const forget = this.events.onState(done);
        const cancel = this.#timers.start(timeoutMs, done);
        signal?.addEventListener("abort", done);
        function done(): void {
          forget();
          cancel();
          signal?.removeEventListener("abort", done);
          resolve();
        }
      });
    }
    const { state, hasEnded } = this.session;
    if (state !== "connecting" && !hasEnded) return;
    const cause = this.#driver.lastFailure;
    await this.close();
    signal?.throwIfAborted();
    if (cause instanceof ZkError && isRefusedLogin(cause)) throw withCallerStack(cause);
    const last = cause === null ? "" : ` (last error: ${cause.message})`;
    const reason =
      state === "connecting"
        ? `no server accepted a session within ${timeoutMs} ms${last}`
        : `the session is ${state}`;
    const code = state === "auth-failed" ? "authFailed" : "connectionLoss";
    throw ZkError.because(code, `connect to '${this.#connectString}'`, { reason, cause });
  }

  /** Follows the members of the ensemble; `getConfig` reads its configuration. */
  followMembers(getConfig: FollowParts["getConfig"]): void {
    const learn = (): void => {
      const { server } = this.#driver;
      if (server === null || this.session.state !== "connected") return;
      if (this.#servers.size > this.#known.length)
        this.#guard.learn(server, this.session.sessionId);
    };
    const follower = new MemberFollower({
      known: this.#known,
      random: this.#random,
      timers: this.#timers,
      transport: transportOf(this.#options),
      getConfig,
      alsoTry: (others) => {
        this.#servers.alsoTry(others);
        learn();
      },
      moveTo: (server) => {
        this.#driver.moveTo(server);
      },
    });
    this.events.onState((state) => {
      learn();
      if (state === "connected") follower.connected();
      if (this.session.hasEnded) follower.stop();
      if (this.session.hasEnded) this.#guard.stop();
    });
  }

  /** Makes a request; `write` writes its body. */
  call<T>(
    parts: CallParts<T>,
    options: ReadOptions | undefined,
    write: (writer: JuteWriter) => void,
  ): Promise<T> {
    const signal = options?.signal;
    if (options?.linearizable === true) {
      // The server answers the read after the sync. A reconnect never goes to an older state.
      const rest = { ...options, linearizable: false };
      const both = [this.#sync(rest, parts), this.call(parts, rest, write)] as const;
      return Promise.all(both).then(([, result]) => result);
    }
    this.#writer.rewind(0);
    write(this.#writer);
    const call = new Call<T>(parts, this.#writer.takeCopy());
    if (!this.events.isTraced) return this.#submit(call, signal);
    const { path } = call;
    const facts = { operation: operationOf(call.op), path, requestBytes: requestBytesOf(call) };
    return this.events.trace(facts, () => this.#submit(call, signal));
  }

  /** Presents credentials; resolves when a server, now or later, has accepted them. */
  async addAuth(scheme: string, auth: string | Uint8Array): Promise<void> {
    const entry = authEntry(scheme, auth);
    const failure = await new Promise<ZkError | null>((resolve) => {
      this.#authCalls.set(entry, resolve);
      this.#driver.addAuth(entry);
    });
    if (failure !== null) throw withCallerStack(failure);
  }

  /** Ends the session; resolves when it has ended. */
  close(): Promise<void> {
    return new Promise((resolve) => {
      if (this.session.hasEnded) {
        resolve();
        return;
      }
      this.events.onState(() => {
        if (this.session.hasEnded) resolve();
      });
      this.#driver.close();
      this.signal.check();
    });
  }

  #submit<T>(call: Call<T>, signal: AbortSignal | undefined): Promise<T> {
    const refusal = this.#limit.refusalOf(call);
    if (signal?.aborted === true) {
      call.abandon(signal.reason);
    } else if (refusal !== null) {
      call.settle(refusal);
    } else {
      const { watch } = call;
      if (watch !== undefined && "watcher" in watch) this.sweeper.submitted(call, watch.path);
      if (signal !== undefined) this.#abandonOn(signal, call);
      this.#driver.submit(call);
    }
    return call.promise;
  }

  /** @param purpose what an error names. */
  #sync(
    options: RequestOptions,
    purpose: Pick<CallParts<unknown>, "action" | "path" | "isHeartbeat">,
  ): Promise<void> {
    const { action, path, isHeartbeat } = purpose;
    const parts = {
      op: OpCode.sync,
      action,
      isHeartbeat,
      ...(path !== undefined && { path }),
      read: readNothing,
    };
    return this.call(parts, options, (writer) => writer.writeString("/"));
  }

  #removeAtServer(serverPath: string, which: RemovableWatches): Promise<void> {
    const path = this.chroot.toClient(serverPath);
    const action = "remove watches of";
    const parts = { op: OpCode.removeWatches, action, path, read: readNothing };
    return this.call(parts, {}, (writer) => {
      writer.writeString(serverPath);
      writer.writeInt(removalOf(which).type);
    });
  }

  /** Returns the transport for the session. Probes of servers need no login. */
  #withLogin(transport: Transport, { connectTimeoutMs }: SessionOptions): Transport {
    const { sasl } = this.#options;
    if (sasl === undefined) return transport;
    const parts = { transport, timers: this.#timers, logger: this.events.logger, connectTimeoutMs };
    const withLogin = new SaslTransport(sasl, parts);
    this.events.onState(() => {
      if (this.session.hasEnded) withLogin.stop();
    });
    return withLogin;
  }

  #abandonOn<T>(signal: AbortSignal, call: Call<T>): void {
    const abandon = (): void => {
      this.sweeper.cancel(call);
      if (this.#driver.withdraw(call)) this.sweeper.settled(call);
      call.abandon(signal.reason);
    };
    signal.addEventListener("abort", abandon, { once: true });
    // A second handler of the promise would hide its caller from the stack of an error.
    call.onSettled = () => signal.removeEventListener("abort", abandon);
  }

  #deliver(effect: SessionEffect): void {
    switch (effect.type) {
      case "settled":
        if (effect.request instanceof Call) this.#settle(effect.request, effect.failure);
        break;
      case "auth":
        this.#authCalls.get(effect.entry)?.(effect.failure);
        this.#authCalls.delete(effect.entry);
        break;
      case "watch": {
        const { type, path } = effect.event;
        this.events.watched(effect.watchers, { type, path: this.chroot.toClient(path) });
        break;
      }
      case "state":
        this.#changeState(effect.state);
        break;
    }
  }

  #settle(call: Call<unknown>, failure: ZkError | null): void {
    this.sweeper.settled(call);
    if (failure === null) {
      this.#limit.answered(call);
      this.chroot.succeeded(call);
      call.settle(null);
    } else if (wasLostInFlight(failure)) {
      this.#limit.lost({ request: call, failure, fail: (error) => call.settle(error) });
    } else {
      call.settle(this.chroot.explain(failure));
    }
  }

  #changeState(state: SessionState): void {
    const { sessionId, timeoutMs, hasEnded } = this.session;
    const { events, server } = this;
    this.signal.check();
    if (hasEnded) this.#limit.stop();
    if (hasEnded) for (const { caller } of this.#extras.values()) caller.#driver.close();
    if (hasEnded || state === "connected") this.#outages.stop();
    if (state === "disconnected") {
      this.#hasLostServer = true;
      const reason = this.#driver.lastFailure?.message;
      events.logger.warn("Client lost its connection", { sessionId, reason });
    } else {
      const level = state === "expired" ? "warn" : "info";
      events.logger[level]("Client session changed state", { state, server, sessionId, timeoutMs });
    }
    const isInactive = this.#options.exactlyOnce === true && !this.session.isExactlyOnce;
    if (state === "connected" && isInactive && !this.session.serverIsReadOnly && !this.#hasWarned) {
      this.#hasWarned = true;
      events.warn(
        "exactlyOnce is inactive, so a write can fail with an unknown outcome. It needs a global " +
          "session that was opened on Ensemble, and a server and leader that run Ensemble",
      );
    }
    // Other authentication failures surface in `connect`, the first request or `addAuth`.
    if (state === "auth-failed" && this.#hasLostServer && this.#authCalls.size === 0) {
      events.failed(this.session.endCause ?? ZkError.withCode("authFailed", "log in"), keepSession);
    }
    events.stateChanged({ state, sessionId, server });
  }
}

function transportOf({ transport, tls }: ClientOptions): Transport {
  return transport ?? (tls === undefined ? nodeTransport : tlsTransport(tls));
}

function backoffOf({ sessionTimeoutMs, pace }: SessionOptions): BackoffOptions {
  const { backoffMs, backoffMsMax } = clientDefaults;
  const pauseMsMax = Math.ceil(sessionTimeoutMs * pace.backoff);
  return { backoffMs, backoffMsMax: Math.min(backoffMsMax, pauseMsMax) };
}

function sessionOptionsOf(options: ClientOptions, serverCount: number): SessionOptions {
  const sessionTimeoutMs = options.sessionTimeoutMs ?? clientDefaults.sessionTimeoutMs;
  const fairShareMs = Math.ceil(sessionTimeoutMs / serverCount);
  const connectTimeoutMs = Math.min(fairShareMs, clientDefaults.connectTimeoutMsMax);
  // A keyed session is global, and a read-only server resumes only local ones.
  const { readOnly = false, exactlyOnce = !readOnly } = options;
  return {
    sessionTimeoutMs,
    connectTimeoutMs: options.connectTimeoutMs ?? connectTimeoutMs,
    // A frozen minority must not use up the session. One address may lead to several servers.
    handshakeShare: Math.min(timingOf(options).silence, 1 / Math.max(3, serverCount)),
    readOnly,
    renewSession: options.renewSession ?? true,
    // Two rounds, and some more for an address that leads to several servers.
    recoveryAttemptsMax: exactlyOnce === false ? undefined : 2 * serverCount + 3,
    pace: timingOf(options),
    auth: (options.auth ?? []).map(({ scheme, auth }) => authEntry(scheme, auth)),
    requestBytesMax: options.requestBytesMax ?? clientDefaults.requestBytesMax,
    replyBytesMax: options.replyBytesMax ?? clientDefaults.replyBytesMax,
    outstandingMax: options.outstandingMax ?? clientDefaults.outstandingMax,
    outstandingBytesMax: options.outstandingBytesMax ?? clientDefaults.outstandingBytesMax,
  };
}

function authEntry(scheme: string, auth: string | Uint8Array): AuthEntry {
  return { scheme, auth: encodeData(copyData(auth)) ?? Buffer.alloc(0) };
}
