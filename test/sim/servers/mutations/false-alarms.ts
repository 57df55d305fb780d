/** Defects with which fast failover costs more than waiting for `syncLimit`, or is no faster. */
import { withIncident } from "../incidents.ts";
import type { Mutation } from "./mutation.ts";

const seenIn = "decision 0035";

function edit(file: string, find: string, replace: string): Mutation["edits"] {
  return [{ file: `src/${file}`, find, replace }];
}

export const falseAlarmMutations: readonly Mutation[] = [
  {
    name: "undecided-applied",
    defect: "a deposed leader applies its undecided proposals",
    seenIn,
    override: withIncident("the leader pauses under writes"),
    edits: edit(
      "server/replica/replica.ts",
      "if (endsRole) this.undecided.add(run);",
      "if (false);",
    ),
  },
  {
    name: "undecided-kept",
    defect: "truncated proposals reach the tree",
    seenIn,
    override: withIncident("the leader pauses under writes"),
    edits: edit("server/replica/replica.ts", "this.undecided.dropAfter(zxid);", "return true;"),
  },
  {
    name: "snapshot-for-first-proposal",
    defect: "a leader that committed nothing gets a snapshot",
    seenIn,
    override: withIncident("a leader pauses before its first commit"),
    edits: edit("zab/leading/sync-plan.ts", " || position === committed", ""),
  },
  {
    name: "rejoin-disconnects",
    defect: "a learner that rejoins its leader drops its clients",
    seenIn,
    override: withIncident("learners rejoin the same leader"),
    edits: edit(
      "server/requests/client-retention.ts",
      "return isResumable && this.#served.isResumable;",
      "return false;",
    ),
  },
  {
    name: "rejoin-resubmits-early",
    defect: "a learner resubmits requests that its leader is about to commit",
    seenIn,
    override: withIncident("learners rejoin the same leader"),
    edits: edit(
      "server/requests/client-retention.ts",
      "if (isSameEpoch) router",
      "if (false) router",
    ),
  },
  {
    name: "rejoin-loses-sessions",
    defect: "sessions stay with a learner's former link",
    seenIn,
    override: withIncident("learners rejoin the same leader"),
    edits: edit("server/sessions/leader-sessions.ts", "if (former !== undefined)", "if (false)"),
  },
  {
    name: "retention-too-short",
    defect: "a deposed leader drops its clients before syncLimit",
    seenIn,
    override: withIncident("the leader cannot send for 6 s"),
    edits: edit(
      "server/requests/client-retention.ts",
      "wasSilent ? silenceEndMs",
      "false ? silenceEndMs",
    ),
  },
  {
    name: "retention-too-long",
    defect: "retention counts from the end of the role",
    seenIn,
    override: withIncident("a follower with pending writes is partitioned"),
    edits: edit(
      "server/requests/client-retention.ts",
      "silenceEndMs = contactAtMs",
      "silenceEndMs = nowMs",
    ),
  },
  {
    name: "stall-ends-retention",
    defect: "a server's own stall uses up the retention",
    seenIn,
    override: withIncident("the leader pauses for longer than syncLimit"),
    edits: edit("server/requests/client-retention.ts", "this.#wokeAtMs = nowMs;", ";"),
  },
  {
    name: "pre-vote-without-disk",
    defect: "voters with full disks depose their leader",
    seenIn,
    override: withIncident("the leader pauses while all disks are full"),
    edits: edit("zab/following/failure-detector.ts", "this.#canElect = probeDisk();", ";"),
  },
  {
    name: "one-way-pre-vote",
    defect: "a voter counts on one that cannot hear it",
    seenIn,
    override: withIncident("the leader pauses while the followers' link is one-way"),
    edits: edit("zab/following/failure-detector.ts", "vote.isMutual === true", "true"),
  },
  {
    name: "pings-queue",
    defect: "heartbeats wait behind a backlog",
    seenIn,
    override: withIncident("a bulk writer saturates all links"),
    edits: edit("server/peers/quorum-links.ts", "isPing && output.hasBacklog", "false"),
  },
  {
    name: "stragglers-ignored",
    defect: "sessions expire while a learner without leases serves them",
    seenIn,
    override: withIncident("the leader loses power beside an observer without leases"),
    edits: edit("server/sessions/session-service.ts", " || awaitsLearners", ""),
  },
  {
    name: "stragglers-assumed",
    defect: "expiry waits for absent members that have leases",
    seenIn,
    override: withIncident("the leader and a client lose power"),
    edits: edit("zab/leading/leader.ts", "!leaseSupport.of(sid).hasLeases", "true"),
  },
  {
    name: "replies-without-contact",
    defect: "a partitioned server answers until its leases end",
    seenIn,
    override: withIncident("a partitioned follower loses power"),
    edits: edit("server/sessions/session-service.ts", "frames.hold(PauseReason.lease);", ";"),
  },
  {
    name: "dead-leader-as-master",
    defect: "observers dial the lost leader as their master",
    seenIn,
    override: withIncident("the leader loses power, and followers serve observers"),
    edits: edit("zab/following/master-rotation.ts", "this.#distrusted = sid;", ""),
  },
  {
    name: "silent-master-kept",
    defect: "an observer waits for a silent master until initLimit",
    seenIn,
    override: withIncident("the leader and a follower freeze, and followers serve observers"),
    edits: edit("zab/following/leader-dialler.ts", "nowMs + this.#masterTimeoutMs", "Infinity"),
  },
  {
    name: "frozen-winner-stays",
    defect: "followers wait for a silent winner until initLimit",
    seenIn,
    override: withIncident("the winner freezes before its epoch"),
    edits: edit("zab/following/follower.ts", " || answersProbes", ""),
  },
];
