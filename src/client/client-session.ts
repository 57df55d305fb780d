/** The session part of the client API: state, listeners, authentication and closing. */
import { requestRules } from "./argument-rules.ts";
import { checkArgument, checkOptions, is } from "./arguments.ts";
import type { Caller } from "./caller.ts";
import type { ErrorListener, FailureContext, StateListener } from "./client-events.ts";
import type { ClientOptions, RequestOptions } from "./client-options.ts";
import type { SessionState } from "./session/session-request.ts";
import type { Watcher } from "./session/watch-table.ts";
import { SideWatch } from "./side-watch.ts";
import { sessionStates } from "./streams.ts";

/** Returns a client's TLS options, for another connection to its server. Not for users. */
export let tlsOf: (client: ClientSession) => ClientOptions["tls"];

/** The base of `EnsembleClient`. */
export abstract class ClientSession implements AsyncDisposable {
  readonly #caller: Caller;

  static {
    tlsOf = (client) => client.#caller.tls;
  }

  /** @internal */
  protected constructor(caller: Caller) {
    this.#caller = caller;
    caller.events.client = this;
  }

  /**
   * Waits for the first session. If there is none in time, closes the client and throws.
   *
   * @throws ZkError as `connect` does.
   */
  async whenConnected(options: RequestOptions = {}): Promise<void> {
    checkOptions("connect", options, requestRules);
    await this.#caller.whenConnected(options);
  }

  /** The present state of the session. `onState` and `states` report its changes. */
  get state(): SessionState {
    return this.#caller.session.state;
  }

  /** Whether the state is final: the client makes no more requests. */
  get hasEnded(): boolean {
    return this.#caller.session.hasEnded;
  }

  /** `host:port` of the server that the client is connected to; null while there is none. */
  get server(): string | null {
    return this.#caller.server;
  }

  /** 0 until the first connection. */
  get sessionId(): bigint {
    return this.#caller.session.sessionId;
  }

  /** The session timeout as the ensemble granted it; until the first connection, as requested. */
  get sessionTimeoutMs(): number {
    return this.#caller.session.timeoutMs;
  }

  /**
   * A signal for work that depends on the current session, such as holding a lock. It aborts no
   * later than the ensemble could expire the session. Read it before you create the ephemeral node:
   * from its first use, the client verifies that its heartbeats reach the leader.
   */
  get sessionSignal(): AbortSignal {
    return this.#caller.signal.current;
  }

  /**
   * The send time (`performance.now()`) of the latest request known to have reached the leader. The
   * session timeout starts no earlier. It is -Infinity without a session, and reliable once
   * `sessionSignal` has been used. A sleep of the machine moves it back, so that its age is true.
   */
  get sessionConfirmedMs(): number {
    return this.#caller.confirmedMs;
  }

  /** Whether writes are exactly-once on the current or last connection. */
  get isExactlyOnce(): boolean {
    return this.#caller.session.isExactlyOnce;
  }

  /** Whether the server of the last connection is in read-only mode. */
  get serverIsReadOnly(): boolean {
    return this.#caller.session.serverIsReadOnly;
  }

  /**
   * The highest zxid that this client has seen; it never uses a server that is behind this zxid.
   * It is reset when the servers have lost their data.
   */
  get lastZxidSeen(): bigint {
    return this.#caller.session.lastZxidSeen;
  }

  /** The path that is prepended to all paths of this client; "" when there is none. */
  get chroot(): string {
    return this.#caller.chroot.prefix;
  }

  /** How many znodes a bulk operation handles at a time. @internal */
  get batchMax(): number {
    return this.#caller.batchMax;
  }

  /** Begins to set a `SideWatch`; returns null while there is no server. @internal */
  watchAside(path: string, watcher: Watcher): SideWatch | null {
    const { server } = this;
    return server === null ? null : new SideWatch(this.#caller, server, path, watcher);
  }

  /** Calls `listener` with every new state; the returned function removes the listener. */
  onState(listener: StateListener): () => void {
    checkArgument("listen", "listener", listener, is.function);
    return this.#caller.events.onState(listener);
  }

  /**
   * Calls `listener` with each background failure: in a watcher, a listener or a recipe. Without a
   * listener or logger, these become process warnings. The returned function removes the listener.
   */
  onError(listener: ErrorListener): () => void {
    checkArgument("listen", "listener", listener, is.function);
    return this.#caller.events.onError(listener);
  }

  /** Reports a background failure to `onError`. For recipes. */
  reportError(error: unknown, context: FailureContext): void {
    checkArgument("report an error", "context", context, is.object);
    this.#caller.events.failed(error, context);
  }

  /** Iterates over the states of the session, from the present one until it is closed. */
  states(options: RequestOptions = {}): AsyncGenerator<SessionState, void, undefined> {
    checkOptions("follow the states", options, requestRules);
    return sessionStates(this, options);
  }

  /**
   * Presents further credentials, now and after every reconnect; resolves when a server has
   * accepted them. A refusal ends the session (`authFailed`).
   */
  async addAuth(scheme: string, auth: string | Uint8Array): Promise<void> {
    checkArgument("add credentials", "scheme", scheme, is.text);
    checkArgument("add credentials", "auth", auth, is.bytes);
    await this.#caller.addAuth(scheme, auth);
  }

  /**
   * Ends the session, and with it its ephemeral nodes, after the requests made so far. A client
   * that has written reconnects for up to 3 seconds to do so. Never rejects.
   */
  close(): Promise<void> {
    return this.#caller.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
