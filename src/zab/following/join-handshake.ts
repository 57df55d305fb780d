/**
 * The handshake of a learner and its leader before any history is sent: FOLLOWERINFO (or
 * OBSERVERINFO), LEADERINFO, ACKEPOCH. The learner checks whether it can follow: both must belong
 * to one ensemble and one branch, and the leader's epoch must be acceptable.
 *
 * Invariant: ACKEPOCH is sent only for an epoch that this server has durably accepted. The caller
 * calls `acknowledge` when that is so.
 */
import { absorbs, descendsFrom, epochsUpTo, forkPoint, isTagged } from "../../wire/index.ts";
import { isLater, losesWrites, mayFollow, newOrigin } from "../../wire/index.ts";
import {
  JuteWriter,
  PacketType,
  capabilitiesOf,
  decodeLeaderInfo,
  formatHex,
  makeZxid,
  writeLearnerInfo,
  ZAB_PROTOCOL_VERSION,
  zxidEpoch,
  type QuorumPacket,
  type Standing,
} from "../../wire/index.ts";
import { adoptHistory, forgetOtherName, yieldHistory } from "../branches/naming.ts";
import { standingOf, reportedStanding } from "../branches/naming.ts";
import { identityConflict } from "../ensemble-identity.ts";
import { addFences, isFenced } from "../fences.ts";
import { incompleteSid } from "../leading/admit-learner.ts";
import { EPOCH_JUMP_MAX, EPOCH_MAX } from "../leading/discovery.ts";
import { acceptEpoch, type PeerContext, type Rejection } from "../peer-context.ts";
import type { LinkId } from "../ready.ts";

/** Returns why this server cannot follow even a renewed epoch (decision 0010). */
function laterHistory(currentEpoch: number, leaderEpoch: number): Rejection {
  const reason =
    `Its epoch is ${leaderEpoch}, but this server has data from epoch ${currentEpoch}: ` +
    "either that leader is stale, or a majority of the voters have since lost their disks";
  return { code: "later-history", reason };
}

export class JoinHandshake {
  /** As reported by the leader. */
  movesLoggedSince: number | undefined;
  /** What LEADERINFO has shown. */
  leader = capabilitiesOf({});
  readonly #context: PeerContext;
  readonly #leader: bigint;
  #epoch = 0;
  #ensembleId: string | undefined;
  #historyId: string | undefined;
  #standing: Standing | undefined;
  /** Whether the leader's history has diverged from this server's, but has all its writes. */
  #isAbsorbed = false;
  #ackEpochBody: Buffer | undefined;
  /** Whether a snapshot is required, because the log could not be truncated as requested. */
  #wantsSnapshot = false;

  constructor(context: PeerContext, leader: bigint) {
    this.#context = context;
    this.#leader = leader;
  }

  /** The leader's epoch; 0 until it is known. */
  get epoch(): number {
    return this.#epoch;
  }

  /** Identity of the ensemble, as reported by the leader. */
  get ensembleId(): string | undefined {
    return this.#ensembleId;
  }

  /**
   * Restarts the handshake with the same leader. Its epoch is already accepted, so the history that
   * this server reports this time counts for synchronisation only.
   */
  restart(wantsSnapshot: boolean): void {
    this.#epoch = 0;
    this.#wantsSnapshot = wantsSnapshot;
  }

  /** Sends FOLLOWERINFO or OBSERVERINFO, which says who this server is. */
  introduce(link: LinkId, isObserver: boolean): void {
    const { sid, configs, acceptedEpoch, currentEpoch, history } = this.#context;
    const { outbox, volume, frameLimits, incarnation } = this.#context;
    const { isIdSettled, ensembleId, fenced } = volume.record;
    const writer = new JuteWriter(32);
    writeLearnerInfo(writer, {
      sid: volume.isComplete ? sid : incompleteSid(sid),
      protocolVersion: ZAB_PROTOCOL_VERSION,
      configVersion: configs.active.version,
      ensembleId: isIdSettled ? (ensembleId ?? undefined) : undefined,
      knowsHandOver: true,
      hasSessionKeys: this.#context.sessionKey.newSecret !== undefined,
      retainsClients: this.#context.retainsClients,
      history: volume.isComplete ? { currentEpoch, lastZxid: history.last } : undefined,
      frameBytesMax: frameLimits.own === Infinity ? undefined : frameLimits.own,
      hasKeeperOps: this.#context.features.own.hasKeeperOps === true,
      incarnation,
      fenced,
      comparesTrees: this.#context.comparesTrees,
      memoryLimits: this.#context.memoryLimits.advertised(configs.voters),
      ...reportedStanding(this.#context),
    });
    const type = isObserver ? PacketType.observerInfo : PacketType.followerInfo;
    const known = Math.max(acceptedEpoch, this.#context.shownEpoch);
    outbox.send(link, type, makeZxid(known, 0), writer.takeCopy());
  }

  /**
   * Handles LEADERINFO and begins to accept the epoch. Returns the reason if the leader cannot be
   * followed.
   *
   * @throws WireError
   */
  receiveLeaderInfo(packet: QuorumPacket): string | undefined {
    const { acceptedEpoch } = this.#context;
    const info = decodeLeaderInfo(packet.data);
    this.#context.shownEpoch = 0;
    this.leader = capabilitiesOf(info);
    this.#ensembleId = info.ensembleId;
    this.movesLoggedSince = info.movesLoggedSince;
    const { standing } = info;
    this.#historyId = info.historyId;
    this.#standing = standing;
    this.#context.frameLimits.follow(info);
    this.#context.features.follow(info);
    const conflict = identityConflict(this.#context, this.#ensembleId);
    if (conflict !== undefined) {
      this.#context.rejection = { code: "wrong-ensemble", reason: conflict, leader: this.#leader };
      return `Cannot follow leader ${this.#leader}. ${conflict}`;
    }
    const own = standingOf(this.#context);
    if (standing !== undefined && !mayFollow(own, standing)) {
      return `Leader ${this.#leader} has a diverged history`;
    }
    addFences(this.#context, info.fenced);
    if (isFenced(this.#context, this.#context.incarnation)) return "This server is fenced";
    this.#context.memoryLimits.follow(this.#leader, info);
    // Only the synchronisation shows whether this leader has what the last one lacked.
    if (this.#context.rejection?.code !== "lost-writes") this.#context.rejection = undefined;
    this.#epoch = zxidEpoch(packet.zxid);
    if (!this.#isPlausible(this.#epoch)) {
      return `The leader's epoch ${this.#epoch} is far above the accepted ${acceptedEpoch}`;
    }
    return this.#acceptEpoch(own, standing);
  }

  #acceptEpoch(own: Standing, standing: Standing | undefined): string | undefined {
    const { acceptedEpoch, currentEpoch, volume } = this.#context;
    this.#isAbsorbed = standing !== undefined && absorbs(standing, own);
    if (this.#epoch < acceptedEpoch) {
      if (currentEpoch > this.#epoch) this.#refuse(laterHistory(currentEpoch, this.#epoch));
      return `The leader's epoch ${this.#epoch} is below the accepted ${acceptedEpoch}`;
    }
    if (standing && volume.isComplete && losesWrites(own, standing))
      return this.#refuseLoss(`Its history diverged after ${formatHex(forkPoint(standing, own))}`);
    volume.epochs = epochsUpTo(own.ancestry, own.lastZxid);
    const body = Buffer.alloc(4);
    // In a new epoch the leader relies on the reported history, so it must be the true one.
    if (this.#epoch > acceptedEpoch) this.#wantsSnapshot = false;
    // After the fork, equal zxids stand for different transactions.
    this.#wantsSnapshot ||= this.#isAbsorbed || this.#context.volume.needsSnapshot;
    // In a new branch, a leader that starts from a later point in the old history is not behind.
    const reported = this.#isAbsorbed || (standing && isLater(standing, own)) ? 0 : currentEpoch;
    // -1, because a server that accepted the epoch before must not be counted for it a second time.
    body.writeInt32BE(this.#epoch === acceptedEpoch ? -1 : reported, 0);
    this.#ackEpochBody = body;
    forgetOtherName(this.#context, this.#historyId);
    acceptEpoch(this.#context, this.#epoch);
    return undefined;
  }

  /** Records whose data is about to arrive. */
  beginAdoption({ type, zxid: lastZxid }: QuorumPacket): void {
    const { history, volume } = this.#context;
    const standing = this.#standing;
    // With an equal zxid, the disk could not tell whether it has the snapshot.
    if (standing === undefined || lastZxid === history.last) return;
    if (!this.#isAbsorbed && standing.historyId === volume.record.historyId) return;
    if (type === PacketType.snap) volume.beginAdoption({ ...standing, lastZxid });
    else if (history.last <= 0n) adoptHistory(this.#context, standing);
  }

  /** Adopts the leader's name and ancestry, once this server has its history. */
  adoptHistory(): void {
    const { volume, history } = this.#context;
    const { ancestry, lastZxid, branch } = this.#standing ?? {};
    volume.epochs = ancestry?.epochs ?? volume.epochs;
    // A snapshot does not show its last client write.
    if (lastZxid === history.last) volume.writeZxid = ancestry?.writeZxid ?? lastZxid;
    else if (this.#isAbsorbed) volume.writeZxid = history.last;
    adoptHistory(this.#context, { historyId: this.#historyId, branch });
    if (this.#isAbsorbed) volume.absorb();
  }

  /** Whether nothing shows that the leader's snapshot at `lastZxid` has this server's commits. */
  isUnproven(lastZxid: bigint): boolean {
    const own = standingOf(this.#context);
    if (this.#isAbsorbed && this.#standing !== undefined) {
      const fork = forkPoint(own, this.#standing);
      const isProven = isTagged(own, fork) && isTagged(this.#standing, fork);
      return this.#context.volume.writeZxid > 0n && !isProven;
    }
    if (own.lastZxid <= 0n || newOrigin(own) !== undefined) return false;
    // Restored files that never served are no loss.
    const isRestored = zxidEpoch(own.lastZxid) === own.branch?.origin?.epoch && !own.committedZxid;
    const isSameName = own.historyId !== undefined && own.historyId === this.#historyId;
    if (isSameName && isRestored) return false;
    return !descendsFrom({ currentEpoch: this.#epoch, ...this.#standing, lastZxid }, own);
  }

  /** Returns the reason if the leader's DIFF, TRUNC or SNAP must be refused. */
  refuseSync({ type, zxid }: QuorumPacket): string | undefined {
    if (this.#wantsSnapshot && type !== PacketType.snap) {
      return "A snapshot is required, but the leader did not send one";
    }
    const tooLate = type === PacketType.snap ? this.refuseLaterEpoch(zxid) : undefined;
    if (tooLate !== undefined) return tooLate;
    if (type === PacketType.diff || this.#isAbsorbed) return undefined;
    const { history, volume } = this.#context;
    const { committedZxid, lostZxid } = volume;
    // What an incomplete disk has left of an earlier epoch may never have been committed.
    const isLostToo =
      type === PacketType.snap || zxidEpoch(history.last) === zxidEpoch(lostZxid ?? -1n);
    return this.#refuseTruncation(zxid, committedZxid ?? (isLostToo ? lostZxid : undefined));
  }

  /** Returns the reason if `zxid` is beyond the leader's epoch. No start accepts such a log. */
  refuseLaterEpoch(zxid: bigint): string | undefined {
    if (zxidEpoch(zxid) <= this.#epoch) return undefined;
    return `The leader of epoch ${this.#epoch} sent ${formatHex(zxid)}, which is of a later epoch`;
  }

  /**
   * Returns the reason if the leader's history goes from `zxid` to `next`, without a committed
   * transaction that this disk has lost. Most disks may have lost it, and only this one may know.
   */
  refuseGap(zxid: bigint, next: bigint): string | undefined {
    const { lostZxid } = this.#context.volume;
    if (lostZxid === undefined || zxidEpoch(next) <= zxidEpoch(lostZxid)) return undefined;
    return this.#refuseTruncation(zxid, lostZxid);
  }

  /**
   * Checks the zxid at which the leader wants to truncate or replace the history. Returns the
   * reason if that would lose a committed transaction. This needs nothing from the leader.
   */
  #refuseTruncation(zxid: bigint, committedZxid: bigint | undefined): string | undefined {
    if (committedZxid === undefined || zxid >= committedZxid) return undefined;
    const range = `after ${formatHex(zxid)} up to ${formatHex(committedZxid)}`;
    return this.#refuseLoss(`It lacks the transactions ${range}, which were committed`);
  }

  #refuseLoss(loss: string): string {
    const { nowMs, timing } = this.#context;
    const reason = `${loss}. Run 'ensemble status' for options`;
    const untilMs = nowMs + timing.initLimitTicks * timing.tickMs;
    this.#context.refused = { leader: this.#leader, untilMs };
    this.#refuse({ code: "lost-writes", reason });
    return `Cannot follow leader ${this.#leader}. ${reason}`;
  }

  /** Rejects the leader, unless an administrator accepted the loss of this server's history. */
  #refuse(rejection: Rejection): void {
    if (this.#context.volume.record.givesWay === true) yieldHistory(this.#context);
    else if (this.#isAbsorbed) yieldHistory(this.#context, "The leader has all its writes");
    else this.#context.rejection = { ...rejection, leader: this.#leader };
  }

  /** Acknowledges the leader's epoch, and reports where this server's history ends. */
  acknowledge(link: LinkId): void {
    const { outbox, history } = this.#context;
    // A learner that reports the start of a future epoch can only be sent a snapshot.
    const zxid = this.#wantsSnapshot ? makeZxid(this.#epoch + 1, 0) : history.last;
    outbox.send(link, PacketType.ackEpoch, zxid, this.#ackEpochBody ?? null);
  }

  /**
   * Whether to believe the leader's epoch. A server that knows no epoch yet has to believe any that
   * the format allows.
   */
  #isPlausible(epoch: number): boolean {
    const { acceptedEpoch, volume, epochFloor } = this.#context;
    const isNew = acceptedEpoch === 0 || !volume.isComplete;
    const known = Math.max(acceptedEpoch, epochFloor());
    return epoch <= (isNew ? EPOCH_MAX : Math.min(known + EPOCH_JUMP_MAX, EPOCH_MAX));
  }
}
