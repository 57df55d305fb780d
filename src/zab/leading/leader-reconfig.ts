/**
 * A leader's decisions about configurations: whether it may propose another one, which version the
 * first one gets, and who leads under the next (ZooKeeper 3.9 `Leader.isQuorumSynced`,
 * `getDesignatedLeader`).
 */
import { PacketType } from "../../wire/index.ts";
import { membershipOf, quorumAddresses, type Membership } from "../membership.ts";
import type { PeerContext } from "../peer-context.ts";
import { Voters } from "../quorum.ts";
import { designatedLeader, informOfActivation } from "./inform-observers.ts";
import type { LeaderParts } from "./leader-parts.ts";
import type { Proposal } from "./proposals.ts";

/** Why a reconfiguration is impossible at present. */
export type ReconfigProblem =
  /** Configurations cannot change on this server. */
  | "disabled"
  /** Another reconfiguration is not committed yet. */
  | "in-progress"
  /** The next configuration has no voters, or too many. */
  | "bad-size"
  /** No quorum of the next voters is connected and synchronised. */
  | "no-quorum";

export function findReconfigProblem(
  { context, learners }: LeaderParts,
  next: Membership,
): ReconfigProblem | undefined {
  const { configs } = context;
  if (!configs.isChangeable) return "disabled";
  if (configs.lastSeen !== undefined) return "in-progress";
  if (next.voters.length === 0 || !configs.canSee(next)) return "bad-size";
  const voters = new Voters([next]);
  return voters.isQuorum(learners.liveVoters(voters), "liveness") ? undefined : "no-quorum";
}

/**
 * Gives a hand-written configuration a version: the first epoch in which it is in force. It then
 * overrides other hand-written configurations (ZooKeeper 3.5 and later).
 *
 * @param version zxid that stands for the start of the epoch.
 */
export function nameConfiguration({ configs }: PeerContext, version: bigint): void {
  const { config, version: given } = configs.newest;
  if (given !== 0n || config === undefined) return;
  configs.see(membershipOf({ ...config, version }));
}

/** Whether this leader keeps leading under `next`: as a voter with weight, at the same address. */
export function remainsLeader({ configs, sid }: PeerContext, next: Membership): boolean {
  if (!new Voters([next]).mayLead(sid)) return false;
  const before = quorumAddresses(configs.active, sid);
  return before === undefined || before === quorumAddresses(next, sid);
}

/** Whether the commit of the proposed configuration, if any, is sure to name another leader. */
export function isBeingReplaced(context: PeerContext): boolean {
  const next = context.configs.lastSeen;
  if (next === undefined || remainsLeader(context, next)) return false;
  const voters = new Voters([next]);
  return !voters.isQuorum(voters.bit(context.sid), "liveness");
}

/**
 * Returns who leads once a reconfiguration is in force: this server if it can, else the voter of
 * `next` that has acknowledged the most, so that the least is lost.
 */
function designateLeader(
  { context, proposals }: LeaderParts,
  committed: Proposal,
  next: Membership,
): bigint {
  const { sid } = context;
  if (remainsLeader(context, next)) return sid;
  const able = new Voters([next]);
  const [furthest] = next.voters
    .filter((other) => other !== sid && able.mayLead(other))
    .filter((other) => proposals.ackMarkOf(other) >= committed.run.last)
    .sort((one, other) => Number(proposals.ackMarkOf(other) - proposals.ackMarkOf(one)));
  return furthest ?? sid;
}

/**
 * Puts a committed reconfiguration in force here and on the learners. Returns the server that they
 * must follow.
 */
export function activateEverywhere(
  parts: LeaderParts,
  committed: Proposal,
  next: Membership,
): bigint {
  const { outbox, configs } = parts.context;
  const { followers, observers } = parts.learners;
  const designated = designateLeader(parts, committed, next);
  configs.activate(next);
  parts.proposals.transfer();
  const body = designatedLeader(designated);
  outbox.broadcast(followers, PacketType.commitAndActivate, committed.run.last, body);
  informOfActivation(outbox, observers, committed.run, designated);
  return designated;
}
