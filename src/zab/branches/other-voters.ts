/**
 * What a server has heard of the other voters' histories since its last role. It decides whose
 * votes count, who may be elected, and whether this server gives way to another branch.
 */
import {
  formatHex,
  isBlank,
  isLatecomer,
  isLater,
  isReplaced,
  isSelfContained,
  losesWrites,
  mayFollow,
  mayVoteTogether,
  newOrigin,
  outranks,
  PeerState,
  type Notification,
  type Standing,
} from "../../wire/index.ts";
import { FailedWinners } from "../election/failed-winners.ts";
import type { Rule } from "../election/restraints.ts";
import { isAhead, type Candidate } from "../election/vote.ts";
import { hasVote, type PeerContext } from "../peer-context.ts";
import { yieldHistory, joinLate, standingOf } from "./naming.ts";

/** How long after startup a recovered sole voter may take to answer. */
const SURVIVOR_WAIT_MS = 3000;

/** A running voter repeats its vote, or answers this server's, twice in so many shortest pauses. */
const SILENT_PAUSES_MAX = 10;

interface Heard {
  readonly atMs: number;
  readonly standing: Standing;
  readonly state: PeerState;
  /** The server that it votes for, or follows. */
  readonly leader: bigint;
  readonly isIncomplete: boolean;
  /** The texts of its configuration in force, and of a proposed one. */
  readonly configTexts: readonly (string | null)[];
  /** A retired machine may have sent it. The entry can still veto, but not support. */
  readonly isDoubtful?: true;
}

export class OtherVoters {
  readonly failedWinners = new FailedWinners();
  readonly #context: PeerContext;
  readonly #heard = new Map<bigint, Heard>();
  #startedAtMs: number | undefined;
  /** Since when all voters' votes have allowed this server to regain its own. */
  #allowedSinceMs: number | undefined;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Begins again after a role. */
  clear(): void {
    this.#heard.clear();
    this.#allowedSinceMs = undefined;
  }

  doubt(sid: bigint): void {
    const heard = this.#heard.get(sid);
    if (heard !== undefined) this.#heard.set(sid, { ...heard, isDoubtful: true });
  }

  /** Notes the sender of a vote, and returns whether its vote counts. */
  hear(from: bigint, vote: Notification): boolean {
    const { standing: told, state, leader, zxid } = vote;
    const { configs, sid, nowMs } = this.#context;
    const { unprovenText, version } = configs.active;
    // A retired machine has served, but lacks the reconfiguration that gave its id to another one.
    const mayBeRetired = told === undefined || (told.currentEpoch > 0 && told.lastZxid < version);
    const isVoting = state === PeerState.looking || leader === sid;
    if (unprovenText !== undefined && mayBeRetired && isVoting) return false;
    const standing = standingIn(vote);
    const configTexts = [vote.config, vote.proposedConfig ?? vote.config];
    const heard = { standing, state, leader, isIncomplete: zxid === -1n, configTexts, atMs: nowMs };
    if (configs.isMember(from)) this.#heard.set(from, heard);
    if (state === PeerState.leading && vote.isJoining === true && configs.isMember(from))
      this.failedWinners.noteWin(from, vote.electionEpoch);
    // The member votes again when it has learnt its address. A retired machine is displaced then.
    const isBehind = state === PeerState.looking && (told?.lastZxid ?? -1n) < version;
    if (isBehind && configs.hasMoved(from, vote.config)) this.doubt(from);
    return this.#isCompatible(heard);
  }

  /** Whether the history of a vote's sender fits this server's. Notes nothing. */
  isOfOwnBranch(vote: Notification): boolean {
    return this.#isCompatible({ standing: standingIn(vote), state: vote.state });
  }

  /** A server that leads on another branch. */
  get otherLeader(): { readonly sid: bigint; readonly standing: Standing } | undefined {
    for (const [sid, heard] of this.#heard) {
      if (heard.state === PeerState.leading && !this.#isCompatible(heard)) return { sid, ...heard };
    }
    return undefined;
  }

  /** Whether another voter has more data, whatever the epochs and zxids say. */
  get isOutranked(): boolean {
    const own = standingOf(this.#context);
    return [...this.#heard].some(
      ([sid, { standing, leader }]) =>
        isLater(standing, own) || (leader === sid && outranks(standing, own)),
    );
  }

  /**
   * The rule that keeps this server from standing. If no quorum has seen its history, it waits for
   * a quorum of compatible voters, because ZooKeeper servers would vote for any higher epoch.
   */
  get ruleAgainstStanding(): Rule | undefined {
    const { volume, sid } = this.#context;
    if (this.#awaitsSurvivor()) return "recovered-survivor";
    const own = standingOf(this.#context);
    const rule = this.#ruleAgainst(sid, own);
    if (rule !== undefined) return rule;
    const isNew = newOrigin(volume.record) !== undefined;
    if (isNew && this.isOutranked) return "outranked";
    if (!isNew && volume.record.branch?.isAlone !== true) return undefined;
    const supports = (heard: Heard): boolean =>
      heard.standing.lastZxid >= 0n && this.#isCompatible(heard);
    return this.#isQuorum(supports, true) ? undefined : "new-branch";
  }

  /** The other voters that have not been heard since the last role. */
  get absent(): bigint[] {
    const { voters, sid } = this.#context;
    return voters.sids.filter((one) => one !== sid && this.#present(one) === undefined);
  }

  /**
   * Whether this server's disk is empty, and nothing that it has heard suggests a lost commit: the
   * others have no data, or need no quorum to vouch for theirs.
   */
  get seesNoLoss(): boolean {
    const { beginsByItself, volume, history, voters, sid } = this.#context;
    if (!beginsByItself || volume.state !== "empty" || history.last !== 0n) return false;
    const holders = this.#holders();
    const isSeed = (heard: Heard): boolean =>
      !heard.isIncomplete &&
      (isSelfContained(heard.standing) || this.#isInEveryQuorum(heard)) &&
      holders.every((other) => mayVoteTogether(heard.standing, other.standing));
    const areLooking = [...this.#heard.values()].every(({ state }) => state === PeerState.looking);
    return voters.has(sid) && areLooking && holders.every(isSeed);
  }

  /** Whether a vote for another server counts. An empty disk may pass on one from any branch. */
  mayElect(sid: bigint): boolean {
    const { refused, nowMs } = this.#context;
    if (refused?.leader === sid && nowMs < refused.untilMs) return false;
    const heard = this.#heard.get(sid);
    if (heard === undefined) return !this.givesWay(sid);
    const own = standingOf(this.#context);
    if (this.#ruleAgainst(sid, heard.standing) !== undefined) return false;
    if (losesWrites(own, heard.standing)) return false;
    return this.#isCompatible(heard) && !outranks(own, heard.standing);
  }

  /**
   * A failed winner gives way only if the other voters can do without it: a quorum of them still
   * speaks, and one of them has all its commits. They get a moment to speak.
   */
  givesWay(sid: bigint): boolean {
    if (!this.failedWinners.has(sid)) return false;
    const context = this.#context;
    const sinceMs = context.nowMs - SILENT_PAUSES_MAX * context.timing.rebroadcastMinMs;
    const isAble = (heard: Heard): boolean =>
      heard.atMs >= sinceMs &&
      heard !== this.#heard.get(sid) &&
      !heard.isIncomplete &&
      this.#isCompatible(heard);
    const withOwn = sid !== context.sid && hasVote(context);
    if (!this.#isQuorum(isAble, withOwn))
      return this.failedWinners.electionMs < 2 * context.timing.rebroadcastMinMs;
    const others = [...this.#heard.values()].filter(isAble).map(({ standing }) => standing);
    if (withOwn) others.push(standingOf(context));
    const winner = sid === context.sid ? standingOf(context) : this.#heard.get(sid)?.standing;
    if (winner === undefined) return true;
    // The winner knows only a lower bound, and an empty disk may have held any of its transactions.
    const isAnyEmpty = others.some(({ lastZxid }) => lastZxid === 0n);
    const neededZxid = isAnyEmpty ? winner.lastZxid : (winner.committedZxid ?? 0n);
    return others.some((one) => one.lastZxid >= neededZxid && !outranks(winner, one));
  }

  /** Whether to ignore a vote for a winner that does not serve yet. */
  shuns(winner: Candidate, own: Candidate): boolean {
    // Servers that fail to join one winner would keep sending each other back to it.
    const hasFailed = this.givesWay(winner.leader);
    // With its longer log, this server would end the attempt that it gives way to.
    const isInTheWay = isAhead(own, winner) && this.givesWay(own.leader);
    // An exclusion must outlast the attempt, or the next election would repeat an earlier one.
    if (hasFailed) this.failedWinners.add(winner.leader);
    else if (isInTheWay) this.failedWinners.add(own.leader);
    return hasFailed || isInTheWay;
  }

  /** Yields to another branch if that is authorised, or regains its vote. True if it did. */
  yieldIfAuthorised(): boolean {
    const context = this.#context;
    if (this.#regainVote()) return true;
    const isAccepted = context.volume.record.givesWay === true;
    // A restore that has not served has nothing to lose, and could otherwise form a quorum.
    if (isAccepted && newOrigin(context.volume.record) !== undefined) {
      yieldHistory(context);
      return true;
    }
    const { sid, standing: leader } = this.otherLeader ?? {};
    if (leader === undefined) return false;
    const own = standingOf(context);
    // ZooKeeper followers name only their leader.
    const serves = ({ standing, state, leader: followed }: Heard): boolean =>
      standing.historyId === undefined
        ? state === PeerState.following && followed === sid
        : standing.historyId === leader.historyId && state !== PeerState.observing;
    const isServed = leader.branch?.isSettled === true && this.#isQuorum(serves, false);
    if (isServed && isLatecomer(own, leader)) joinLate(context, leader);
    else if (isServed && isReplaced(own, leader)) {
      yieldHistory(
        context,
        `A quorum replaced it through a ${leader.branch.origin?.cause ?? "branch"}`,
      );
    } else if (isAccepted) yieldHistory(context);
    else return false;
    return true;
  }

  /** The rules that hold for this server and for other candidates alike. */
  #ruleAgainst(sid: bigint, candidate: Standing): Rule | undefined {
    const { isComplete, lostZxid = -1n } = this.#context.volume;
    const heard = [...this.#heard.values()];
    if (heard.some((one) => this.#isSurvivor(one))) return "recovered-survivor";
    const hasData = (one: Heard): boolean => one.isIncomplete && one.standing.lastZxid > 0n;
    if (isComplete && candidate.lastZxid < lostZxid) return "lacks-data";
    if (candidate.lastZxid === 0n && heard.some(hasData)) return "lacks-data";
    return this.givesWay(sid) ? "failed-winner" : undefined;
  }

  /** Whether a voter that has not answered yet may still lead alone after its recovery. */
  #awaitsSurvivor(): boolean {
    const { volume, configs, nowMs } = this.#context;
    this.#startedAtMs ??= nowMs;
    if (configs.isChangeable || volume.record.branch?.origin?.cause !== "recovery") return false;
    return this.absent.length > 0 && nowMs - this.#startedAtMs < SURVIVOR_WAIT_MS;
  }

  /** Whether a recovered server leads this history alone, while this server counts as a voter. */
  #isSurvivor({ standing: { historyId, branch }, state }: Heard): boolean {
    const { volume, configs, sid } = this.#context;
    if (configs.isChangeable || configs.isObserver(sid)) return false;
    const isRecovered = branch?.isAlone === true && branch.origin?.cause === "recovery";
    return isRecovered && state === PeerState.leading && historyId === volume.record.historyId;
  }

  /**
   * An empty or short disk votes if all voters are here, so that no absent one has more, and the
   * complete ones cannot restore it.
   */
  #regainVote(): boolean {
    const { volume, nowMs, timing } = this.#context;
    const isShort = volume.state === "short";
    const isAllowed = isShort ? this.#mayVoteShort() : this.#mayVoteEmpty();
    this.#allowedSinceMs = isAllowed ? (this.#allowedSinceMs ?? nowMs) : undefined;
    // ZooKeeper begins a connection with its last vote, which may be from its first election. So
    // each voter gets the time to answer this server's vote.
    if (nowMs - (this.#allowedSinceMs ?? Infinity) < timing.rebroadcastMinMs) return false;
    if (isShort) this.#voteShort();
    else this.#voteEmpty();
    return true;
  }

  #mayVoteEmpty(): boolean {
    return this.seesNoLoss && this.absent.length === 0 && !this.#areOthersWhole();
  }

  #voteEmpty(): void {
    const { volume, logger } = this.#context;
    const heldZxid = longestEnd(this.#holders());
    volume.beginEnsemble(heldZxid > 0n ? heldZxid : undefined);
    logger.info("All voters are present, and no commit is missing: voting with an empty disk", {
      zxid: formatHex(heldZxid),
    });
  }

  /** The longest short log goes first. */
  #mayVoteShort(): boolean {
    const { volume, history, voters, sid } = this.#context;
    if (volume.lostZxid === undefined) return false;
    const isWaiting = (heard: Heard | undefined): boolean =>
      heard?.state === PeerState.looking &&
      this.#isCompatible(heard) &&
      !(heard.isIncomplete && heard.standing.lastZxid > history.last);
    const areAllHere = voters.sids.every((one) => one === sid || isWaiting(this.#present(one)));
    return areAllHere && !(this.#isLostCommitHeld() && this.#areOthersWhole());
  }

  #voteShort(): void {
    const { volume, logger } = this.#context;
    if (this.#isLostCommitHeld()) volume.voteForHolder();
    else {
      volume.acceptShortLog();
      const message = "Too few voters have a complete log: voting with the transactions on disk";
      logger.warn(message, { missing: volume.shortLog });
    }
  }

  /** Whether a voter has the commit that this server's log has lost. */
  #isLostCommitHeld(): boolean {
    const { lostZxid } = this.#context.volume;
    return lostZxid !== undefined && longestEnd(this.#ofVoters()) >= lostZxid;
  }

  #ofVoters(): Heard[] {
    return this.#context.voters.sids.flatMap((sid) => this.#heard.get(sid) ?? []);
  }

  /** Whether the complete disks of the others are a quorum. */
  #areOthersWhole(): boolean {
    return this.#isQuorum((heard) => !heard.isIncomplete, false);
  }

  /** Whether nothing can be committed without a server, as without either of two voters. */
  #isInEveryQuorum(heard: Heard): boolean {
    if (this.absent.length > 0 || this.#isQuorum((other) => other !== heard, true)) return false;
    // An empty disk knows the voters only from its file, which may omit the one that has more.
    return heard.configTexts.every((text) => this.#context.configs.hasSameVoters(text));
  }

  /** The voters that have or once had a history, and the observers that are ahead of them all. */
  #holders(): Heard[] {
    const holders = this.#ofVoters().filter(({ standing }) => !isBlank(standing));
    const end = longestEnd(holders);
    const ahead = [...this.#heard.values()].filter(({ standing }) => standing.lastZxid > end);
    return [...holders, ...ahead];
  }

  #present(sid: bigint): Heard | undefined {
    const heard = this.#heard.get(sid);
    return heard?.isDoubtful === true ? undefined : heard;
  }

  #isCompatible({ standing, state }: Pick<Heard, "standing" | "state">): boolean {
    const own = standingOf(this.#context);
    return state === PeerState.looking ? mayVoteTogether(own, standing) : mayFollow(own, standing);
  }

  #isQuorum(counts: (heard: Heard) => boolean, withOwn: boolean): boolean {
    const { sid, configs } = this.#context;
    let mask = withOwn ? configs.electors.bit(sid) : 0;
    for (const [voter, heard] of this.#heard)
      if (heard.isDoubtful !== true && counts(heard)) mask |= configs.electors.bit(voter);
    return configs.electors.isQuorum(mask, "election");
  }
}

/** If the sender reports no standing, only its candidate's history is known. */
function standingIn({ standing, zxid, peerEpoch }: Notification): Standing {
  return standing ?? { lastZxid: zxid, currentEpoch: Number(peerEpoch) };
}

/** Returns the highest zxid of these servers, and at least 0. */
function longestEnd(servers: readonly Heard[]): bigint {
  return servers.reduce((end, { standing: { lastZxid } }) => (lastZxid > end ? lastZxid : end), 0n);
}
