/**
 * The settings that may change while a server runs. All parts of a server share this one object,
 * and read it each time they need a value. Only `ActiveSettings` changes it. `ConfigKey.live`
 * marks the keys that these settings come from.
 */
import type { IdentityLimits } from "./security/identity-limits.ts";
import type { QuorumTlsSettings } from "./security/port-tls.ts";

/** The current values of the live settings. */
export interface LiveSettings {
  /** Shortest session timeout granted, in ms. @default 2 ticks */
  readonly minSessionTimeoutMs: number;
  /** Longest session timeout granted, in ms. @default 20 ticks */
  readonly maxSessionTimeoutMs: number;
  /** Connections from one address; 0 is unlimited. @default 60 */
  readonly maxClientCnxns: number;
  /** Connections in total; 0 is unlimited. @default 0 */
  readonly maxCnxns: number;
  /** Feeds for archivers at a time; 0 is none. @default 10 */
  readonly feedsMax: number;
  /** Readers of changes at a time; 0 is none. @default 10000 */
  readonly changeReadersMax: number;
  /** True if each read waits for a sync. @default false */
  readonly hasLinearizableReads: boolean;
  /** The paths below which new nodes inherit ACLs, sorted. None is below another. */
  readonly inheritingPaths: readonly string[];
  /** Whether a leader refuses writes that would outgrow the memory of a voter. @default true */
  readonly isMemoryGuarded: boolean;
  /**
   * Number of requests in flight above which connections that have one of them are not read.
   * @default 1000
   */
  readonly globalOutstandingLimit: number;
  /** How fast sessions may be opened. */
  readonly connectionThrottle: ConnectionThrottleSettings;
  /** The limits of each identity. @default none */
  readonly identityLimits: IdentityLimits;
  /** The four-letter words that are answered. @default srvr */
  readonly fourLetterWords: ReadonlySet<string>;
  /** TLS for new connections between servers; null when there is none. */
  readonly quorumTls: QuorumTlsSettings | null;
  /** Hosts that may log in to the ports between servers with Kerberos, besides the members. */
  readonly saslGuests: readonly string[];
  readonly advertised: AdvertisedAddresses;
}

/** The members' addresses for clients of the external port, as `HOST:PORT` with placeholders. */
export interface AdvertisedAddresses {
  /** For all members that are not in `byId`. */
  readonly pattern: string | null;
  readonly byId: ReadonlyMap<bigint, string>;
}

/** How fast sessions may be opened, from the keys `connection_throttle_…`. */
export interface ConnectionThrottleSettings {
  /** Size of the bucket, in sessions; 0 turns the throttle off. @default 0 */
  readonly tokens: number;
  /** `fillCount` tokens come back every `fillTimeMs`. @default 1 and 1 */
  readonly fillTimeMs: number;
  readonly fillCount: number;
  /** Minimum ms between drop probability changes; -1 disables drops. @default -1 */
  readonly freezeTimeMs: number;
  /** Growth of the drop probability while the bucket is empty. @default 0.02 */
  readonly dropIncrease: number;
  /** Decrease of the drop probability while few tokens are missing. @default 0.002 */
  readonly dropDecrease: number;
  /** Share of the bucket up to which missing tokens count as few. @default 0 */
  readonly decreaseRatio: number;
  /** Tokens that each kind of session takes; null when each takes one. */
  readonly weights: SessionWeights | null;
}

/** Tokens for a new global session, a new local session, and a resumed session. */
export interface SessionWeights {
  readonly global: number;
  readonly local: number;
  readonly renewed: number;
}
