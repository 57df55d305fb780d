/** Creates a server's replication core from its configuration and the state of its disk. */
import { randomUUID } from "node:crypto";
import type { Clock, Random, Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { ZOOKEEPER_KEY, clockEpoch, hasVoterBesides, type QuorumConfig } from "../../wire/index.ts";
import { Peer, defaultTiming, membershipOf } from "../../zab/index.ts";
import type { FrameLimits, PeerOptions } from "../../zab/index.ts";
import { newSessionSecret, type SessionKeys } from "../auth/index.ts";
import type { MemoryBudget } from "../memory/index.ts";

/** Returns the most bytes of committed transactions to keep in memory for learners that lag. */
export function historyBytesMax(config: ServerConfig, budget: MemoryBudget): number {
  if (config.observerMasterPort !== null) return config.observerMasterBytesMax;
  return Math.min(32 * 1024 * 1024, budget.historyBytes);
}

function learnerQueueBytesMax({ config, budget }: CreatePeerOptions): number {
  const bytes = config.learnerQueueMaxKb * 1024;
  return config.memory.isLearnerQueueSet ? bytes : Math.min(bytes, budget.queueBytes);
}

/** Whether there are other voters, which have everything that was acknowledged. */
export function hasOtherVoters({ replicated, servers, myId }: ServerConfig): boolean {
  return replicated && hasVoterBesides({ servers }, myId);
}

/** See `PeerOptions.beginsByItself`. Otherwise only the file `initialize` begins an ensemble. */
export function beginsByItself({ dbAutocreate, bootstrap }: ServerConfig): boolean {
  return dbAutocreate && bootstrap === "automatic";
}

export interface CreatePeerOptions {
  readonly config: ServerConfig;
  readonly sid: bigint;
  /**
   * The configuration in force, as far as this server knows; without members on a standalone
   * server.
   */
  readonly active: QuorumConfig;
  /** A newer configuration that was found in the state. */
  readonly lastSeen: QuorumConfig | undefined;
  /** See `Membership.unprovenText`. */
  readonly unprovenText: string | undefined;
  readonly frameLimits: FrameLimits;
  readonly budget: MemoryBudget;
  readonly disk: PeerOptions["disk"];
  readonly sessionKeys: SessionKeys;
  readonly logger: Logger;
  readonly random: Random;
  readonly clock: Clock;
}

export function createPeer(options: CreatePeerOptions): Peer {
  const { config, sid, lastSeen, frameLimits, budget, disk, logger, random, clock } = options;
  const { sessionKeys } = options;
  return new Peer({
    sid,
    incarnation: config.incarnation ?? undefined,
    ...memberships(options),
    ...(lastSeen === undefined ? {} : { lastSeen: membershipOf(lastSeen) }),
    timing: {
      ...defaultTiming,
      tickMs: config.tickTimeMs,
      initLimitTicks: config.initLimitTicks,
      syncLimitTicks: config.syncLimitTicks,
      electionTimeoutMs: config.replicated ? config.electionTimeoutMs : 0,
      epochWaitMs: config.epochWaitMs ?? undefined,
      rebroadcastMinMs: config.electionNotificationMinMs,
      rebroadcastMaxMs: config.electionNotificationMaxMs,
    },
    learnerLimits: {
      queuedBytesMax: learnerQueueBytesMax(options),
      snapshotsMax: config.maxConcurrentSnapSyncs,
      diffsMax: config.maxConcurrentDiffSyncs,
    },
    frameLimits,
    features: { hasKeeperOps: config.clickHouse, hasTtlNodes: config.extendedTypesEnabled },
    historyLimits: { entriesMax: config.commitLogCount, bytesMax: historyBytesMax(config, budget) },
    memoryLimitMiB: budget.limitMiB,
    comparesTrees: true,
    leavesGracefully: true,
    observers: {
      hasMasters: config.observerMasterPort !== null,
      reconnectDelayMs: config.observerReconnectDelayMs,
      electionDelayMs: config.observerElectionDelayMs,
      random,
    },
    disk,
    epochFloor: () => clockEpoch(clock.wallMs()) ?? 0,
    beginsByItself: beginsByItself(config),
    newEnsembleId: config.bootstrap === "explicit" ? randomUUID() : undefined,
    newHistoryId: randomUUID(),
    newSessionSecret: newSessionSecret(),
    needsZooKeeperPasswords: () =>
      config.live.hasZooKeeperPasswords || sessionKeys.issuer === ZOOKEEPER_KEY,
    logger,
  });
}

/** Returns the membership. A standalone server is a quorum of one, unknown to other servers. */
function memberships({
  config,
  sid,
  active,
  unprovenText,
}: CreatePeerOptions): Pick<PeerOptions, "membership" | "reconfigEnabled"> {
  if (!config.replicated) {
    return { membership: { voters: [sid], observers: [], version: 0n, text: "" } };
  }
  const { reconfigEnabled } = config;
  return { membership: { ...membershipOf(active), unprovenText }, reconfigEnabled };
}
