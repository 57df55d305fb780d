/** Options that override those drawn from a seed, so that certain defects show soon. */
import type { FaultOptions, MemberOptions, SimOptions } from "../options.ts";

const noFaults: FaultOptions = {
  leaderBias: 0.5,
  crashEveryMs: 0,
  powerChance: 1,
  crashAllChance: 0,
  boundaryChance: 0,
  downMaxMs: 400,
  stopEveryMs: 0,
  partitionEveryMs: 0,
  partitionMaxMs: 1_500,
  asymmetricChance: 0,
  giveUpChance: 0,
  clientsToo: 0,
  onlyClientsChance: 0,
  linkResetEveryMs: 0,
  clientResetEveryMs: 0,
  freezeEveryMs: 0,
  freezeMaxMs: 900,
  slowDiskEveryMs: 0,
  slowDiskFactor: 10,
  diskErrorEveryMs: 0,
  clockJumpEveryMs: 0,
  clockJumpMaxMs: 2_000,
  wipeEveryMs: 0,
  rotEveryMs: 0,
};

const noChanges: MemberOptions = { spares: 0, votersMin: 1, changeEveryMs: 0, handOverEveryMs: 0 };

const busy: Partial<SimOptions> = {
  voters: 3,
  observers: 0,
  faultyMs: 6_000,
  turnMaxMs: 4,
  clients: 4,
  requestEveryMs: 30,
  burstMax: 3,
  outstandingMax: 8,
  members: noChanges,
  isFaultless: false,
};

/** Power is lost again and again, often everywhere, while disks are slow. */
export const powerCuts: Partial<SimOptions> = {
  ...busy,
  disk: { syncMinMs: 2, syncMaxMs: 20 },
  faults: {
    ...noFaults,
    crashEveryMs: 400,
    crashAllChance: 0.4,
    boundaryChance: 0.5,
    slowDiskEveryMs: 800,
  },
};

/** Partitions and stalls outlast sessions, but not `syncLimit`. */
export const longPartitions: Partial<SimOptions> = {
  ...busy,
  observers: 1,
  faultyMs: 15_000,
  requestEveryMs: 150,
  tickMs: 200,
  initLimitTicks: 15,
  syncLimitTicks: 50,
  electionTimeoutMs: 1_000,
  sessionTimeoutMs: 4_000,
  members: { ...noChanges, handOverEveryMs: 5_000 },
  faults: {
    ...noFaults,
    partitionEveryMs: 3_500,
    partitionMaxMs: 10_000,
    asymmetricChance: 0.4,
    giveUpChance: 0.2,
    crashEveryMs: 8_000,
    freezeEveryMs: 5_000,
    freezeMaxMs: 5_000,
    clientResetEveryMs: 3_000,
  },
};

/** Exactly-once clients lose connections and servers, but never a session or a result. */
export const lostReplies: Partial<SimOptions> = {
  ...busy,
  clients: 1,
  recoveringClients: 3,
  isRecoverable: true,
  sessionTimeoutMs: 15_000,
  snapCount: 100_000,
  commitLogCount: 100_000,
  faults: { ...noFaults, clientResetEveryMs: 100, crashEveryMs: 2_500, stopEveryMs: 2_500 },
};

/** Their servers restart from recent snapshots, and so lack results. */
export const lostResults: Partial<SimOptions> = {
  ...lostReplies,
  isRecoverable: false,
  sessionTimeoutMs: 4_000,
  snapCount: 4,
  commitLogCount: 1,
  faults: { ...noFaults, clientResetEveryMs: 200, crashEveryMs: 500, crashAllChance: 0.5 },
};

/** Their former servers forward writes and connection requests late. */
export const lateWrites: Partial<SimOptions> = {
  ...lostReplies,
  isRecoverable: false,
  sessionTimeoutMs: 4_000,
  network: { delayMinMs: 0, delayMaxMs: 3, spikeChance: 0.03, spikeMs: 300 },
  faults: { ...noFaults, clientResetEveryMs: 40, freezeEveryMs: 600, leaderBias: 0 },
};

/** Files are deleted under running servers, often just before they stop. */
export const deletedFiles: Partial<SimOptions> = {
  ...busy,
  faults: { ...noFaults, deleteEveryMs: 1_200 },
};

/** Leaders are cut off from the other servers, but not from their clients. */
export const cutOffLeaders: Partial<SimOptions> = {
  ...busy,
  tickMs: 200,
  syncLimitTicks: 5,
  network: { delayMinMs: 0, delayMaxMs: 3, spikeChance: 0, spikeMs: 0 },
  faults: { ...noFaults, leaderBias: 1, partitionEveryMs: 900, giveUpChance: 0.8 },
};

/** A server with a lost disk meets one that lags, while the third is down. */
export const lostDiskInLag: Partial<SimOptions> = {
  ...busy,
  faultyMs: 4_000,
  faults: { ...noFaults, diskFaultInLag: "wipe" },
};

/** A server with a damaged log meets one that lags, while the third is down. */
export const rottenLogInLag: Partial<SimOptions> = {
  ...lostDiskInLag,
  // A snapshot could make the damaged record needless.
  snapCount: 100_000,
  faults: { ...noFaults, diskFaultInLag: "rot" },
};

/** Bits change on one disk after the other, and snapshots are taken often. */
export const rottenDisks: Partial<SimOptions> = {
  ...busy,
  snapCount: 20,
  faults: {
    ...noFaults,
    leaderBias: 0.3,
    crashEveryMs: 500,
    partitionEveryMs: 600,
    rotEveryMs: 200,
  },
};

/** Bits change only in the snapshot that a start would load. */
export const rottenSnapshots: Partial<SimOptions> = {
  ...rottenDisks,
  faults: { ...noFaults, rotEveryMs: 200, rotTarget: "newest-snapshot" },
};

/** Connections break and servers crash often, with few transactions kept in memory. */
export const restless: Partial<SimOptions> = {
  ...busy,
  commitLogCount: 5,
  snapCount: 20,
  faults: {
    ...noFaults,
    leaderBias: 0.9,
    crashEveryMs: 500,
    powerChance: 0.5,
    linkResetEveryMs: 300,
    partitionEveryMs: 1_500,
  },
};

/** Leaders are cut off with writes that no other server has. Snapshots are taken all the time. */
export const losingLeaders: Partial<SimOptions> = {
  ...busy,
  tickMs: 100,
  syncLimitTicks: 4,
  snapCount: 2,
  commitLogCount: 500,
  clients: 6,
  requestEveryMs: 60,
  writeShare: 0.9,
  syncShare: 0,
  watchesMax: 0,
  sessionTimeoutMs: 4_000,
  // The others then have the start of the leader's undecided writes, but not their end.
  network: { delayMinMs: 10, delayMaxMs: 30, spikeChance: 0, spikeMs: 0 },
  disk: { syncMinMs: 0, syncMaxMs: 2 },
  faults: { ...noFaults, leaderBias: 1, partitionEveryMs: 1_200, giveUpChance: 0.3 },
};

/** Clients lose their connections all the time. */
export const movingClients: Partial<SimOptions> = {
  ...busy,
  watchesMax: 12,
  faults: { ...noFaults, clientResetEveryMs: 80, partitionEveryMs: 2_000, clientsToo: 0.5 },
};

/** Sessions expire all the time, while clients that watch their nodes lose their connections. */
export const expiringOwners: Partial<SimOptions> = {
  ...busy,
  faultyMs: 9_000,
  clients: 6,
  requestEveryMs: 40,
  writeShare: 0.35,
  syncShare: 0.1,
  sessionTimeoutMs: 1_000,
  clientEndEveryMs: 300,
  watchesMax: 12,
  faults: { ...noFaults, clientResetEveryMs: 50, freezeEveryMs: 1_500 },
};

/** A single server, which loses its power again and again. */
export const alone: Partial<SimOptions> = { ...powerCuts, voters: 1 };

/** Members change again and again, while servers are cut off and lose their power. */
export const changingMembers: Partial<SimOptions> = {
  ...busy,
  members: { spares: 2, votersMin: 1, changeEveryMs: 200, handOverEveryMs: 0 },
  faults: { ...noFaults, leaderBias: 0.5, crashEveryMs: 1_500, partitionEveryMs: 500 },
};

/** No faults happen. */
export const calm: Partial<SimOptions> = {
  ...busy,
  sessionTimeoutMs: 1_000,
  requestEveryMs: 120,
  faults: noFaults,
};

/** No faults happen, and clients send many requests at once. */
export const calmBursts: Partial<SimOptions> = {
  ...calm,
  isFaultless: true,
  network: { delayMinMs: 0, delayMaxMs: 3, spikeChance: 0, spikeMs: 0 },
  sessionTimeoutMs: 4_000,
  faultyMs: 2_000,
  burstMax: 8,
  writeShare: 0.5,
};

/** Runs are long and arrive in parts, while connections break. */
export const splitRuns: Partial<SimOptions> = {
  ...busy,
  network: { delayMinMs: 0, delayMaxMs: 20, spikeChance: 0, spikeMs: 0, splitChance: 0.8 },
  disk: { syncMinMs: 0, syncMaxMs: 2 },
  commitLogCount: 5_000,
  burstMax: 8,
  writeShare: 0.9,
  syncShare: 0,
  faults: { ...noFaults, linkResetEveryMs: 250 },
};

/** A leader waits a long time for the others, while clients with short sessions leave. */
export const longWaits: Partial<SimOptions> = {
  ...busy,
  faultyMs: 9_000,
  sessionTimeoutMs: 1_000,
  clientEndEveryMs: 700,
  faults: { ...noFaults, leavesLeaderAlone: true },
};

/** Leaders hand over all the time, while servers and clients lose contact with each other. */
export const handOvers: Partial<SimOptions> = {
  ...busy,
  voters: 5,
  faultyMs: 9_000,
  clients: 5,
  requestEveryMs: 150,
  tickMs: 200,
  syncLimitTicks: 5,
  sessionTimeoutMs: 1_000,
  watchesMax: 12,
  members: { ...noChanges, handOverEveryMs: 200 },
  faults: {
    ...noFaults,
    leaderBias: 0.3,
    partitionEveryMs: 800,
    partitionMaxMs: 2_500,
    onlyClientsChance: 1,
  },
};

/** Leaders try to hand over to servers that cannot lead, and other servers join late. */
export const failingHandOvers: Partial<SimOptions> = {
  ...busy,
  voters: 5,
  faultyMs: 9_000,
  // Clients keep writing behind a lost request, before the next leader change resubmits it.
  clients: 10,
  requestEveryMs: 200,
  burstMax: 1,
  writeShare: 0.9,
  outstandingMax: 100,
  tickMs: 200,
  syncLimitTicks: 10,
  sessionTimeoutMs: 4_000,
  members: { ...noChanges, handOverEveryMs: 200 },
  faults: { ...noFaults, leaderBias: 0, freezeEveryMs: 250, freezeMaxMs: 1_500 },
};

/** Leaders hand over, and no faults happen. */
export const calmHandOvers: Partial<SimOptions> = {
  ...calm,
  faultyMs: 9_000,
  members: { ...noChanges, handOverEveryMs: 500 },
};

/** A blackout leaves a change of the voters, and the writes after it, on some disks only. */
export const halfKnownChanges: Partial<SimOptions> = {
  ...busy,
  faultyMs: 2_000,
  requestEveryMs: 8,
  writeShare: 1,
  burstMax: 1,
  disk: { syncMinMs: 1, syncMaxMs: 30 },
  network: { delayMinMs: 0, delayMaxMs: 3, spikeChance: 0, spikeMs: 0, splitChance: 0 },
  members: { spares: 2, votersMin: 2, changeEveryMs: 20, handOverEveryMs: 0 },
  faults: { ...noFaults, blackoutInChangeMs: 40 },
};

/** A blackout in a change of the voters leaves a new voter with the longest log. */
export const newVoterAhead: Partial<SimOptions> = {
  ...halfKnownChanges,
  disk: { syncMinMs: 1, syncMaxMs: 4 },
  faults: { ...noFaults, blackoutInChangeMs: 100, slowDiskFactor: 200, slowsLeaderAfterMs: 10 },
};

/** Leaders are cut off without noticing it, and their clients go on reading there. */
export const deposedReaders: Partial<SimOptions> = {
  ...cutOffLeaders,
  isLinearizable: true,
  clients: 6,
  writeShare: 0.1,
  syncShare: 0.1,
  burstMax: 1,
  syncLimitTicks: 10,
  sessionTimeoutMs: 4_000,
  faults: {
    ...noFaults,
    leaderBias: 1,
    partitionEveryMs: 900,
    partitionMaxMs: 2_500,
    giveUpChance: 1,
    // Else all clients gather at the old leader, and nobody writes at the new one.
    clientResetEveryMs: 100,
  },
};

/** The leader's answer to a round of reads is often late, while the other servers commit writes. */
export const lateRounds: Partial<SimOptions> = {
  ...calmBursts,
  isFaultless: false,
  isLinearizable: true,
  clients: 8,
  requestEveryMs: 40,
  burstMax: 1,
  writeShare: 0.3,
  syncShare: 0,
  faultyMs: 4_000,
  disk: { syncMinMs: 0, syncMaxMs: 2 },
  network: { delayMinMs: 0, delayMaxMs: 1, spikeChance: 0.02, spikeMs: 100 },
};

/** Leaders crash with requests in flight. Nothing else fails, so no client may wait in vain. */
export const crashingLeaders: Partial<SimOptions> = {
  ...busy,
  isFaultless: true,
  faultyMs: 4_000,
  sessionTimeoutMs: 6_000,
  writeShare: 0.5,
  syncShare: 0.25,
  network: { delayMinMs: 2, delayMaxMs: 10, spikeChance: 0, spikeMs: 0 },
  disk: { syncMinMs: 1, syncMaxMs: 8 },
  faults: { ...noFaults, leaderBias: 1, crashEveryMs: 700, powerChance: 0 },
};

/** Clients leave partitioned servers unnoticed, and the leader that knew of it is replaced. */
export const missedMoves: Partial<SimOptions> = {
  ...handOvers,
  clients: 8,
  syncShare: 0.3,
  commitLogCount: 5_000,
  faults: {
    ...noFaults,
    leaderBias: 0,
    partitionEveryMs: 600,
    partitionMaxMs: 2_500,
    clientsToo: 1,
  },
};
