/** Defects in failure detection and connection leases. */
import { withIncident } from "../incidents.ts";
import { cellNamed } from "../static-faults/cells.ts";
import { withStaticFault } from "../static-faults/stage-fault.ts";
import type { Mutation } from "./mutation.ts";

const search = "src/zab/election/role-search.ts";

export const detectionMutations: readonly Mutation[] = [
  {
    name: "deaf-leader-stays",
    defect: "a leader that can only send is taken for healthy",
    seenIn: "this server, up to 0.3.0",
    override: withIncident("the leader cannot receive"),
    edits: [
      {
        file: "src/zab/following/failure-detector.ts",
        find: "if (!this.#isLeaderIsolated) this.#silentMs = 0;",
        replace: "this.#silentMs = 0;",
      },
    ],
  },
  {
    name: "deaf-winner-stays",
    defect: "followers wait for an elected server that they cannot reach",
    seenIn: "this server, up to 0.3.0",
    override: withIncident("a server that cannot receive wins the election"),
    edits: [
      {
        file: "src/zab/following/follower.ts",
        find: 'getsHeartbeats || answersProbes || this.#phase === "dialing"',
        replace: "getsHeartbeats",
      },
    ],
  },
  {
    name: "no-pre-vote",
    defect: "a follower leaves a silent leader without asking a quorum",
    seenIn: "Raft's pre-vote",
    override: withIncident("the only follower left flaps"),
    edits: [
      {
        file: "src/zab/following/failure-detector.ts",
        find: 'return configs.electors.isQuorum(mask, "election");',
        replace: "return true;",
      },
    ],
  },
  {
    name: "own-stall-counts",
    defect: "a follower counts its own stall as the leader's silence",
    seenIn: "own rule: no needless elections",
    override: withIncident("all servers stall, and the leader wakes last"),
    edits: [
      {
        file: "src/zab/following/failure-detector.ts",
        find: "Math.min(nowMs - this.#tickedAtMs, HEARTBEAT_MS)",
        replace: "nowMs - this.#tickedAtMs",
      },
    ],
  },
  {
    name: "no-back-off",
    defect: "the election timeout stays the same after a false alarm",
    seenIn: "own rule: no needless elections",
    override: withIncident("each leader stalls for 1.5 s"),
    edits: [
      { file: "src/zab/election/election-timeout.ts", find: "2 * fromMs", replace: "fromMs" },
    ],
  },
  {
    name: "no-lease",
    defect: "a partitioned server keeps its clients until syncLimit",
    seenIn: "ZooKeeper 3.9",
    override: withIncident("an observer with busy readers is partitioned"),
    edits: [
      {
        file: "src/server/sessions/session-service.ts",
        find: "!isLocal && lease.hasExpired(nowMs, confirmedAtMs, timeoutMs)",
        replace: "false",
      },
    ],
  },
  {
    name: "lease-without-report",
    defect: "a PING renews leases although its answers are lost",
    seenIn: "own rule: only a confirmation renews a lease",
    override: withIncident("a follower cannot send"),
    edits: [
      {
        file: "src/zab/leading/heartbeats.ts",
        find: "answerTimes.length + pingsDue",
        replace: "1",
      },
    ],
  },
  {
    name: "lease-without-quorum",
    defect: "a deposed leader renews leases",
    seenIn: "own rule: only a confirmation renews a lease",
    override: withIncident("the leader and a follower of five are partitioned"),
    edits: [
      {
        file: "src/zab/leading/heartbeats.ts",
        find: 'if (electors.isQuorum(missing, "election")) return;',
        replace: "",
      },
    ],
  },
  {
    name: "lease-from-master",
    defect: "a partitioned follower renews its observers' leases",
    seenIn: "own rule: only a confirmation renews a lease",
    override: withIncident("an observer and its master are partitioned"),
    edits: [
      {
        file: "src/zab/leading/heartbeats.ts",
        find: "HEARTBEAT_MS : 0",
        replace: "HEARTBEAT_MS : 1e9",
      },
    ],
  },
  {
    name: "isolated-expiry",
    defect: "a leader that hears no quorum expires sessions",
    seenIn: "own rule: a session lives while its client does",
    override: withIncident("all followers stall for longer than a session"),
    edits: [
      { file: "src/server/sessions/session-clock.ts", find: " || lacksReports", replace: "" },
    ],
  },
  {
    name: "unjoined-winner-stands",
    defect: "a winner whose quorum port is closed is elected again",
    seenIn: "this server, up to 0.5.0",
    override: withStaticFault(cellNamed("quorum/inbound/refused/highest-id/3")),
    edits: [{ file: search, find: "isUnjoined || ", replace: "" }],
  },
  {
    name: "unaware-winner-stands",
    defect: "voters keep electing a server that never hears of it",
    seenIn: "this server, up to 0.5.0",
    override: withStaticFault(cellNamed("by-peer/0/refused/longest-log/5")),
    edits: [
      {
        file: search,
        find: "!hasServed && hasVote(this.#context)",
        replace: "!hasServed && leader === this.#context.sid",
      },
    ],
  },
  {
    name: "winners-take-turns",
    defect: "a failed winner is forgotten when the next one fails",
    seenIn: "this server, up to 0.5.0",
    override: withStaticFault(cellNamed("quorum/inbound/dropped/two-highest-ids/5")),
    edits: [
      { file: "src/zab/election/failed-winners.ts", find: "(hasServed || ", replace: "(true || " },
    ],
  },
  {
    name: "joiners-vouch",
    defect: "voters send each other back to a winner that neither can join",
    seenIn: "this server, up to 0.5.0",
    override: withStaticFault(cellNamed("quorum/inbound/refused/longest-log/5"), 0),
    edits: [
      {
        file: "src/zab/branches/other-voters.ts",
        find: "this.givesWay(winner.leader)",
        replace: "false",
      },
    ],
  },
  {
    name: "lag-unbounded",
    defect: "a learner serves old data for as long as its backlog lasts",
    seenIn: "this server, in 0.5.0",
    override: withIncident("a follower's link is too slow for a bulk write"),
    edits: [{ file: "src/zab/following/lag-watch.ts", find: "lagMs > ", replace: "lagMs > 9 * " }],
  },
  {
    name: "stale-reads-answered",
    defect: "a learner that lags too far answers reads until it disconnects",
    seenIn: "own rule: lag is bounded",
    override: withIncident("a follower's link is too slow for a bulk write"),
    edits: [
      {
        file: "src/server/sessions/session-service.ts",
        find: "if (isHeld)",
        replace: "if (isHeld && !isStale)",
      },
    ],
  },
];
