/** Alerts about the leader and the members. */
import { LIMITS } from "../../health/index.ts";
import type { Alert, Step } from "../alert.ts";
import { LEADERS, SPARE_VOTERS, VOTERS_IN_SYNC } from "../expressions.ts";
import { doctor, lostNode, searchAllLogs, startMember, status, whyStopped } from "./steps.ts";

const whoIsMissing: Step = { text: "See which members are missing, and why.", ...status };

const brokenLinks: Step = {
  text:
    "Members run but do not find each other: repair the network, the names or the certificates " +
    "between them. They need each other's quorum and election ports (often 2888 and 3888).",
};

const noLeader: Alert = {
  name: "EnsembleHasNoLeader",
  source: "member",
  severity: "critical",
  expression: `sum by ($group) (up{$scope}) unless on ($group) ${LEADERS}`,
  firesWithoutTargets: true,
  minutes: 1,
  condition: "no member reports that it leads",
  summary: "No member of $ensemble reports that it leads; members that answer: {{ $value }}",
  meaning:
    "No member reports that it leads. A leader needs a majority of the voters: two of three, or " +
    "three of five. If no member answers Prometheus, all are down or Prometheus is cut off.",
  impact:
    "Without a leader, clients can neither read nor write. Acknowledged data is safe, and no " +
    "session expires meanwhile.",
  diagnosis: [whoIsMissing, whyStopped],
  mitigation: [
    startMember,
    lostNode,
    brokenLinks,
    {
      text:
        "The status shows a leader: clients are served, and only Prometheus is cut off. Read the " +
        "error on its Targets page. On Kubernetes, check `spec.networkPolicy.monitoring` and " +
        "`spec.metrics.serviceMonitor`.",
    },
    {
      text:
        "Most disks are lost (`too-few-whole-disks`): bring them back if you can. Otherwise " +
        "rebuild the ensemble from one survivor, which may lose the last writes. These commands " +
        "change nothing; they show what survives. " +
        "On a machine, stop the server first. `ensemble docs operate/recovery` has the steps.",
      machine: ["ensemble recover zoo.cfg"],
      kubernetes: ["kubectl get ensemble $NAME -n $NS -o jsonpath='{.status.members}'"],
    },
  ],
  pages: ["operate/recovery.md", "operate/troubleshooting.md"],
};

const noSpareVoter: Alert = {
  name: "EnsembleNoSpareVoter",
  source: "member",
  severity: "critical",
  expression: `max by ($group) (${SPARE_VOTERS} == 0 and quorum_size{$scope} > 2)`,
  minutes: 5,
  condition: "one more failure stops an ensemble of three or more voters",
  summary: "One more failure stops $ensemble",
  meaning: "So many voters are down or behind that only a bare majority is left.",
  impact:
    "Clients are served, but the next failure or restart is an outage. Do not restart members " +
    "or drain their nodes now.",
  diagnosis: [whoIsMissing, whyStopped],
  mitigation: [startMember, lostNode, brokenLinks],
  pages: ["operate/troubleshooting.md", "operate/members.md"],
};

const memberDown: Alert = {
  name: "EnsembleMemberDown",
  source: "member",
  severity: "warning",
  expression: "up{$scope} == 0",
  minutes: 10,
  condition: "a member does not answer Prometheus",
  summary: "Member $member of $ensemble does not answer",
  meaning: "Prometheus cannot read this member's metrics. The member is down, or cut off.",
  impact:
    "Its clients have moved to other members. The ensemble tolerates one failure fewer than " +
    "usual.",
  diagnosis: [{ text: "See whether the member still serves.", ...status }, whyStopped],
  mitigation: [
    startMember,
    lostNode,
    {
      text:
        "The member serves: only its metrics port is out of reach. Read the error on " +
        "Prometheus's Targets page, and check `metricsProvider.httpHost` and the firewall.",
    },
    { text: "The member was removed on purpose: remove it from Prometheus's targets." },
  ],
  pages: ["operate/troubleshooting.md"],
};

const followersNotInSync: Alert = {
  name: "EnsembleFollowersNotInSync",
  source: "member",
  severity: "warning",
  expression: `${VOTERS_IN_SYNC} < quorum_size{$scope}`,
  minutes: 10,
  condition: "a voter is not in sync with the leader",
  summary: "Only {{ $value }} voters of $ensemble are in sync",
  meaning: "A voter is not following the leader: it is down, cut off, or cannot catch up.",
  impact: "Clients are served. The ensemble tolerates one failure fewer than usual.",
  diagnosis: [
    whoIsMissing,
    {
      text: "If the member runs, read in the leader's log why the leader drops it.",
      ...searchAllLogs("Dropping learner|Synchronising learner"),
    },
  ],
  mitigation: [
    startMember,
    brokenLinks,
    { text: "The member is synchronising: wait. A large tree takes minutes on a slow link." },
    {
      text:
        "The leader drops it again and again: its disk or its link is too slow for the writes. " +
        "Move it to a faster one, or raise `syncLimit` and `ensemble.learnerQueueMaxInKb`.",
    },
  ],
  pages: ["operate/troubleshooting.md", "reference/admin-api.md"],
};

const leaderFlaps: Alert = {
  name: "EnsembleLeaderFlaps",
  source: "member",
  severity: "warning",
  // A server adds to this count when it begins to lead. One that only searches does not.
  expression:
    "round(sum by ($group) (increase(leader_unavailable_time_count{$scope}" +
    `[${LIMITS.newLeaders.minutes}m]))) > $<newLeaders>`,
  minutes: 0,
  condition: "more than three new leaders in half an hour",
  summary: "$ensemble has had {{ $value }} new leaders in half an hour",
  meaning:
    "The leadership keeps moving. A rolling restart moves it once or twice, so several " +
    "rolling restarts in a row also raise this alert.",
  impact: "Each election disconnects all clients for a moment. Orderly hand-overs do not.",
  diagnosis: [
    { text: "Read why members gave up their leader.", ...searchAllLogs("Looking for a leader") },
    { text: "Check disks, memory and timeouts.", ...doctor },
  ],
  mitigation: [
    { text: "The reason is a stalled disk: follow the runbook of EnsembleDiskStalls." },
    {
      text:
        "The leader's process restarts: read the end of its log. If the system kills it, follow " +
        "the runbook of EnsembleMemoryRunsOut.",
    },
    {
      text:
        "The reason is a missed heartbeat: the network loses packets, or the leader gets too " +
        "little CPU. Remove CPU limits, or raise `syncLimit` on all members.",
    },
  ],
  pages: ["operate/troubleshooting.md"],
};

export const quorumAlerts = [noLeader, noSpareVoter, memberDown, followersNotInSync, leaderFlaps];
