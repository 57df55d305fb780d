/** Alerts about the space and the speed of disks. */
import { LIMITS } from "../../health/index.ts";
import type { Alert, Step } from "../alert.ts";
import { DISK_FREE } from "../expressions.ts";
import {
  diskUsage,
  growVolume,
  makeSpace,
  moveLeader,
  purge,
  searchLog,
  largeParents,
  status,
} from "./steps.ts";

const whatTakesSpace: Step = { text: "Check disk usage. `df -i` shows free inodes.", ...diskUsage };

const whenSlow: Step = {
  text: "Find the slow fsyncs in the log, and correlate them with other I/O on that disk.",
  ...searchLog("log was slow|disk is stalled"),
};

const betterDisk: readonly Step[] = [
  { text: "Another program uses the same disk: stop it, or move it." },
  {
    text:
      "The disk is throttled or worn out: give it more IOPS, or replace it. The log is fastest " +
      "on a dedicated disk (`dataLogDir`, or `spec.storage.logVolume` of a new Ensemble).",
  },
];

const diskFull: Alert = {
  name: "EnsembleDiskFull",
  source: "member",
  severity: "critical",
  expression: "ensemble_disk_full{$scope} == 1",
  minutes: 1,
  condition: "a member's disk is full",
  summary: "The disk of member $member of $ensemble is full",
  meaning:
    "The member's disk is too full for its transaction log. It resumes when space is available.",
  impact:
    "The member acknowledges no writes. The others continue while they are a majority, but disks " +
    "of the same size fill at about the same time.",
  diagnosis: [whatTakesSpace, { text: "See whether the other members still serve.", ...status }],
  mitigation: [growVolume, makeSpace, purge],
  pages: ["reference/files.md", "kubernetes/storage.md"],
};

const volumeFills: Alert = {
  name: "EnsembleVolumeFills",
  source: "member",
  severity: "warning",
  // Logs grow until a snapshot frees them, so the trend counts only on a disk that is well filled.
  expression:
    `${DISK_FREE} < $<diskFreePercent> or ` +
    `(${DISK_FREE} < ${LIMITS.diskFree.trendShare} and ` +
    `predict_linear(ensemble_disk_free_bytes{$scope}[${LIMITS.trendHours}h], ` +
    `${LIMITS.diskFree.trendDays} * 86400) < 0)`,
  minutes: 30,
  condition: "a disk is 90 % full, or 60 % full and will be full in three days",
  summary:
    "The {{ $labels.folder }} disk of member $member of $ensemble is filling up: " +
    "{{ $value | humanizePercentage }} is free",
  meaning:
    "Less than 10 % of the disk is free. Or less than 40 % is free, and the trend of the last " +
    "six hours fills it within three days.",
  impact: "None yet. A member with a full disk acknowledges no writes.",
  diagnosis: [
    whatTakesSpace,
    { text: "If the snapshots grow, find the subtree that grows.", ...largeParents },
  ],
  mitigation: [purge, makeSpace, growVolume],
  pages: ["reference/files.md", "kubernetes/storage.md"],
};

const diskStalls: Alert = {
  name: "EnsembleDiskStalls",
  source: "member",
  severity: "warning",
  expression: `max_over_time(ensemble_disk_stalled{$scope}[${LIMITS.diskStallMinutes}m]) == 1`,
  minutes: 10,
  condition: "fsync hangs on a member's disk",
  summary: "The disk of member $member of $ensemble stalls",
  meaning: "An fsync hangs, or fsyncs repeatedly take longer than `ensemble.disk.stallLimit`.",
  impact:
    "The member acknowledges nothing meanwhile, and steps down if it leads. Writes stop if a " +
    "majority stalls, as on shared storage.",
  diagnosis: [{ text: "See whether one disk stalls, or several.", ...status }, whenSlow],
  mitigation: [
    {
      text:
        "The storage is unreachable or faulty: check the kernel log on the member's host, and " +
        "repair the storage. The member resumes when the fsync completes.",
    },
    ...betterDisk,
  ],
  pages: ["operate/troubleshooting.md"],
};

const diskSlow: Alert = {
  name: "EnsembleDiskSlow",
  source: "member",
  severity: "warning",
  expression:
    "histogram_quantile(0.99, rate(ensemble_fsync_duration_seconds_bucket{$scope}" +
    `[${LIMITS.latencyMinutes}m])) > $<syncMs>`,
  minutes: 10,
  condition: "p99 fsync latency is above 100 ms",
  summary: "p99 fsync latency of member $member of $ensemble is {{ $value | humanizeDuration }}",
  meaning: "The p99 fsync latency is above 100 ms. A healthy disk stays under 10 ms.",
  impact: "A write waits for a majority of the disks. So one slow disk of three does little harm.",
  diagnosis: [{ text: "Compare the members' fsync latencies.", ...status }, whenSlow],
  mitigation: [moveLeader, ...betterDisk],
  pages: ["reference/performance.md"],
};

const snapshotsFail: Alert = {
  name: "EnsembleSnapshotsFail",
  source: "member",
  severity: "warning",
  expression: `increase(snapshot_error_count{$scope}[${LIMITS.snapshotFailureHours}h]) > 0`,
  minutes: 0,
  condition: "a snapshot failed in the last hour",
  summary: "Member $member of $ensemble could not write a snapshot",
  meaning: "A snapshot failed. The alert resolves an hour after the last failure.",
  impact:
    "No data is lost. Without a new snapshot no log is removed, so the disk fills and the next " +
    "start takes longer.",
  diagnosis: [
    { text: "Read the error.", ...searchLog("Snapshot failed|Snapshot put off|Purge failed") },
    whatTakesSpace,
  ],
  mitigation: [
    growVolume,
    makeSpace,
    { text: "The error is EACCES or EROFS: make `dataDir` writable by the server's user." },
  ],
  pages: ["reference/files.md"],
};

const filesDeleted: Alert = {
  name: "EnsembleFilesDeleted",
  source: "member",
  severity: "warning",
  expression:
    "ensemble_missing_files{$scope} > 0 or " +
    `increase(ensemble_deleted_files_total{$scope}[${LIMITS.deletedFileHours}h]) > 0`,
  minutes: 0,
  condition: "files that a member needs were deleted in the last hour, or are still missing",
  summary: "Files that member $member of $ensemble needs were deleted",
  meaning:
    "The latest snapshot, a later log or a metadata file was deleted, moved or replaced while " +
    "the member was running. The member rewrites such files. The alert resolves an hour later.",
  impact:
    "None once the files are rewritten. Until then `ensemble status` reports DEGRADED, and the " +
    "member loses its copy of acknowledged writes if it is killed.",
  diagnosis: [
    { text: "See whether files are still missing. If so, do not stop the member.", ...status },
    { text: "Find the files and errors in the log.", ...searchLog("next start|written again") },
  ],
  mitigation: [
    { text: "A cleanup job or a user deletes files to free up space: stop that." },
    purge,
    { text: "The volume is no longer mounted: mount it again. Nothing is written in its place." },
    { text: "A file was overwritten: a new snapshot replaces it, given a quorum and space." },
  ],
  pages: ["operate/recovery.md", "reference/files.md"],
};

export const diskAlerts = [
  diskFull,
  volumeFills,
  diskStalls,
  diskSlow,
  snapshotsFail,
  filesDeleted,
];
