/** Alerts about the leader and the members. */
import { LIMITS } from "../../health/index.ts";
import type { Alert, Step } from "../alert.ts";
import { LEADERS, SPARE_VOTERS, VOTERS_IN_SYNC } from "../expressions.ts";
import { RUN_STOPPED, doctor, lostNode, searchAllLogs } from "./steps.ts";
import { startMember, status, whyStopped } from "./steps.ts";

const whoIsMissing: Step = { text: "See which members are missing, and why.", ...status };

const brokenLinks: Step = {
  text:
    "Members are running but cannot reach each other: fix the network, DNS or certificates. They " +
    "need each other's quorum and election ports (often 2888 and 3888).",
};

const noLeader: Alert = {
  name: "EnsembleHasNoLeader",
  source: "member",
  severity: "critical",
  expression: `sum by ($group) (up{$scope}) unless on ($group) ${LEADERS}`,
  firesWithout: "up",
  minutes: 1,
  condition: "no member reports being the leader",
  summary: "$ensemble has no reachable leader; members up: {{ $value }}",
  meaning:
    "No member reports being the leader. A leader needs a quorum of voters: two of three, or " +
    "three of five. If all scrapes fail, the members are down or unreachable from Prometheus.",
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
        "The status shows a leader: clients are served, and only scraping fails. Check the error " +
        "on the Prometheus Targets page. On Kubernetes, check `spec.networkPolicy.monitoring` " +
        "and `spec.metrics.serviceMonitor`.",
    },
    {
      text:
        "Most disks are lost (`too-few-whole-disks`): bring them back if you can. Otherwise " +
        "rebuild the ensemble from one survivor, which may lose the last writes. These commands " +
        "change nothing; they show what survives. Outside Kubernetes, stop the server " +
        "first. `ensemble docs operate/quorum-loss` has the steps.",
      machine: ["sudo -u zookeeper /usr/local/bin/ensemble recover /etc/zookeeper/zoo.cfg"],
      up: ["ensemble recover $MEMBER/data/zoo.cfg"],
      compose: [`${RUN_STOPPED} recover zoo.cfg`],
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
  meaning: "Of three or more voters, so many are down or behind that only a bare majority is left.",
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
  condition: "Prometheus cannot scrape a member",
  summary: "Member $member of $ensemble is down or unreachable",
  meaning: "Prometheus cannot scrape this member. It is down or unreachable.",
  impact:
    "Its clients have moved to other members. The ensemble tolerates one failure fewer than " +
    "usual.",
  diagnosis: [{ text: "See whether the member still serves.", ...status }, whyStopped],
  mitigation: [
    startMember,
    lostNode,
    {
      text:
        "The member is serving: only its metrics port is unreachable. Check the error on the " +
        "Prometheus Targets page, `metricsProvider.httpHost` and the firewall.",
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
  meaning: "A voter is not following the leader: it is down, partitioned, or cannot catch up.",
  impact: "Clients are served. The ensemble tolerates one failure fewer than usual.",
  diagnosis: [
    whoIsMissing,
    {
      text: "If the member is running, check the leader's log for why it was dropped.",
      ...searchAllLogs("Dropping learner|Synchronising learner"),
    },
  ],
  mitigation: [
    startMember,
    brokenLinks,
    { text: "The member is synchronising: wait. A large tree takes minutes on a slow link." },
    {
      text:
        "The leader drops it repeatedly: its disk or its link is too slow for the writes. " +
        "Move it to a faster one, or raise `syncLimit` and `ensemble.learnerQueueMaxInKb`.",
    },
  ],
  pages: ["operate/troubleshooting.md", "reference/admin-api.md"],
};

const FLAP_RANGE = `{$scope}[${LIMITS.newLeaders.minutes}m]`;

const leaderFlaps: Alert = {
  name: "EnsembleLeaderFlaps",
  source: "member",
  severity: "warning",
  // ZooKeeper has only the second metric, which includes transfers.
  expression:
    `round(sum by ($group) (increase(ensemble_elections_won_total${FLAP_RANGE}) or ` +
    `increase(leader_unavailable_time_count${FLAP_RANGE}))) > $<newLeaders> or ` +
    `round(max by ($group) (increase(ensemble_rejoins_total${FLAP_RANGE}))) > ${LIMITS.rejoins}`,
  minutes: 0,
  condition: "more than three leader changes, or four rejoins of one member, in 30 minutes",
  summary: "$ensemble has had {{ $value }} leader changes or rejoins of one member in 30 minutes",
  meaning:
    "In 30 minutes, the leader changed more than three times, or a member rejoined more than " +
    "four times. Leadership transfers and rolling restarts do not fire this alert.",
  impact: "Each election pauses all requests. A member that drops out may disconnect its clients.",
  diagnosis: [
    { text: "See which member rejoins, and why.", ...status },
    { text: "Find what triggered the elections.", ...searchAllLogs("Looking for a leader") },
    { text: "Check disks, memory and timeouts.", ...doctor },
  ],
  mitigation: [
    { text: "A link keeps closing: check firewalls, and use the same `tickTime` on all members." },
    { text: "The reason is a stalled disk: follow the EnsembleDiskStalls runbook." },
    {
      text:
        "A member's process restarts: check the end of its log. If it is OOM-killed, follow " +
        "the EnsembleMemoryRunsOut runbook.",
    },
    {
      text:
        "The reason is a missed heartbeat: the network loses packets, or the leader gets too " +
        "little CPU. Remove CPU limits, or raise `ensemble.election.timeout` on all members.",
    },
  ],
  pages: ["operate/troubleshooting.md"],
};

export const quorumAlerts = [noLeader, noSpareVoter, memberDown, followersNotInSync, leaderFlaps];
