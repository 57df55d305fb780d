/** Alerts about archivers. */
import { LIMITS } from "../../health/index.ts";
import type { Alert, Step } from "../alert.ts";
import { status } from "./steps.ts";

const lastError: Step = {
  text: "Read the archiver's last error.",
  machine: ["curl -fsS http://$ARCHIVER/status"],
  kubernetes: ["kubectl describe ensemblebackupschedules -n $NS"],
};

const notArchived: Alert = {
  name: "EnsembleNotArchived",
  source: "archiver",
  severity: "critical",
  expression:
    "up{$scope} unless " +
    "(ensemble_backup_following{$scope} == 1 unless " +
    "ensemble_backup_lag_seconds{$scope} > $<archiveLagSeconds>)",
  firesWithout: "up",
  minutes: 10,
  condition: "an archiver is down, disconnected, or more than a minute behind",
  summary: "New transactions of $ensemble are not archived",
  meaning:
    "The archiver is down, disconnected from the ensemble, or more than a minute behind, as " +
    "when it cannot write to the archive.",
  impact:
    "Clients are not affected, but recent changes are not backed up, so the RPO grows. The " +
    "archive gets a gap if the outage outlasts the leader's log retention.",
  diagnosis: [lastError, { text: "Check that the ensemble has a leader.", ...status }],
  mitigation: [
    { text: "The archiver is down: start it. It continues where the archive ends." },
    {
      text:
        "The store rejects writes: keep the archiver running, and fix " +
        "the space, credentials or bucket policy.",
    },
    {
      text:
        "All servers reject the archiver: its error gives the reason for each port. The client " +
        "port requires read access to all znodes: give the archiver a superuser's login with " +
        "`--auth-file`. The quorum port requires quorum TLS or SASL, and `reconfigEnabled=true`.",
    },
  ],
  pages: ["operate/backup.md", "kubernetes/backup.md"],
};

const writesFail: Alert = {
  name: "EnsembleArchiveWritesFail",
  source: "archiver",
  severity: "warning",
  expression:
    `ensemble_backup_lag_seconds{$scope} > ${LIMITS.archiveWriteSeconds} and ` +
    "ensemble_backup_write_failing{$scope} == 1",
  minutes: 0,
  condition: "the store fails an archiver's writes, and the archive is more than 20 s behind",
  summary: "The store does not take the new transactions of $ensemble",
  meaning:
    "The store refuses an upload, or does not confirm it, and the archive is more than 20 s " +
    "behind. The archiver keeps retrying.",
  impact: "The RPO grows. After ten minutes, the critical alert `EnsembleNotArchived` follows.",
  diagnosis: [lastError],
  mitigation: [
    { text: "Remove the cause that the store names: a bucket policy, credentials or space." },
    { text: "Keep the servers' disks. The archiver catches up from their logs." },
  ],
  pages: ["operate/backup.md", "kubernetes/backup.md"],
};

const archiveNotVerified: Alert = {
  name: "EnsembleArchiveNotVerified",
  source: "archiver",
  severity: "warning",
  expression: "ensemble_backup_drill_age_seconds{$scope} > $<drillDays> * 86400",
  minutes: 10,
  condition: "no successful restore test for more than eight days",
  summary:
    "The archive of $ensemble has not passed a restore test for {{ $value | humanizeDuration }}",
  meaning: "No restore test has passed for eight days. A test restores the latest state in memory.",
  impact: "The archive may not be restorable.",
  diagnosis: [
    lastError,
    { text: "Run a restore test now.", machine: ["ensemble backup drill $ARCHIVE"] },
  ],
  mitigation: [
    { text: "No restore test is scheduled: schedule at least one a week on the archiver." },
    { text: "The test runs out of memory: give the archiver as much memory as a member." },
    {
      text:
        "The archive is encrypted, and the archiver has no private key: run " +
        "`ensemble backup drill` regularly where the key is.",
    },
    {
      text: "The archive is corrupt: take a new base backup now.",
      machine: ["ensemble backup create $ARCHIVE -s $SERVERS $ACCESS"],
    },
  ],
  pages: ["operate/backup.md", "kubernetes/backup.md"],
};

const archiveOrphaned: Alert = {
  name: "EnsembleArchiveOrphaned",
  source: "operator",
  severity: "critical",
  expression:
    "max without (job, instance, pod, reason) " +
    '(ensemble_operator_condition{$scope,type="OrphanedArchive",status="True"})',
  minutes: 5,
  condition: "an Ensemble does not continue an archive of its name",
  summary: "{{ $labels.object }} may serve empty or old data",
  meaning:
    "An Ensemble started without restoring an archive of its name, or another cluster archives " +
    "under that name.",
  impact: "Clients may act on missing data. The next bootstrap stops until an archive is chosen.",
  diagnosis: [
    {
      text: "Read the OrphanedArchive condition. It names the archive.",
      kubernetes: ["kubectl describe ensemblebackupschedules --all-namespaces"],
    },
  ],
  mitigation: [
    { text: "The archive has the right data: restore it with the command in the condition." },
    { text: "It is obsolete: add it to the schedule's `spec.retention.formerArchives`." },
  ],
  pages: ["kubernetes/backup.md"],
};

export const backupAlerts = [notArchived, writesFail, archiveNotVerified, archiveOrphaned];
