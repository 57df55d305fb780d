/**
 * Inputs and outputs of the session (`session.ts`): requests, credentials, session states, and the
 * effects that the driver carries out. Types only.
 */
import type { JuteReader } from "../../wire/index.ts";
import type { ZkError } from "../zk-error.ts";
import type { SessionTiming } from "./session-timing.ts";
import type { WatchEvent, WatchRegistration, WatchRemoval, Watcher } from "./watch-table.ts";

/**
 * The state of a session. `connecting`: has never been connected; `disconnected`: was connected and
 * is looking for a server; `expired`: the ensemble has ended the session, and the client asks for a
 * new one if `renewSession` is set. `auth-failed` and `closed` are final.
 */
export type SessionState =
  | "connecting"
  | "connected"
  | "disconnected"
  | "expired"
  | "auth-failed"
  | "closed";

/** Credentials that the session presents on every connection. */
export interface AuthEntry {
  /** For example "digest". */
  readonly scheme: string;
  /** For `digest` the bytes of "user:password". */
  readonly auth: Buffer;
}

/** A write that was sent, and whose result can be recovered on another connection. */
export interface SentWrite {
  readonly xid: number;
  /** The last zxid that the client had seen before it first sent the write. */
  readonly afterZxid: bigint;
  /** Whether the server has its result, so that it must not be sent again. */
  hasResult: boolean;
}

/** One request. The session returns it in a `settled` effect. */
export interface SessionRequest {
  /** An `OpCode`. */
  readonly op: number;
  /** The encoded body. */
  readonly body: Buffer;
  readonly watch: WatchRegistration | WatchRemoval | undefined;
  /**
   * For error messages: the action ("create", "get data of", …) and the path as the caller gave it.
   */
  readonly action: string;
  readonly path: string | undefined;
  /** The operations of a multi. */
  readonly ops?: readonly { readonly type: string; readonly path: string }[] | undefined;
  /** Set for a sync that confirms the lease. It may overtake the requests that wait. */
  readonly isHeartbeat?: boolean | undefined;
  sent?: SentWrite;
  /** Set when its caller no longer waits for it. */
  isWithdrawn?: boolean;
  /**
   * Reads the body of a successful reply and keeps the result. Views of the reader's bytes are
   * valid only during the call.
   *
   * @throws WireError when the body is not a valid reply to `op`.
   */
  decode(reader: JuteReader): void;
}

/** Work for the driver. Effects are in the order in which users must see them. */
export type SessionEffect =
  | { readonly type: "state"; readonly state: SessionState }
  /** `failure` is null when `request` has decoded its reply. */
  | {
      readonly type: "settled";
      readonly request: SessionRequest;
      readonly failure: ZkError | null;
    }
  /** The credentials of an `addAuth` call were accepted or refused. */
  | { readonly type: "auth"; readonly entry: AuthEntry; readonly failure: ZkError | null }
  | { readonly type: "watch"; readonly watchers: readonly Watcher[]; readonly event: WatchEvent };

/** The pending work of a session; see `Session.ready`. */
export interface SessionReady {
  /** Bytes to send on the current connection, or null. */
  readonly bytes: Buffer | null;
  /** The reason to close the current connection after `bytes` are sent; null to keep it open. */
  readonly drop: ZkError | null;
  /** Whether the dropped connection is only silent, and so may still carry `finalClose`. */
  readonly isSilent: boolean;
  /** The closeSession of a client that waits no longer. It goes to every open connection. */
  readonly finalClose: Buffer | null;
  readonly effects: readonly SessionEffect[];
}

/** Limits of a `RequestQueue`. */
export interface RequestQueueOptions {
  /** The largest request, header included; should not exceed the server's `jute.maxbuffer`. */
  readonly requestBytesMax: number;
  /** The most requests that may wait for a connection or a reply. */
  readonly outstandingMax: number;
  /** The most bytes in the bodies of these requests. */
  readonly outstandingBytesMax: number;
}

/** Options of a `Session`. */
export interface SessionOptions extends RequestQueueOptions {
  /** The session timeout to request; the server may grant another. */
  readonly sessionTimeoutMs: number;
  /**
   * The time limit from `opening` until the server accepts the session; also the time limit of
   * `close`.
   */
  readonly connectTimeoutMs: number;
  /** The share of the session timeout to which that limit may grow while handshakes time out. */
  readonly handshakeShare?: number;
  /** Whether the client accepts a server in read-only mode. */
  readonly readOnly: boolean;
  /** Whether to ask for a new session when the ensemble has ended this one. */
  readonly renewSession: boolean;
  /** Enables exactly-once writes: how often to ask a server for lost results before giving up. */
  readonly recoveryAttemptsMax?: number | undefined;
  readonly pace: SessionTiming;
  /** Credentials to present from the first connection on. */
  readonly auth: readonly AuthEntry[];
  /** The largest reply accepted, in bytes. */
  readonly replyBytesMax: number;
}
