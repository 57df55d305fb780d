/** Creates the context of a starting peer from its options and its disk. */
import { assert } from "../base/index.ts";
import { plainVolume, runOf, zxidEpoch, type Run } from "../wire/index.ts";
import { Configurations } from "./configurations.ts";
import { MasterRotation } from "./following/master-rotation.ts";
import { Features } from "./features.ts";
import { FrameLimits } from "./frame-limits.ts";
import { History } from "./history.ts";
import { RenewalPace } from "./leading/renewal-pace.ts";
import { MemoryLimits } from "./memory-limits.ts";
import { noMasters } from "./observer-options.ts";
import type { PeerContext } from "./peer-context.ts";
import { defaultLearnerLimits, type PeerOptions } from "./peer-options.ts";
import type { Outbox } from "./ready.ts";

export function createContext(options: PeerOptions, outbox: Outbox): PeerContext {
  const { sid, timing, disk, logger } = options;
  const { committedZxid, ...volume } = disk.volume ?? plainVolume;
  assert(disk.lastZxid >= 0n || volume.isIncomplete, "only an incomplete disk may hold nothing");
  assert(disk.currentEpoch <= disk.acceptedEpoch, "an epoch is accepted before it is entered");
  assert(zxidEpoch(disk.lastZxid) <= disk.currentEpoch, "history does not run ahead of its epoch");
  const configs = new Configurations({
    active: options.membership,
    lastSeen: options.lastSeen,
    isChangeable: options.reconfigEnabled ?? false,
    rule: options.quorumRule,
    outbox,
    logger,
  });
  const recent = disk.recent.map(({ payload }) => runOf(payload));
  const observers = options.observers ?? noMasters;
  return {
    sid,
    incarnation: options.incarnation,
    configs,
    get voters() {
      return configs.voters;
    },
    timing,
    learnerLimits: options.learnerLimits ?? defaultLearnerLimits,
    frameLimits: options.frameLimits ?? new FrameLimits(),
    told: { inheritance: undefined },
    features: new Features(options.features),
    memoryLimits: new MemoryLimits(sid, options.memoryLimitMiB),
    comparesTrees: options.comparesTrees ?? false,
    leavesGently: options.leavesGently ?? false,
    observers,
    masters: new MasterRotation(observers.random),
    counterMax: options.counterMax ?? 0xffffffff,
    epochFloor: options.epochFloor ?? (() => 0),
    logger,
    outbox,
    history: new History(options.historyLimits, disk.lastZxid, recent),
    acceptedEpoch: disk.acceptedEpoch,
    currentEpoch: disk.currentEpoch,
    shownEpoch: disk.shownEpoch ?? 0,
    volume,
    committedZxid: volume.isIncomplete ? undefined : findCommitted(recent, committedZxid),
    lostZxid: volume.isIncomplete && disk.lastZxid > 0n ? committedZxid : undefined,
    hasServed: false,
    refused: undefined,
    newEnsembleId: options.newEnsembleId,
    newHistoryId: options.newHistoryId,
    rejection: undefined,
    isReachable: true,
    findIneligibility: () => undefined,
    renewals: new RenewalPace(),
    nowMs: 0,
  };
}

/** A leader proposes only when all before its epoch is committed. */
function findCommitted(recent: readonly Run[], saved: bigint | undefined): bigint | undefined {
  const epoch = zxidEpoch(recent.at(-1)?.last ?? 0n);
  const earlier = recent.findLast(({ last }) => zxidEpoch(last) < epoch)?.last;
  return earlier !== undefined && earlier > (saved ?? 0n) ? earlier : saved;
}
