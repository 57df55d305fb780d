/**
 * Serves one tree that never changes, such as a past point in time. Any client can read it, whether
 * or not it asked for read-only mode (ZooKeeper 3.9 `ReadOnlyZooKeeperServer` refuses those that
 * did not). Writes get the error of read-only mode. There is no disk, and there are no peers.
 */
import type { Clock, Logger } from "../base/index.ts";
import { parseServerConfig, type ServerConfig } from "../config/index.ts";
import { ReadService, WatchTable, isAllowed, type DataTree } from "../tree/index.ts";
import { Perms, formatHex } from "../wire/index.ts";
import type { Acl, ConnectRequest, Id, WireError } from "../wire/index.ts";
import { Accounts, Scheduler } from "./accounts/index.ts";
import { ClientAuthenticator, openKerberos, openTokens, type Logins } from "./auth/index.ts";
import { newSessionSecret } from "./auth/index.ts";
import type { ClientConnection, ClientGate } from "./clients/client-connection.ts";
import { ClientPorts } from "./clients/client-ports.ts";
import { warnOfLongOutput, warnOfLongRequest } from "./clients/client-warnings.ts";
import type { LongOutput, LongRequest } from "./clients/connection-gate.ts";
import type { WordOutcome } from "./clients/framed-socket.ts";
import { RateLimitedLog, RequestLimits } from "./limits/index.ts";
import { ServerMetrics } from "./metrics/index.ts";
import { ConnectionStatistics } from "./metrics/statistics.ts";
import { SessionIds } from "./sessions/session-ids.ts";
import { Credentials } from "./tls/index.ts";
import { Traffic } from "./traffic/index.ts";

export interface TreeServerOptions {
  readonly tree: DataTree;
  readonly host: string;
  /** 0 takes any free port. */
  readonly port: number;
  /** A server's settings, for its certificates, logins and limits. @default ZooKeeper's defaults */
  readonly config?: ServerConfig | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Answers to the four-letter words that clients use. */
const words: Readonly<Record<string, string>> = { isro: "ro", ruok: "imok" };

export class TreeServer implements ClientGate {
  readonly reads: ReadService;
  readonly lastZxid: bigint;
  readonly statistics = new ConnectionStatistics();
  readonly limits: RequestLimits;
  readonly accounts: Accounts;
  readonly scheduler = new Scheduler(
    () => this.nowMs(),
    () => this.#scheduleTurn(),
  );
  readonly traffic: Traffic;
  readonly clickHouse = false;
  readonly metrics: ServerMetrics;
  readonly authenticator: ClientAuthenticator;
  readonly #clock: Clock;
  readonly #config: ServerConfig;
  readonly #limitedLog: RateLimitedLog;
  readonly #watches = new WatchTable();
  readonly #ports: ClientPorts;
  readonly #connections = new Set<ClientConnection>();
  readonly #sessions = new Set<bigint>();
  readonly #sessionIds: SessionIds;
  readonly #dirty: ClientConnection[] = [];
  #isTurnDue = false;

  private constructor(
    { tree, clock, logger }: TreeServerOptions,
    config: ServerConfig,
    logins: Logins,
  ) {
    this.#config = config;
    const { requestLimits, live, auth, skipAcl, tls } = config;
    this.#clock = clock;
    this.#limitedLog = new RateLimitedLog(logger, clock);
    this.reads = new ReadService(tree, this.#watches, { skipAcl });
    this.lastZxid = tree.lastProcessedZxid;
    this.accounts = new Accounts(live, clock, this.#limitedLog);
    this.traffic = new Traffic(clock);
    this.limits = new RequestLimits(requestLimits, live);
    this.metrics = new ServerMetrics(clock.monotonicMs());
    this.authenticator = new ClientAuthenticator(auth, logger, logins);
    const key = { secret: newSessionSecret(), phase: "keyed", exempt: new Set<bigint>() } as const;
    this.authenticator.sessionKeys.generated = () => key;
    this.#sessionIds = new SessionIds(0n, clock.wallMs(), (id) => this.#sessions.has(id));
    this.#ports = new ClientPorts({
      config: this.#config,
      limitedLog: this.#limitedLog,
      gate: this,
      added: (connection) => {
        this.#connections.add(connection);
      },
      credentials: tls && new Credentials(tls, { use: "client", clock, logger }),
    });
  }

  /**
   * @throws ListenError when the port is not available.
   * @throws ConfigError when a key store, trust store or keytab cannot be used.
   */
  static async start(options: TreeServerOptions): Promise<TreeServer> {
    const { clock, logger } = options;
    const config = settingsFor(options);
    const kerberos = await openKerberos(config.auth, clock, new RateLimitedLog(logger, clock));
    const tokens = await openTokens(config.auth, clock, logger);
    const server = new TreeServer(options, config, { kerberos, tokens });
    await server.#ports.listen();
    tokens?.keys.start();
    return server;
  }

  get port(): number {
    return this.#ports.plainPort;
  }

  /** Whether the port takes clients with TLS: `optional` if it takes plain ones too. */
  get tls(): "off" | "optional" | "required" {
    const { clientPortUnification, isClientTlsRequired } = this.#config;
    if (isClientTlsRequired) return "required";
    return clientPortUnification ? "optional" : "off";
  }

  stop(): void {
    this.#ports.close();
    this.authenticator.tokens?.keys.stop();
    for (const connection of this.#connections) connection.destroy();
  }

  // ClientGate

  turnMs(): number {
    return this.nowMs();
  }

  nowMs(): number {
    return this.#clock.monotonicMs();
  }

  connect(connection: ClientConnection, request: ConnectRequest): void {
    connection.hasReadOnlyField = request.readOnly !== undefined;
    const { sessionId, password } = request;
    if (sessionId !== 0n) {
      const isKnown = this.#sessions.has(sessionId);
      // The client of another server learns that its session is gone, and opens a new one.
      if (!isKnown || !this.authenticator.sessionKeys.verify(sessionId, password)) {
        connection.sendConnectResponse(0n, 0);
        return;
      }
    }
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.#config.live;
    const atLeastMs = Math.max(request.timeoutMs, minSessionTimeoutMs);
    const timeoutMs = Math.min(atLeastMs, maxSessionTimeoutMs);
    const id = sessionId === 0n ? this.#sessionIds.next() : sessionId;
    this.#sessions.add(id);
    connection.isLocal = true;
    // Clients that did not ask for read-only mode may give up when they are told of it.
    connection.isReadOnly = request.readOnly === true;
    connection.sendConnectResponse(id, timeoutMs);
    connection.isReadOnly = true;
    connection.socket.setTimeout(timeoutMs, () => {
      connection.destroy();
    });
  }

  endLocal({ sessionId }: ClientConnection): void {
    this.#sessions.delete(sessionId);
  }

  fourLetterWord(connection: ClientConnection, word: string): WordOutcome {
    const answer = words[word];
    if (answer === undefined) return "frame";
    connection.socket.end(answer);
    return "word";
  }

  mayRead(acl: readonly Acl[], authInfo: readonly Id[]): boolean {
    return this.#config.skipAcl || isAllowed(acl, Perms.read, authInfo);
  }

  hasOutput(connection: ClientConnection): void {
    this.#dirty.push(connection);
    this.#scheduleTurn();
  }

  #scheduleTurn(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    setImmediate(() => {
      this.#isTurnDue = false;
      for (const each of this.#dirty.splice(0)) each.flush();
      this.scheduler.serve();
    });
  }

  refused(connection: ClientConnection, error: WireError): void {
    this.#limitedLog.warn("Closing client connection: invalid request", {
      remote: connection.remoteAddress,
      session: formatHex(connection.sessionId),
      reason: error.message,
    });
  }

  closed(connection: ClientConnection): void {
    this.#connections.delete(connection);
    this.#watches.removeWatcher(connection);
    while (this.#watches.sweep());
    this.accounts.tick();
  }

  requestTooLong(connection: ClientConnection, request: LongRequest): void {
    warnOfLongRequest(this.#limitedLog, connection, request);
  }

  outputTooLong(connection: ClientConnection, output: LongOutput): void {
    // The client reports a long reply that it got, and nothing here can change it.
    if (typeof output !== "string") return;
    warnOfLongOutput(this.#limitedLog, connection, output, this.#config.juteMaxBufferBytes);
  }

  touch(): void {
    // Sessions own nothing here, so they need not end.
  }

  submit(): never {
    throw new Error("A connection in read-only mode submits nothing");
  }

  sync(): void {
    throw new Error("A connection in read-only mode syncs nothing");
  }
}

/** Replaces the ports of the settings with one, which takes the kinds of clients that they take. */
function settingsFor({ host, port, config }: TreeServerOptions): ServerConfig {
  const text = `dataDir=/\nclientPort=${port}\nclientPortAddress=${host}\n`;
  const plain = parseServerConfig(text, "a fixed tree", () => null);
  if (config === undefined) return plain;
  const hasTls = config.tls !== null;
  return {
    ...config,
    clientPort: plain.clientPort,
    clientPortAddress: plain.clientPortAddress,
    secureClientPort: null,
    externalPort: null,
    clientPortUnification: hasTls,
    isClientTlsRequired: hasTls && (config.clientPort === null || config.isClientTlsRequired),
    clientWorkers: 0,
  };
}
