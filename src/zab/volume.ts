/**
 * The owner of the volume record while a server runs: its state, what it knows to be committed, and
 * its ancestry. `VOLUME_STATES` explains the states. A start chooses the first one; after that:
 *
 *     any      -- discard -------------------------> discarded
 *     any      -- joinLate ------------------------> late
 *     short    -- acceptShortLog, voteForHolder ---> complete
 *     empty    -- beginEnsemble -------------------> complete
 *     any      -- complete ------------------------> complete
 */
import { assert } from "../base/index.ts";
import { epochsUpTo, formatHex, plainVolume, volumeStateOf, withState } from "../wire/index.ts";
import { zxidCounter } from "../wire/index.ts";
import type { Ancestry, Standing, VolumeFacts, VolumeRecord, VolumeState } from "../wire/index.ts";
import type { History } from "./history.ts";
import type { PeerDisk } from "./peer-options.ts";
import type { Outbox } from "./ready.ts";

/** The facts that any part of the core may change. */
type Names = Partial<
  Pick<VolumeFacts, "ensembleId" | "isIdSettled" | "historyId" | "branch" | "givesWay" | "fenced">
>;

/** What the driver knows when it asks for a periodic save. */
export interface Checkpoint {
  readonly durableZxid: bigint;
  /** See `VolumeRecord.wrongDigestZxid`; null for none, and undefined if that is not known yet. */
  readonly wrongDigestZxid: bigint | null | undefined;
}

export class Volume {
  /** See `Ancestry`. The newest epoch may still lack its quorum. */
  epochs: Ancestry["epochs"];
  writeZxid: bigint;
  readonly #hadGap: boolean;
  readonly #history: History;
  readonly #outbox: Outbox;
  /**
   * Invariant: its state changes only as shown above, a settled `ensembleId` is final, and
   * `committedZxid` decreases only where a history is given up.
   */
  #record: VolumeRecord;
  /** The newest commit, as of the end of the last service. The record may lag behind it. */
  #knownZxid: bigint | undefined;
  /** Whether the log may lack that commit. */
  #isLost: boolean;
  #isServing = false;
  #shortLog: string | undefined;

  /** @param provenZxid a commit that the log itself shows. */
  constructor(disk: PeerDisk, history: History, outbox: Outbox, provenZxid: bigint | undefined) {
    const record = disk.volume ?? plainVolume;
    this.#history = history;
    this.#outbox = outbox;
    this.epochs = epochsUpTo(record.ancestry, disk.lastZxid);
    this.writeZxid = disk.writeZxid ?? disk.lastZxid;
    this.#isLost = record.isIncomplete;
    this.#hadGap = disk.hasGap === true;
    // A disk without transactions may follow any history, in which that zxid means nothing.
    const saved = this.#isLost && disk.lastZxid <= 0n ? undefined : record.committedZxid;
    this.#record = { ...withState(record, volumeStateOf(record)), committedZxid: saved };
    this.#knownZxid = this.#isLost ? saved : newer(saved, provenZxid);
  }

  /** The record as it was saved last, even if that is not durable yet. */
  get record(): VolumeRecord {
    return this.#record;
  }

  get state(): VolumeState {
    return volumeStateOf(this.#record);
  }

  /** Only then does this server count for quorums. */
  get isComplete(): boolean {
    return !this.#record.isIncomplete;
  }

  /** A DIFF begins at the end of the log, so only a snapshot fills a gap before that. */
  get needsSnapshot(): boolean {
    return this.#hadGap && !this.isComplete;
  }

  /** The newest commit in the log, as of the end of the last service. */
  get committedZxid(): bigint | undefined {
    return this.#isLost ? undefined : this.#knownZxid;
  }

  /** The same, with the present service. */
  get newestCommit(): bigint | undefined {
    const { last } = this.#history;
    // A zxid with counter 0 stands for no transaction.
    return this.#isServing && zxidCounter(last) !== 0 ? last : this.committedZxid;
  }

  /** A commit that the log may have lost, and that this server's leader must have. */
  get lostZxid(): bigint | undefined {
    return this.#isLost ? this.#knownZxid : undefined;
  }

  /** The range of commits that the log lacked when this process accepted it. */
  get shortLog(): string | undefined {
    return this.#shortLog;
  }

  /** Saves facts that concern neither the state nor the commits. */
  save(names: Names): void {
    this.#save({ ...this.#record, ...names });
  }

  /** Returns the record for a periodic save. No change of the record may be under way. */
  checkpoint({ durableZxid, wrongDigestZxid }: Checkpoint): VolumeRecord {
    const { committedZxid: saved } = this.#record;
    const known = this.newestCommit;
    // A quorum may commit what this server's own disk does not have yet.
    const committedZxid = newer(saved, known && (known < durableZxid ? known : durableZxid));
    const digests =
      wrongDigestZxid === undefined ? {} : { wrongDigestZxid: wrongDigestZxid ?? undefined };
    return this.#commit({ ...this.#record, committedZxid, ...digests });
  }

  beginService(): void {
    assert(this.isComplete, "an incomplete disk serves no clients");
    this.#isServing = true;
    this.#isLost = false;
  }

  endService(): void {
    if (this.#isServing) this.#knownZxid = this.newestCommit;
    this.#isServing = false;
  }

  /** Call before the history is set aside, so that a crash leaves no voter without its history. */
  discard(): void {
    this.epochs = [];
    this.#giveUp(withState(this.#record, "discarded"));
  }

  /** Joins a branch whose first quorum has formed without this server. */
  joinLate(names: Names): void {
    this.#save({ ...withState(this.#record, "late"), ...names });
  }

  /** A leader has restored the data. */
  complete(): void {
    this.#isLost = false;
    const isIdSettled = this.#record.ensembleId !== null;
    this.#save({ ...withState(this.#record, "complete"), isIdSettled });
  }

  /** Lets a short disk vote, but only for a server that has `lostZxid`, also after a restart. */
  voteForHolder(): void {
    assert(this.state === "short", "only a short disk votes without a leader's data");
    this.#save(withState(this.#record, "complete"));
  }

  /**
   * Lets an empty disk vote in a new ensemble, or beside a server that has all commits. It then
   * votes only for a server that has `heldZxid`, also after a restart.
   */
  beginEnsemble(heldZxid: bigint | undefined): void {
    assert(this.state === "empty", "only an empty disk begins an ensemble");
    this.#knownZxid = heldZxid;
    this.#isLost = heldZxid !== undefined;
    this.#save({ ...withState(this.#record, "complete"), committedZxid: heldZxid });
  }

  /** Gives up the commits that no voter has, as after the restore of a running server's files. */
  acceptShortLog(): void {
    assert(this.state === "short", "only a short disk votes without a leader's data");
    const { last } = this.#history;
    this.#shortLog = `after ${formatHex(last)} up to ${formatHex(this.#knownZxid ?? last)}`;
    this.#giveUp(withState(this.#record, "complete"), last);
  }

  /** Records whose snapshot is about to arrive, so that an interrupted join is harmless. */
  beginAdoption(adopting: Standing): void {
    this.#save({ ...this.#record, adopting });
  }

  /** Adopts that history if its snapshot is installed, even if the leader is gone. */
  finishAdoption(): void {
    const { adopting } = this.#record;
    if (adopting === undefined) return;
    const record = resolveAdoption(this.#record, this.#history.last);
    if (adopting.lastZxid !== this.#history.last) this.#save(record);
    else {
      this.epochs = record.ancestry?.epochs ?? [];
      this.#giveUp(record);
    }
  }

  /** A leader's history has replaced this one. It has the same writes, but under other zxids. */
  absorb(): void {
    this.#giveUp(this.#record);
  }

  #giveUp(record: VolumeRecord, committedZxid?: bigint): void {
    assert(!this.#isServing, "no history is given up in service");
    [this.#knownZxid, this.#isLost] = [committedZxid, false];
    this.#save({ ...record, committedZxid }, true);
  }

  #save(next: VolumeRecord, givesUp = false): void {
    const record = this.#commit(next, givesUp);
    this.#outbox.pending.disk.push({ seq: this.#outbox.nextSeq(), kind: "volume", record });
  }

  #commit(next: VolumeRecord, givesUp = false): VolumeRecord {
    assertCommitKept(this.#record, next, givesUp);
    assertTransition(this.#record, next);
    const { writeZxid } = this;
    const asOf = this.#history.last;
    // The disk gets only epochs that have had a quorum.
    const epochs = this.#isServing ? this.epochs : epochsUpTo(this, asOf);
    const ancestry = epochs.length === 0 ? undefined : { epochs, writeZxid, asOf };
    return (this.#record = { ...next, ancestry });
  }
}

/** The invariant of each save, also at a start and by an offline command. */
export function assertCommitKept(saved: VolumeRecord, next: VolumeRecord, givesUp: boolean): void {
  const isKept = (next.committedZxid ?? 0n) >= (saved.committedZxid ?? 0n);
  assert(isKept || givesUp, "the known commit decreases only where a history is given up");
}

/** The states that a running server can enter. Only a start finds a disk empty, short or lost. */
const ENTERED_STATES: readonly VolumeState[] = ["complete", "discarded", "late"];

function assertTransition(saved: VolumeRecord, next: VolumeRecord): void {
  const state = volumeStateOf(next);
  const isLegal = state === volumeStateOf(saved) || ENTERED_STATES.includes(state);
  assert(isLegal, "only a start finds a disk empty, short or lost");
  if (!saved.isIdSettled || saved.ensembleId === null) return;
  assert(next.isIdSettled && next.ensembleId === saved.ensembleId, "a settled identity is final");
}

/** Returns the record of a disk that ends at `lastZxid`, with or without the awaited snapshot. */
export function resolveAdoption(record: VolumeRecord, lastZxid: bigint): VolumeRecord {
  const { adopting, ...volume } = record;
  if (adopting?.lastZxid !== lastZxid) return volume;
  const { historyId, branch: theirs } = adopting;
  const branch = theirs && { isSettled: theirs.isSettled, origin: theirs.origin };
  const ancestry = { epochs: epochsUpTo(adopting.ancestry, lastZxid) };
  return { ...volume, historyId, branch, ancestry, committedZxid: undefined };
}

function newer(one: bigint | undefined, other: bigint | undefined): bigint | undefined {
  return other !== undefined && other > (one ?? 0n) ? other : one;
}
