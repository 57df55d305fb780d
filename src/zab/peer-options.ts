/**
 * The options of a peer: its id, the voters, its time limits, and the contents of its disk. Times
 * are in milliseconds, on the clock that the driver passes to `tick`.
 */
import type { Logger } from "../base/index.ts";
import type { SessionKeyState, VolumeRecord } from "../wire/index.ts";
import type { FeatureSet } from "./features.ts";
import type { FrameLimits } from "./frame-limits.ts";
import type { HistoryLimits } from "./history.ts";
import type { Membership } from "./membership.ts";
import type { ObserverOptions } from "./observer-options.ts";
import type { QuorumRule } from "./quorum.ts";

/** Intervals and time limits of a peer. */
export interface PeerTiming {
  readonly tickMs: number;
  /** Ticks without progress after which joining (discovery and synchronisation) is given up. */
  readonly initLimitTicks: number;
  /** How long a leader waits for voters to agree on an epoch; undefined for initLimit. */
  readonly epochWaitMs?: number | undefined;
  /** Ticks of silence after which a link is given up. */
  readonly syncLimitTicks: number;
  /** Silence after which a quorum deposes its leader. 0 turns off this and the leases. */
  readonly electionTimeoutMs: number;
  /** How long to wait for better votes once a quorum agrees. */
  readonly finalizeWaitMs: number;
  /** Shortest and longest pause before votes are sent again; the pause doubles each time. */
  readonly rebroadcastMinMs: number;
  readonly rebroadcastMaxMs: number;
  /** Pause between attempts to dial an elected leader, and their number. */
  readonly dialRetryMs: number;
  readonly dialAttempts: number;
}

export const HEARTBEAT_MS = 100;

export function pingIntervalMs({ tickMs, electionTimeoutMs }: PeerTiming): number {
  return Math.min(tickMs / 2, electionTimeoutMs === 0 ? Infinity : HEARTBEAT_MS);
}

/** Limits on what a leader does for its learners. */
export interface LearnerLimits {
  /**
   * Bytes that may wait for a learner before it is dropped. The limit is four times as high if the
   * leader would lose its quorum without the learner.
   */
  readonly queuedBytesMax: number;
  /** Observers that get a snapshot, or transactions, at the same time; others wait their turn. */
  readonly snapshotsMax: number;
  readonly diffsMax: number;
}

/** ZooKeeper's defaults, and no limit where it has none. */
export const defaultLearnerLimits: LearnerLimits = {
  queuedBytesMax: Infinity,
  snapshotsMax: 10,
  diffsMax: 100,
};

/** ZooKeeper's defaults. */
export const defaultTiming: PeerTiming = {
  tickMs: 2000,
  initLimitTicks: 10,
  syncLimitTicks: 5,
  electionTimeoutMs: 0,
  finalizeWaitMs: 200,
  rebroadcastMinMs: 200,
  rebroadcastMaxMs: 60_000,
  dialRetryMs: 50,
  dialAttempts: 20,
};

/** The contents of the disk when the peer started. */
export interface PeerDisk {
  /** zxid of the newest transaction in log or snapshot; -1 if an incomplete disk has none. */
  readonly lastZxid: bigint;
  /** The newest transactions, oldest first, ending at `lastZxid`; may be empty. */
  readonly recent: readonly { readonly payload: Buffer }[];
  /** No client has written after this zxid. @default lastZxid */
  readonly writeZxid?: bigint;
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /**
   * An epoch that clients may have seen while this server ran alone. It asks for a higher one, so
   * that they can connect again, but follows a leader that refuses. @default 0
   */
  readonly shownEpoch?: number | undefined;
  /** Whether transactions before `lastZxid` are missing. @default false */
  readonly hasGap?: boolean;
  /** @default the record of a complete disk that belongs to no named ensemble */
  readonly volume?: VolumeRecord;
  readonly sessionKey?: SessionKeyState | undefined;
  /** Whether a session is open at `lastZxid`. A restore ends them all. @default true */
  readonly hasSessions?: boolean;
}

export interface PeerOptions {
  readonly sid: bigint;
  /** Distinguishes servers that share an id, for fencing. @default none */
  readonly incarnation?: string | undefined;
  /** The configuration in force: what `active-config` made durable, if newer than the files. */
  readonly membership: Membership;
  /**
   * The newest configuration in log or state, committed or not. It counts only if it is newer than
   * `membership`. @default none
   */
  readonly lastSeen?: Membership;
  /**
   * Whether configurations can change. If not, this server ignores those of other servers, like
   * ZooKeeper with `reconfigEnabled=false`. @default false
   */
  readonly reconfigEnabled?: boolean;
  readonly timing: PeerTiming;
  readonly historyLimits: HistoryLimits;
  /** @default defaultLearnerLimits */
  readonly learnerLimits?: LearnerLimits;
  /** Updated by the peer. @default no limits */
  readonly frameLimits?: FrameLimits;
  /** The optional writes in this server's settings. @default none */
  readonly features?: FeatureSet;
  /** The memory that this server may use. @default no limit */
  readonly memoryLimitMiB?: number | undefined;
  /** Whether the driver answers a `DigestRequest`. @default false */
  readonly comparesTrees?: boolean;
  /** Whether the driver handles the event `leaving`. @default false */
  readonly leavesGracefully?: boolean;
  readonly disk: PeerDisk;
  readonly logger: Logger;
  /** Injected so that the simulator can show that it notices a broken rule. */
  readonly quorumRule?: QuorumRule;
  /** @default noMasters */
  readonly observers?: ObserverOptions | undefined;
  /** zxid counter at which a leader steps down so that a new epoch begins. @default 0xffffffff */
  readonly counterMax?: number;
  /**
   * Returns the epoch that a restore would begin with now. Other servers may have it, however far
   * it is above this server's own. @default 0
   */
  readonly epochFloor?: (() => number) | undefined;
  /**
   * Whether an empty disk votes once all voters are present, and no commit can be missing.
   * @default false
   */
  readonly beginsByItself?: boolean | undefined;
  /** Identity of a new ensemble whose first leader is this server. @default none */
  readonly newEnsembleId?: string | undefined;
  /**
   * Identity for a history that has none when this server leads. Without it, the peer tells no
   * branch, like a ZooKeeper server. @default none
   */
  readonly newHistoryId?: string | undefined;
  /**
   * The session key of an ensemble that has none when this server leads. Without it, the peer
   * shares no key, like a ZooKeeper server. @default none
   */
  readonly newSessionSecret?: Buffer | undefined;
  /** Returns whether the settings ask for ZooKeeper's session passwords. @default never */
  readonly needsZooKeeperPasswords?: (() => boolean) | undefined;
}
