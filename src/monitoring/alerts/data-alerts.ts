/** Alerts about data: divergence, corruption, quotas and sequence counters. */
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
  condition: "a member's data has diverged from the leader's",
  summary: "Member $member of $ensemble has diverged from the leader",
  meaning:
    "After a transaction, the digest of this member's tree differed from the leader's. The " +
    "cause is bad memory, files from a wrong copy, or a bug. A member normally repairs " +
    "itself. It cannot if no quorum agrees on one tree, or if ZooKeeper servers take part. " +
    "Otherwise `keptBecause` in its log gives the reason.",
  impact:
    "Clients of this member may read wrong data. If it becomes the leader, that data spreads.",
  diagnosis: [
    { text: "Find the transaction at which it diverged.", ...searchLog("digest is not") },
    {
      text:
        "Find the leader. If all its followers have this alert, the leader is the one with the " +
        "wrong data: apply the mitigation to the leader, and leave the followers alone.",
      ...status,
    },
  ],
  mitigation: [
    {
      text: "Save the evidence first, for a bug report: the member's log, or this bundle.",
      kubernetes: ["kubectl ensemble report $NAME -n $NS $ACCESS"],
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
  condition: "a member has quarantined corrupt files",
  summary: "Member $member of $ensemble has quarantined corrupt files",
  meaning:
    "The member found a corrupt log or snapshot at startup, or its data diverged from the " +
    "quorum's. It moved its files to a `quarantine-<n>` directory, and requested a full resync. " +
    "The alert resolves when you remove that directory.",
  impact:
    "The member cannot vote until it has resynced. Nothing is lost while the other members are " +
    "healthy. The disk may corrupt more files.",
  diagnosis: [
    { text: "Check whether the member is serving again.", ...status },
    { text: "Find the corrupt file and the error.", ...searchLog("Damaged history") },
  ],
  mitigation: [
    { text: "The member is not serving: it needs a leader. Bring the other members back first." },
    {
      text:
        "Files were changed manually: the directory may hold the only copy of some writes. Save " +
        "them with `ensemble export / --archive DIRECTORY`.",
    },
    {
      text: "The member is serving: check its disk and memory, then remove the corrupt files.",
      machine: ['sudo sh -c "rm -r $DATA/version-2/quarantine-*"'],
      compose: ["docker compose exec $SERVICE sh -c 'rm -r /data*/version-2/quarantine-*'"],
      kubernetes: [
        "kubectl exec -n $NS $POD -- sh -c 'rm -r /var/lib/ensemble/*/version-2/quarantine-*'",
      ],
    },
    { text: "The corruption recurs: replace the disk. The member resyncs from the leader." },
  ],
  pages: ["reference/files.md", "operate/recovery.md"],
};

const quotaNearlyUsed: Alert = {
  name: "EnsembleQuotaNearlyUsed",
  source: "member",
  severity: "warning",
  expression:
    `max by ($group, key, path) (${quotaUsed("count")} > $<quotaPercent> or ` +
    `${quotaUsed("bytes")} > $<quotaPercent>) ` +
    "unless on ($group, path) ensemble_quota_of_tenant{$scope}",
  minutes: 10,
  condition: "a quota is more than 90 % used",
  summary: "{{ $labels.path }} in $ensemble uses {{ $value | humanizePercentage }} of its quota",
  meaning:
    "A subtree has used more than 90 % of its znode or byte quota. The `path` label names it, " +
    "and `key` its top-level znode. The commands here use `/app` as an example. A tenant's " +
    "quota raises EnsembleTenantQuotaNearlyUsed instead.",
  impact:
    "With a hard quota and `enforceQuota=true`, writes above the quota fail. Otherwise the " +
    "servers only log them. As in ZooKeeper, a hard limit replaces the soft one.",
  diagnosis: [
    { text: "List the paths that have quotas.", ...shell("ls -R /zookeeper/quota") },
    { text: "Compare the limit with the usage.", ...shell("listquota /app") },
  ],
  mitigation: [
    { text: "The application leaks znodes: ask its owner to delete the unneeded ones." },
    {
      text: "The growth is expected: raise the quota. `-N` limits znodes, and `-B` bytes.",
      ...shell("setquota -N 200000 /app"),
    },
  ],
  pages: ["tools/shell.md"],
};

const EXPORT = "~/queue-reset.jsonl";
const IMPORT = `ensemble import ${EXPORT} -s $SERVERS $ACCESS --no-counters &&`;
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
  condition: "a znode has used 80 % of its sequence numbers, or will run out within two weeks",
  summary:
    "{{ $labels.path }} in $ensemble has used {{ $value | humanizePercentage }} of its sequence " +
    "numbers",
  meaning:
    "The znode in the `path` label has used 80 % of its sequence numbers, or will run out " +
    "within two weeks. Every child ever created under it counts towards the limit of " +
    "2,147,483,647. The commands here use `/queue` as an example.",
  impact:
    "None until the counter runs out. From then on, every sequential child gets the same " +
    "number, or fails with `NodeExists`: a queue stops, and a lock loses its order. Other " +
    "creations still work. A znode without sequential children needs no change.",
  diagnosis: [
    { text: "See how many numbers are left in the `counters` check.", ...doctor },
    { text: "See which children it has now.", ...shell("ls /queue") },
  ],
  mitigation: [
    {
      text:
        "You must recreate the znode to reset its counter. Stop the clients that create " +
        "children, and let the others consume all sequential ones. A leftover sorts after new " +
        "children, and makes creations fail once the counter reaches its number. If the " +
        "application keeps these numbers elsewhere, as ClickHouse does, use its own way to " +
        "recreate the znode.",
    },
    {
      text:
        "Recreate the znode with its data, its ACL and its remaining children, and start the " +
        "clients. Ephemeral children are lost. After a failure, the file may hold the only copy: " +
        "repeat all commands, as the same user on the same host. They first restore what was " +
        "deleted. To give up instead, run only the last two.",
      machine: [
        `test ! -e ${EXPORT} ||`,
        IMPORT,
        `ensemble export /queue -s $SERVERS $ACCESS -o ${EXPORT} &&`,
        "ensemble shell -s $SERVERS $ACCESS deleteall /queue &&",
        IMPORT,
        `rm ${EXPORT}`,
      ],
    },
    {
      text: "Save the znode's data and ACL, which the next step deletes.",
      kubernetes: [...shell("get /queue").kubernetes, ...shell("getAcl /queue").kubernetes],
    },
    {
      text: "Recreate the empty znode, and give it its data and ACL again. Then start the clients.",
      kubernetes: [...shell("delete /queue").kubernetes, ...shell("create /queue").kubernetes],
    },
  ],
  pages: ["reference/server-limits.md", "tools/doctor.md"],
};

export const dataAlerts = [treesDiffer, historyDamaged, quotaNearlyUsed, counterRunsOut];
