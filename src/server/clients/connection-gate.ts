/**
 * The interface between a client's connection and the server behind it. Connections know the
 * session protocol and the order of replies. The server's side handles the replicated state, other
 * connections and the server as a whole.
 */
import type { ReadService, WriteResults } from "../../tree/index.ts";
import type { Acl, ConnectRequest, Id, WireError } from "../../wire/index.ts";
import type { Accounts, Scheduler } from "../accounts/index.ts";
import type { AccessAudit } from "../audit/index.ts";
import type { ClientAuthenticator } from "../auth/index.ts";
import type { Feeds } from "../feeds/index.ts";
import type { ExternalView } from "./external-view.ts";
import type { WordOutcome } from "./framed-socket.ts";
import type { PendingRequest, ReadRound } from "./pending-requests.ts";
import type { SessionCloses } from "./session-closes.ts";
import type { RequestLimits } from "../limits/index.ts";
import type { ClientRoom } from "../memory/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";
import type { ConnectionStatistics } from "../metrics/statistics.ts";
import type { Traffic } from "../traffic/index.ts";

/** A client's certificate and port. */
export interface AcceptedClient {
  /** The verified subject of its certificate; null without one. */
  readonly subject: string | null;
  /** The URIs of that certificate. */
  readonly uris?: readonly string[];
  /** Whether it connected to `secureClientPort`. */
  readonly isSecure: boolean;
  /** Set if it connected to `ensemble.externalPort`. */
  readonly view?: ExternalView | undefined;
}

/** The server's services for a connection. */
export interface ConnectionGate<Connection> {
  readonly reads: ReadService;
  readonly lastZxid: bigint;
  readonly statistics: ConnectionStatistics;
  readonly limits: RequestLimits;
  readonly accounts: Accounts;
  readonly scheduler: Scheduler;
  readonly traffic: Traffic;
  /** Whether the reads of ClickHouse Keeper are supported, and its writes. */
  readonly clickHouse: boolean;
  readonly takesKeeperWrites?: boolean;
  /** The lowest `jute.maxbuffer` of all members; undefined on a server that takes no writes. */
  readonly writeBytesMax?: number;
  readonly metrics: ServerMetrics;
  readonly authenticator: ClientAuthenticator;
  /** Undefined if audit logging is off. */
  readonly audit?: AccessAudit | undefined;
  /** Undefined on a server that has no history to send. */
  readonly feeds?: Pick<Feeds, "offer" | "adopt" | "changes"> | undefined;
  /** Undefined unless reads are linearizable. */
  readonly readRounds?: { join(connection: Connection): ReadRound } | undefined;
  /** Undefined on a server that takes no writes. */
  readonly tenants?: {
    refusesResume(connection: Connection): boolean;
    identified(connection: Connection): void;
    afterFile(connection: Connection, proceed: (hasQuorum: boolean) => void): void;
  };
  /** Undefined on a server whose sessions own nothing. */
  readonly closes?: Pick<SessionCloses, "admit">;
  /** @default no limit */
  readonly room?: Pick<ClientRoom, "admitsWatches" | "admitsResumedSession"> | undefined;
  /** Undefined on a server that takes no writes. */
  readonly results?: WriteResults;
  /** The history id; null under a leader that does not fence a session's earlier connections. */
  readonly recoverableHistory?: string | null;
  nowMs(): number;
  /** Like `nowMs`, but cheaper: all inputs of a turn get one time, and so do all its replies. */
  turnMs(): number;
  /** Handles the first frame of the connection. */
  connect(connection: Connection, request: ConnectRequest): void;
  /** Submits a write or a closeSession; the connection gets the transaction when it is applied. */
  submit(connection: Connection, request: PendingRequest, body: Buffer): void;
  /** Ends the client's session without waiting for a transaction: a local or a refused one. */
  endLocal(connection: Connection): void;
  ownsEphemerals?(connection: Connection): boolean;
  /** Ends the session of a connection that was closed before its closeSession was answered. */
  closeAbandoned?(connection: Connection): void;
  sync(connection: Connection, path: string): void;
  touch(connection: Connection): void;
  /** Handles the start of a stream: four letters in `word`, and the bytes after them in `rest`. */
  fourLetterWord(connection: Connection, word: string, rest: Buffer): WordOutcome;
  mayRead(acl: readonly Acl[], authInfo: readonly Id[]): boolean;
  /** Notes output to flush at the end of the turn. An event alone may wait for a later turn. */
  hasOutput(connection: Connection, isEvent?: boolean): void;
  /** Reports a request that an ACL has denied. */
  denied?(connection: Connection): void;
  /** Reports a write of a client that may only read. `body` is valid during the call only. */
  writeRefused?(connection: Connection, request: { xid: number; type: number; body: Buffer }): void;
  /** Reports input that cannot be read; the connection is being closed. */
  refused(connection: Connection, error: WireError): void;
  /** Reports a request that fails because of its size, on a connection that stays open. */
  requestTooLong(connection: Connection, request: LongRequest): void;
  /** Reports output that is too long for clients, or for the server. */
  outputTooLong(connection: Connection, output: LongOutput): void;
  closed(connection: Connection): void;
}

/**
 * - `reply`, `search`: a read failed, because its reply or its search is too long.
 * - `backlog`: a read failed, because too much output is unread.
 * - `events`: the connection is closed for that reason, as an event cannot fail.
 */
export type OutputRefusal = "reply" | "search" | "backlog" | "events";

export interface LongRequest {
  readonly bytes: number;
  readonly limit: number;
  /** Whether the limit is that for ClickHouse's reads. @default false */
  readonly isReadLimit?: boolean;
}

/** A long reply that was sent, or output that was refused. */
export type LongOutput = LongReply | OutputRefusal;

/** A reply above `jute.maxbuffer`; most clients close the connection when they get one. */
interface LongReply {
  readonly type: number;
  /** The path in the request; empty when the request was about several nodes. */
  readonly path: string;
  /** Its length in bytes, without the length field. */
  readonly bytes: number;
}
