/**
 * Options of a client and of its requests, with their defaults. This file has only types and
 * numbers; `client.ts` documents the requests.
 */
import type { Random } from "../base/index.ts";
import type { Timers } from "../system/index.ts";
import { CreateMode, DEFAULT_JUTE_MAX_BYTES, type Acl } from "../wire/index.ts";
import type { ClientLogger } from "./client-logger.ts";
import type { Watcher } from "./session/watch-table.ts";
import type { SaslOptions } from "./transport/sasl-mechanisms.ts";
import type { TlsOptions } from "./transport/transport-node.ts";
import type { Transport } from "./transport/transport.ts";

/** Options of an `EnsembleClient`. */
export interface ClientOptions {
  /**
   * The session timeout to request, in ms. The ensemble ends the session and deletes its ephemeral
   * nodes when it hears nothing from the client for this long. Servers clamp the timeout, by
   * default to between 2 and 20 ticks.
   *
   * @default 30000
   */
  readonly sessionTimeoutMs?: number;
  /**
   * Milliseconds that one server has to accept the session, and for each reply during `close`.
   *
   * @default the session timeout divided by the number of servers, at most 5000
   */
  readonly connectTimeoutMs?: number;
  /**
   * How long `connect` tries before it gives up.
   *
   * @default the session timeout
   */
  readonly firstConnectTimeoutMs?: number;
  /**
   * Whether the client asks for a new session when the ensemble has ended its session. Ephemeral
   * nodes are lost. Watches are restored, and fire for changes that were missed.
   *
   * @default true
   */
  readonly renewSession?: boolean;
  /**
   * Whether writes survive a lost connection: each gets its original result, or is applied then.
   * If no server knows the outcome, as with ZooKeeper, the write still fails with `outcomeUnknown`.
   * With `true`, servers without support cause one warning.
   *
   * @default "ifAvailable", or false with `readOnly`
   */
  readonly exactlyOnce?: boolean | "ifAvailable";
  /**
   * Whether the client spends more requests to keep `sessionConfirmedMs` recent. It sends 30 syncs
   * in each session timeout, leaves a server that is silent for an eighth of it, and makes only
   * short pauses between attempts to connect.
   *
   * @default false
   */
  readonly tightLease?: boolean;
  /**
   * Whether the client accepts a server in read-only mode. It gives up its session for one after a
   * session timeout without a server, and leaves it as soon as another server accepts writes.
   *
   * @default false
   */
  readonly readOnly?: boolean;
  /** Credentials for every connection, for example `{ scheme: "digest", auth: "user:pw" }`. */
  readonly auth?: readonly Credentials[];
  /** A file with a token for the scheme `jwt`. It is read again for every connection. */
  readonly tokenFile?: string;
  /** For nodes that are created without an ACL, as by recipes. @default open to everybody */
  readonly defaultAcl?: readonly Acl[];
  /** Authenticates on every connection, before any other request. @default without SASL */
  readonly sasl?: SaslOptions;
  /**
   * The largest request, in bytes; should not exceed the servers' `jute.maxbuffer`.
   *
   * @default 1048575
   */
  readonly requestBytesMax?: number;
  /** The largest reply, in bytes; a longer one fails its request. @default 16 MiB */
  readonly replyBytesMax?: number;
  /** Maximum outstanding requests; further requests fail with `queueFull`. @default 10000 */
  readonly outstandingMax?: number;
  /** Maximum total size of outstanding request bodies. @default 64 MiB */
  readonly outstandingBytesMax?: number;
  /** Connects with TLS, to the servers' `secureClientPort`. @default without TLS */
  readonly tls?: TlsOptions;
  /**
   * Whether to read the ensemble's configuration: members that the connection string does not name
   * are tried last, and some clients move to members that are added. A new session opens at such
   * a member only if it is confirmed to be in the same ensemble.
   *
   * @default true
   */
  readonly followMembers?: boolean;
  /** Receives connection state changes and background failures. @default none */
  readonly logger?: ClientLogger;
  /** For the server order and the backoff jitter. @default the runtime's own */
  readonly random?: Random;
  /** @default the runtime's own */
  readonly timers?: Timers;
  /** @default TCP, or TLS when `tls` is set */
  readonly transport?: Transport;
}

/** The credentials of one authentication scheme. */
export interface Credentials {
  readonly scheme: string;
  readonly auth: string | Uint8Array;
}

/** Options of every request. */
export interface RequestOptions {
  /**
   * Rejects the promise with the signal's reason. The servers still carry out a request that was
   * already sent. `AbortSignal.timeout(ms)` sets a time limit.
   */
  readonly signal?: AbortSignal;
}

/** Options of reads that can set a watch. */
export interface ReadOptions extends RequestOptions {
  /** Called once, when the result of the read changes. */
  readonly watch?: Watcher;
  /**
   * Shows every write that was acknowledged before the call, to any client. It takes a round trip
   * to a quorum. @default false
   */
  readonly linearizable?: boolean;
}

/** Options of `addWatch`. */
export interface AddWatchOptions extends RequestOptions {
  /** Whether to watch all descendants, too. @default false */
  readonly recursive?: boolean;
}

/** Options of `reconfigure`. */
export interface ReconfigureOptions extends RequestOptions {
  /**
   * The expected version of the current configuration; if it differs, nothing changes.
   *
   * @default any
   */
  readonly fromVersion?: bigint;
}

/** The kind of node to create. @useDeclaredType */
export type CreateModeName = keyof typeof CreateMode;

/** Options of `watch`. */
export interface WatchOptions extends RequestOptions {
  /** Whether to watch all descendants, too. @default false */
  readonly recursive?: boolean;
}

/** Options of `changes`. */
export interface ChangesOptions extends RequestOptions {
  /** The zxid of the last transaction that the program has. Without it, a snapshot comes first. */
  readonly after?: bigint | undefined;
  /** The `history` that came with that zxid. Other histories may have the same zxids. */
  readonly history?: string | null | undefined;
  /**
   * How often to yield the newest zxid without changes while the subtree is quiet. A stored zxid
   * then does not grow too old. @default never
   */
  readonly progressMs?: number | undefined;
}

/** Options of `deleteSubtree`. */
export interface DeleteSubtreeOptions extends RequestOptions {
  /** Whether to delete only what is below the node. @default false */
  readonly keepRoot?: boolean;
}

/** Options of `ensurePath`. */
export interface EnsurePathOptions extends RequestOptions {
  /** @default the client's `defaultAcl` */
  readonly acl?: readonly Acl[];
  /**
   * The ACL of parents that are created.
   *
   * @default `acl` if that lets this client create children; else the client's `defaultAcl`
   */
  readonly parentAcl?: readonly Acl[];
}

/** Options of `createOrSet`. They apply only if the node is created. */
export interface CreateOrSetOptions extends EnsurePathOptions {
  /**
   * Creates missing parents in this mode. Containers are deleted when they have been emptied.
   *
   * @default they must exist
   */
  readonly parents?: "persistent" | "container";
}

/** Options of `create`. */
export interface CreateOptions extends CreateOrSetOptions {
  /** @default "persistent" */
  readonly mode?: CreateModeName;
  /**
   * Protected create: after a lost reply, the client searches for the node and retries only if it
   * is missing. The name then begins with `_c_` and a UUID, as with Curator.
   *
   * @default false
   */
  readonly protected?: boolean;
  /** Time to live. The two modes `…WithTtl` require it; all others refuse it. */
  readonly ttlMs?: number;
}

/**
 * Options of a client that hides no failure: it uses only the servers that it was given, ends with
 * its session, and fails a write at once when the connection is lost.
 */
export const fixedSession = {
  renewSession: false,
  followMembers: false,
  exactlyOnce: false,
} as const;

/** Values that the client uses when no option sets them. */
export const clientDefaults = {
  sessionTimeoutMs: 30_000,
  connectTimeoutMsMax: 5000,
  backoffMs: 100,
  backoffMsMax: 5000,
  requestBytesMax: DEFAULT_JUTE_MAX_BYTES,
  replyBytesMax: 16 * 1024 * 1024,
  outstandingMax: 10_000,
  outstandingBytesMax: 64 * 1024 * 1024,
} as const;

/** The authentication and TLS options of a client. */
export interface Access {
  readonly auth: readonly Credentials[];
  readonly tls?: TlsOptions;
  readonly sasl?: SaslOptions;
  readonly tokenFile?: string;
}

/** Picks the authentication and TLS options from a larger object. */
export function accessIn(options: {
  readonly [Key in keyof Access]?: Access[Key] | undefined;
}): Access {
  const { auth = [], tls, sasl, tokenFile } = options;
  return {
    auth,
    ...(tls && { tls }),
    ...(sasl && { sasl }),
    ...(tokenFile !== undefined && { tokenFile }),
  };
}
