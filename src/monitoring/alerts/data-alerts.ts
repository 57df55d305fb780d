/** Alerts about the data itself: wrong, damaged, or near a quota or a counter's end. */
import { LIMITS } from "../../health/index.ts";
import type { Alert } from "../alert.ts";
import { quotaUsed } from "../expressions.ts";
import { doctor, replaceData, searchLog, shell, status } from "./steps.ts";

const treesDiffer: Alert = {
  name: "EnsembleTreesDiffer",
  source: "member",
  severity: "critical",
  // The second half ends the alert when the member restarts with good data.
  expression:
    `increase(digest_mismatches_count{$scope}[${LIMITS.mismatchHours}h]) > 0 and ` +
    "digest_mismatches_count{$scope} > 0",
  minutes: 0,
  condition: "a member has other data than the leader",
  summary: "Member $member of $ensemble has other data than the leader",
  meaning:
    "After a transaction, the digest of this member's tree differed from the leader's. The " +
    "cause is bad memory, files from a wrong copy, or a bug. A member normally repairs " +
    "itself. It cannot if no quorum agrees on one tree, or if ZooKeeper servers take part. " +
    "Otherwise `keptBecause` in its log gives the reason.",
  impact:
    "Clients of this member may read wrong data. If it becomes the leader, that data spreads.",
  diagnosis: [
    { text: "Read at which transaction the trees differ.", ...searchLog("digest is not") },
    {
      text:
        "Find the leader. If all its followers have this alert, the leader is the one with the " +
        "wrong data.",
      ...status,
    },
  ],
  mitigation: [
    {
      text: "Save the evidence first, for a bug report.",
      kubernetes: ["kubectl ensemble report $NAME -n $NS"],
    },
    ...replaceData,
  ],
  pages: ["reference/files.md", "operate/troubleshooting.md"],
};

const historyDamaged: Alert = {
  name: "EnsembleHistoryDamaged",
  source: "member",
  severity: "warning",
  expression:
    "ensemble_resyncing_after_damage{$scope} == 1 or ensemble_quarantined_histories{$scope} > 0",
  minutes: 10,
  condition: "a member has moved damaged files aside",
  summary: "Member $member of $ensemble has moved damaged files aside",
  meaning:
    "The member found a damaged log or snapshot at its start, or its tree differed from the " +
    "quorum's. It moved its files to a folder `quarantine-<n>`, and asked the leader for all " +
    "data. The alert ends when you remove that folder.",
  impact:
    "The member has no vote until it has the data again. Nothing is lost while the other " +
    "members are healthy. The disk may corrupt more files.",
  diagnosis: [
    { text: "See whether the member serves again.", ...status },
    { text: "Read which file was damaged, and how.", ...searchLog("Damaged history") },
  ],
  mitigation: [
    { text: "The member does not serve: it needs a leader. Bring the other members back first." },
    {
      text:
        "Files were changed by hand: the folder may have the only copy of some writes. Save " +
        "them with `ensemble export / --archive FOLDER`.",
    },
    {
      text: "The member serves: check its disk and memory, and then remove the damaged files.",
      machine: ["rm -r $DATA/version-2/quarantine-*"],
      kubernetes: [
        "kubectl exec -n $NS $POD -- sh -c 'rm -r /var/lib/ensemble/*/version-2/quarantine-*'",
      ],
    },
    { text: "It happens again: replace the disk. The leader fills an empty one." },
  ],
  pages: ["reference/files.md", "operate/recovery.md"],
};

const quotaNearlyUsed: Alert = {
  name: "EnsembleQuotaNearlyUsed",
  source: "member",
  severity: "warning",
  expression:
    `max by ($group, key) (${quotaUsed("count")} > $<quotaPercent> or ` +
    `${quotaUsed("bytes")} > $<quotaPercent>)`,
  minutes: 10,
  condition: "a quota is more than 90 % used",
  summary: "/{{ $labels.key }} in $ensemble uses {{ $value | humanizePercentage }} of its quota",
  meaning:
    "A subtree has nearly as many nodes or bytes as its quota allows. The label `key` is the " +
    "first part of its path. The commands here use `/app` in its place.",
  impact:
    "With a hard quota and `enforceQuota=true`, writes above the quota fail. Otherwise the " +
    "servers only log them.",
  diagnosis: [
    { text: "List the paths that have quotas.", ...shell("ls -R /zookeeper/quota") },
    { text: "Compare the limit with the usage.", ...shell("listquota /app") },
  ],
  mitigation: [
    { text: "The application leaks nodes: ask its owner to delete those that it does not need." },
    {
      text: "The growth is expected: raise the quota. `-N` limits nodes, and `-B` bytes.",
      ...shell("setquota -N 200000 /app"),
    },
  ],
  pages: ["tools/shell.md"],
};

const COUNTER = "ensemble_child_counter{$scope}";

const counterRunsOut: Alert = {
  name: "EnsembleCounterRunsOut",
  source: "member",
  severity: "warning",
  expression:
    `max by ($group, path) (${COUNTER} / 2^31 > $<counterPercent> or ` +
    `(${COUNTER} / 2^31 > ${LIMITS.childCounter.trendShare} and ` +
    `predict_linear(${COUNTER}[${LIMITS.trendHours}h], ` +
    `${LIMITS.childCounter.trendDays} * 86400) > 2^31))`,
  minutes: 10,
  condition: "a node has used 80 % of the numbers for its children, or will use all in two weeks",
  summary:
    "{{ $labels.path }} in $ensemble has used {{ $value | humanizePercentage }} of the numbers " +
    "for its children",
  meaning:
    "A node counts all children that were ever created below it, and sequential nodes get their " +
    "numbers from that counter. It ends at 2,147,483,647, which takes 25 days at 1,000 creations " +
    "a second. The label `path` names the node. The commands here use `/queue` in its place.",
  impact:
    "None until the counter runs out. From then on, every sequential child gets the same " +
    "number, or fails with `NodeExists`: a queue stops, and a lock loses its order. Other " +
    "creations still work. A node without sequential children needs no change.",
  diagnosis: [
    { text: "See how many numbers are left, under the check `counters`.", ...doctor },
    { text: "See which children it has now.", ...shell("ls /queue") },
  ],
  mitigation: [
    {
      text:
        "You must recreate the node to reset its counter. Stop the clients that create children, " +
        "and let the others finish their work: new children sort before all old ones. If the " +
        "application keeps these numbers elsewhere, as ClickHouse does, use its own way to " +
        "recreate the node.",
    },
    {
      text:
        "Recreate the node with its data, its ACL and its remaining children, and start the " +
        "clients. Ephemeral children are lost.",
      machine: [
        "ensemble export /queue -s $SERVERS -o queue.jsonl",
        "ensemble shell -s $SERVERS deleteall /queue",
        "ensemble import queue.jsonl -s $SERVERS --no-counters",
      ],
    },
    {
      text: "Recreate the empty node, and give it its data and ACL again. Then start the clients.",
      kubernetes: [...shell("delete /queue").kubernetes, ...shell("create /queue").kubernetes],
    },
  ],
  pages: ["security/limits.md", "tools/doctor.md"],
};

export const dataAlerts = [treesDiffer, historyDamaged, quotaNearlyUsed, counterRunsOut];
