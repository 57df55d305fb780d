/**
 * The options of a run of whole servers. Every option is drawn from the seed. Some runs have no
 * faults of certain kinds, because a rare fault is found more easily without the noise of the
 * others. The options of a failed run are printed with its failure.
 */
import { randomInt, seededRandom, type Random } from "../../../src/base/index.ts";
import type { DiskTimes } from "../machine/file-operations.ts";
import type { NetworkTimes } from "../machine/tcp.ts";
import type { Cell } from "./matrix/cells.ts";
import type { StaticFault } from "./static-faults/cells.ts";

export type RotTarget = "any" | "newest-log" | "newest-snapshot";

/** Faults of a run. `…EveryMs` is the mean time between two faults of a kind, or 0 for none. */
export interface FaultOptions {
  /** Chance that a fault of one server hits a leader. */
  readonly leaderBias: number;
  /** A process is killed, or its machine loses its power. */
  readonly crashEveryMs: number;
  /** Chance that a crash is a loss of power, which loses everything that was not synced. */
  readonly powerChance: number;
  /** Chance that all machines lose their power at once. */
  readonly crashAllChance: number;
  /** Chance that a crash waits for the end of one of the next disk operations. */
  readonly boundaryChance: number;
  readonly downMaxMs: number;
  /** A server is asked to stop, and stops in order. */
  readonly stopEveryMs: number;
  readonly partitionEveryMs: number;
  readonly partitionMaxMs: number;
  /** Chance that a partition blocks one direction only. */
  readonly asymmetricChance: number;
  /**
   * Chance that the other servers close their connections to the cut-off ones at once. The cut-off
   * servers do not notice.
   */
  readonly giveUpChance: number;
  /** Chance that a server in a partition is cut off from the clients as well. */
  readonly clientsToo: number;
  /** Chance that a partition cuts a server off from its clients only. */
  readonly onlyClientsChance: number;
  readonly linkResetEveryMs: number;
  readonly clientResetEveryMs: number;
  readonly freezeEveryMs: number;
  readonly freezeMaxMs: number;
  readonly slowDiskEveryMs: number;
  readonly slowDiskFactor: number;
  /** A disk operation fails, and the server gives up. */
  readonly diskErrorEveryMs: number;
  /** Wall clocks jump. */
  readonly clockJumpEveryMs: number;
  readonly clockJumpMaxMs: number;
  /**
   * A server loses its disk, once the last server with a lost or damaged disk has its data again.
   */
  readonly wipeEveryMs: number;
  /** A bit of a server's log or snapshot changes, under the same condition. */
  readonly rotEveryMs: number;
  /** @default "any" */
  readonly rotTarget?: RotTarget;
  /**
   * If set, all machines lose power up to this long after a leader has proposed a configuration
   * whose quorums need a new voter. The old followers' disks are slow meanwhile. All stay down
   * until the faults end.
   */
  readonly blackoutInChangeMs?: number;
  /** If set, the leader's disk also becomes slow, this long after that proposal. */
  readonly slowsLeaderAfterMs?: number;
  /** The digest of a running server's tree changes, under the same condition. @default 0 */
  readonly skewEveryMs?: number;
  /**
   * If set, one of three voters goes down and misses writes. Then the other two lose power, and one
   * of them loses its disk (`wipe`) or a bit of its newest log (`rot`). That one and the one that
   * lags start again. The only server with all writes stays down until the faults end.
   */
  readonly diskFaultInLag?: "wipe" | "rot";
  /** Files are deleted under all serving servers, which may then be stopped. @default 0 */
  readonly deleteEveryMs?: number;
  /** If true, the first leader loses all other servers until the faults end. @default false */
  readonly leavesLeaderAlone?: boolean;
  readonly interruption?: Interruption;
}

/** A fault at one I/O call, while a follower that has missed writes catches up. */
export interface Interruption {
  /** The server whose calls count: its file operations, and what it receives on the link. */
  readonly target: "leader" | "follower";
  /** Counts from 1; 0 for no fault. */
  readonly atCall: number;
  readonly fault: "EIO" | "ENOSPC" | "disconnect" | "stop" | "power loss";
  /** If set, the history stems from such a step, and the follower returns with an empty disk. */
  readonly origin?: "recovery" | "restore";
  /** How long calls of the same kind keep failing, at most until the faults end. */
  readonly lastsMs: number;
}

/** Changes of the members and hand-overs of the leadership, in the middle of faults. */
export interface MemberOptions {
  /** Servers that are in no configuration at the start, and may join later. */
  readonly spares: number;
  /** Smallest number of voters that a change leaves. */
  readonly votersMin: number;
  /** Mean time between two changes in ms, or 0 for none. */
  readonly changeEveryMs: number;
  /** Mean time between two hand-overs of the leadership in ms, or 0 for none. */
  readonly handOverEveryMs: number;
}

export interface SimOptions {
  readonly voters: number;
  readonly observers: number;
  /** How long faults are injected. */
  readonly faultyMs: number;
  /** Longest time that the healed ensemble may take to serve everybody. */
  readonly healMaxMs: number;
  readonly network: NetworkTimes;
  readonly disk: DiskTimes;
  /** Longest time that a turn of a server waits, so that inputs gather. */
  readonly turnMaxMs: number;
  /** Longest time that a step of work seems to take, so that requests wait. @default 0 */
  readonly workMsMax?: number;
  readonly faults: FaultOptions;
  readonly tickMs: number;
  readonly initLimitTicks: number;
  readonly syncLimitTicks: number;
  /** @default the server's */
  readonly electionTimeoutMs?: number | undefined;
  /**
   * Whether observers have the election timeout off, and so behave as ZooKeeper's. @default false
   */
  readonly hasOldObservers?: boolean;
  /** The name of a script in `incidents.ts`. */
  readonly incident?: string;
  /** A cell of the fault matrix. */
  readonly cell?: Cell;
  readonly staticFault?: StaticFault;
  /** Transactions between two snapshots of a server. */
  readonly snapCount: number;
  /** Transactions kept in memory for learners that lag. */
  readonly commitLogCount: number;
  readonly snapshotSizeFactor?: number;
  readonly preAllocKb: number;
  readonly txnLogLimitKb: number;
  /** Largest deviation of a machine's clock from the true speed, as a fraction. */
  readonly clockDrift: number;
  readonly clients: number;
  readonly sessionTimeoutMs: number;
  /** @default two thirds of the session timeout */
  readonly connectTimeoutMs?: number;
  readonly requestEveryMs: number;
  /** Share of requests that write, and share of requests that read after a sync. */
  readonly writeShare: number;
  readonly syncShare: number;
  /** Most requests that a client sends at once. */
  readonly burstMax: number;
  /** A client sends no more requests while this many have no answer. */
  readonly outstandingMax: number;
  readonly watchesMax: number;
  /** Mean time between two clients that leave, by closing their session or by falling silent. */
  readonly clientEndEveryMs: number;
  /** Whether followers serve observers. */
  readonly observerMasters: boolean;
  readonly members: MemberOptions;
  /** Whether nothing can keep a server from answering in time. @default false */
  readonly isFaultless?: boolean;
  /** Whether the bootstrap is explicit, with `initialize` on the first members. @default false */
  readonly isInitialised?: boolean;
  /** Mean time between changes of `ensemble.session.passwords`. @default never */
  readonly passwordFlipEveryMs?: number;
  /** Whether servers have `ensemble.reads=linearizable`. @default false */
  readonly isLinearizable?: boolean;
  /** Additional clients with exactly-once writes. @default 0 */
  readonly recoveringClients?: number;
  /** Whether the faults stay within their recovery window, so that none may fail. @default false */
  readonly isRecoverable?: boolean;
}

/** Returns the options of the run with this seed. */
export function optionsOf(seed: number): SimOptions {
  const random = seededRandom(seed ^ 0x5eed);
  const delayMinMs = randomInt(random, 0, 3);
  const tickMs = pick(random, [100, 200]);
  const voters = pick(random, [1, 2, 3, 3, 3, 3, 3, 4, 5, 5]);
  const faults = drawFaults(random);
  const options = {
    voters,
    observers: voters === 1 ? 0 : pick(random, [0, 0, 0, 1]),
    faultyMs: randomInt(random, 2_500, 7_500),
    healMaxMs: 20_000,
    network: {
      delayMinMs,
      delayMaxMs: delayMinMs + pick(random, [1, 3, 10, 30]),
      spikeChance: pick(random, [0, 0, 0.005, 0.02]),
      spikeMs: randomInt(random, 50, 500),
    },
    disk: { syncMinMs: randomInt(random, 0, 3), syncMaxMs: pick(random, [3, 8, 20]) },
    turnMaxMs: pick(random, [1, 4, 4, 20]),
    faults,
    tickMs,
    initLimitTicks: 3_000 / tickMs,
    syncLimitTicks: pick(random, [600, 1_000]) / tickMs,
    snapCount: pick(random, [4, 20, 60, 100_000]),
    commitLogCount: pick(random, [1, 5, 20, 500]),
    preAllocKb: pick(random, [1, 4, 64]),
    txnLogLimitKb: pick(random, [0, 0, 2]),
    clockDrift: pick(random, [0, 0.01, 0.05]),
    clients: randomInt(random, 2, 6),
    sessionTimeoutMs: pick(random, [1_000, 2_000, 4_000]),
    requestEveryMs: pick(random, [15, 40, 120]),
    writeShare: pick(random, [0.5, 0.5, 0.1]),
    syncShare: pick(random, [0.1, 0.4]),
    burstMax: pick(random, [1, 3, 8]),
    outstandingMax: pick(random, [1, 8, 30]),
    watchesMax: pick(random, [0, 4, 12]),
    clientEndEveryMs: pick(random, [0, 1_500, 4_000]),
    observerMasters: pick(random, [true, false]),
    members: drawMembers(random, faults),
  };
  const isSkewed = options.members.votersMin >= 3 && random.next() < 0.5;
  const drawn = {
    ...options,
    workMsMax: seed % 7 === 0 ? 8 : 0,
    recoveringClients: seed % 5 === 0 ? 2 : 0,
    network: { ...options.network, splitChance: pick(random, [0, 0, 0.3]) },
    faults: { ...faults, skewEveryMs: isSkewed ? 600 : 0 },
    // A skew needs all disks complete, which a default bootstrap amid faults reaches late.
    // Runs that replace disks keep the default, which is what they test.
    isInitialised: isSkewed && faults.wipeEveryMs === 0,
  };
  if (random.next() < 0.05) return withoutFaults(drawn);
  return { ...drawn, electionTimeoutMs: pick(random, [0, 400, 400, 1_000]) };
}

/** Among faults, a client cannot tell a lost answer from a server that was cut off. */
export function withoutFaults(options: SimOptions): SimOptions {
  const kinds = Object.keys(options.faults).filter((key) => key.endsWith("EveryMs"));
  return {
    ...options,
    isFaultless: true,
    faults: { ...options.faults, ...Object.fromEntries(kinds.map((key) => [key, 0])) },
    members: { spares: 0, votersMin: 1, changeEveryMs: 0, handOverEveryMs: 0 },
    network: { ...options.network, spikeChance: 0 },
    sessionTimeoutMs: 4_000,
  };
}

function drawFaults(random: Random): FaultOptions {
  const often = (atLeastMs: number, atMostMs: number, chance: number): number =>
    drawOften(random, { atLeastMs, atMostMs, chance });
  return {
    leaderBias: pick(random, [0, 0.5, 0.9]),
    crashEveryMs: often(200, 2_500, 0.7),
    powerChance: pick(random, [0.3, 1]),
    crashAllChance: pick(random, [0, 0.15, 0.4]),
    boundaryChance: pick(random, [0, 0.5, 1]),
    downMaxMs: pick(random, [100, 800, 2_500]),
    stopEveryMs: often(800, 3_000, 0.25),
    partitionEveryMs: often(200, 2_500, 0.5),
    partitionMaxMs: pick(random, [300, 1_200, 3_000]),
    asymmetricChance: pick(random, [0, 0.3]),
    giveUpChance: pick(random, [0, 0, 0.5, 1]),
    clientsToo: pick(random, [0, 0.5]),
    onlyClientsChance: pick(random, [0, 0, 0.4]),
    linkResetEveryMs: often(60, 2_000, 0.5),
    clientResetEveryMs: often(60, 1_500, 0.5),
    freezeEveryMs: often(300, 3_000, 0.4),
    freezeMaxMs: pick(random, [300, 900, 3_000]),
    slowDiskEveryMs: often(300, 3_000, 0.3),
    slowDiskFactor: pick(random, [5, 30]),
    diskErrorEveryMs: often(1_000, 4_000, 0.15),
    clockJumpEveryMs: often(300, 2_000, 0.3),
    clockJumpMaxMs: pick(random, [2_000, 100_000]),
    wipeEveryMs: often(800, 2_500, 0.25),
    rotEveryMs: often(400, 2_000, 0.25),
  };
}

function drawMembers(random: Random, { wipeEveryMs, rotEveryMs }: FaultOptions): MemberOptions {
  const changeEveryMs = drawOften(random, { atLeastMs: 100, atMostMs: 1_500, chance: 0.35 });
  return {
    spares: changeEveryMs === 0 ? 0 : randomInt(random, 0, 3),
    // Disks are lost one at a time. Fewer voters would have no quorum without the lost disk.
    votersMin: wipeEveryMs + rotEveryMs > 0 ? 3 : pick(random, [1, 1, 2, 3]),
    changeEveryMs,
    handOverEveryMs: drawOften(random, { atLeastMs: 300, atMostMs: 3_000, chance: 0.25 }),
  };
}

/**
 * Draws a mean time evenly by order of magnitude, or 0. Some runs have hardly any pause between two
 * faults.
 */
function drawOften(
  random: Random,
  range: { readonly atLeastMs: number; readonly atMostMs: number; readonly chance: number },
): number {
  const { atLeastMs, atMostMs, chance } = range;
  const everyMs = Math.round(atLeastMs * (atMostMs / atLeastMs) ** random.next());
  return random.next() < chance ? everyMs : 0;
}

function pick<T>(random: Random, from: readonly T[]): T {
  return from[randomInt(random, 0, from.length)]!;
}
