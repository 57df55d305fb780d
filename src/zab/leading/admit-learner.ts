/**
 * Decides which servers may learn from a leader or observer master: members of the same ensemble
 * that are not connected already, and the joiners that the driver allows. All others are reported
 * and get nothing. One that a reconfiguration could add keeps its link, which shows that it runs.
 */
import {
  mayFollow,
  JuteReader,
  PacketType,
  WireError,
  capabilitiesOf,
  encodeLeaderInfo,
  formatHex,
  readLearnerInfo,
} from "../../wire/index.ts";
import type { LearnerInfo, QuorumPacket } from "../../wire/index.ts";
import { standingOf, reportedStanding } from "../branches/naming.ts";
import { identityConflict } from "../ensemble-identity.ts";
import { addFences, isFenced } from "../fences.ts";
import type { PeerContext } from "../peer-context.ts";
import type { LearnerAnomaly, LinkId } from "../ready.ts";
import type { LearnerParts } from "./leader-parts.ts";
import type { Learner } from "./learner-table.ts";

type Parts = Pick<LearnerParts, "context" | "learners">;

/**
 * Returns the id under which a server with an incomplete disk joins. The id is negative, like those
 * that ZooKeeper leaders give to observers without one, so that no leader counts it for a quorum.
 * Applied twice, the function returns the own id: `incompleteSid(incompleteSid(sid)) === sid`.
 */
export function incompleteSid(sid: bigint): bigint {
  return ~sid;
}

/** Returns the id of the server that joins as `sid`, whatever the state of its disk. */
export function ownSid(sid: bigint): bigint {
  return sid < 0n ? incompleteSid(sid) : sid;
}

/** Handles FOLLOWERINFO or OBSERVERINFO; returns false unless the learner was admitted. */
export function admitLearner(learner: Learner, packet: QuorumPacket, parts: Parts): boolean {
  const { context, learners } = parts;
  const info = readInfo(learner, packet, parts);
  if (info === undefined) return false;
  const isFollower = packet.type === PacketType.followerInfo;
  const isIncomplete = !isFollower && context.configs.isMember(incompleteSid(info.sid));
  const sid = isIncomplete ? incompleteSid(info.sid) : info.sid;
  const stated = isFollower ? sid : ownSid(sid);
  const mayLearn = context.mayLearn(learner, stated);
  const oddity = anomalyOf(sid, info, mayLearn, parts);
  if (oddity !== "foreign" && mayLearn && context.configs.isMember(sid))
    addFences(context, info.fenced);
  const isArchiver = info.wantsLog === true;
  if (oddity === "joiner") report(context, learner.link, sid, isArchiver ? "archiver" : oddity);
  else if (oddity === "waiting") {
    learner.waitsAs = stated;
    report(context, learner.link, stated, oddity);
    return false;
  } else if (oddity !== undefined) {
    learner.sid = sid;
    if (isArchiver) explainRefusal(learner, oddity, context);
    if (oddity === "foreign" || oddity === "fenced") showReason(learner, oddity, context);
    else refuseLearner(learner, oddity, parts);
    return false;
  }
  for (const other of learners.all()) {
    // The same server has connected again, so its earlier connection is dead.
    const isSame = other.stage !== "connected" && other.sid === sid;
    if (isSame) learners.drop(other, "Replaced by a newer connection", "replaced");
  }
  learner.stage = "identified";
  learner.sid = sid;
  learner.incarnation = info.incarnation;
  learner.isFollower = isFollower;
  learner.isIncomplete = isIncomplete;
  learner.supports = capabilitiesOf(info);
  learner.history = info.history;
  learner.standing = info.standing;
  learner.isArchiver = isArchiver;
  learner.wantsLog = isArchiver || info.retainsClients === true;
  context.frameLimits.admit(sid, info);
  context.features.admit(info);
  context.memoryLimits.admit(sid, info, context.voters);
  return true;
}

/** Reports a rejected learner, and closes its link. */
export function refuseLearner(
  learner: Learner,
  oddity: LearnerAnomaly,
  { context, learners }: Parts,
): void {
  report(context, learner.link, learner.sid, oddity);
  learners.close(learner);
}

/** Decodes what the learner reports; drops the learner and returns undefined if it is unusable. */
function readInfo(
  learner: Learner,
  { data }: QuorumPacket,
  { context, learners }: Parts,
): LearnerInfo | undefined {
  if (learner.stage !== "connected" || learner.waitsAs !== undefined || data === null) {
    learners.drop(learner, "Unexpected learner information");
    return undefined;
  }
  try {
    const info = readLearnerInfo(new JuteReader(data));
    if (info.configVersion <= context.configs.newest.version) return info;
    const version = formatHex(info.configVersion);
    learners.drop(learner, `Its configuration ${version} is newer than ours`);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    learners.drop(learner, error.message);
  }
  return undefined;
}

/**
 * Sends a foreign or fenced learner this ensemble's identity, branch and fences. The learner sees
 * the reason and closes the link itself.
 */
function showReason({ link, sid }: Learner, oddity: LearnerAnomaly, context: PeerContext): void {
  report(context, link, sid, oddity);
  const { outbox, volume } = context;
  const body = encodeLeaderInfo({
    ensembleId: volume.record.ensembleId ?? undefined,
    fenced: volume.record.fenced,
    ...reportedStanding(context),
  });
  outbox.send(link, PacketType.leaderInfo, 0n, body);
}

/** Tells an archiver why it is refused, because its user may not have this server's log. */
function explainRefusal(
  { link, sid }: Learner,
  oddity: LearnerAnomaly,
  { outbox }: PeerContext,
): void {
  const send = (reason: string): void => {
    outbox.send(link, PacketType.refusal, 0n, Buffer.from(reason, "utf8"));
  };
  if (oddity === "duplicate") send(`the id ${sid} is in use: omit --id or choose another`);
  else if (oddity === "stranger") send("it serves only members and authenticated guests");
}

function report({ outbox }: PeerContext, link: LinkId, sid: bigint, oddity: LearnerAnomaly): void {
  outbox.pending.events.push({ kind: "odd-learner", oddity, sid, link });
}

function anomalyOf(
  sid: bigint,
  { ensembleId, incarnation, standing, wantsLog }: LearnerInfo,
  mayLearn: boolean,
  { context, learners }: Parts,
): LearnerAnomaly | undefined {
  const { configs, timing, nowMs } = context;
  if (identityConflict(context, ensembleId) !== undefined) return "foreign";
  if (standing !== undefined && !mayFollow(standing, standingOf(context))) return "foreign";
  if (isFenced(context, incarnation)) return "fenced";
  for (const other of learners.all()) {
    // A learner in service answers at least two PINGs per tick, so it is gone if it is silent.
    const isHealthy = other.stage === "synced" && nowMs - other.heardAtMs <= timing.tickMs;
    if (other.sid === sid && isHealthy) return "duplicate";
  }
  if (sid === context.sid) return "duplicate";
  if (mayLearn) return configs.isMember(sid) ? undefined : "joiner";
  return configs.isChangeable && wantsLog !== true ? "waiting" : "stranger";
}
