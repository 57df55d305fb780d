/** Alerts about archivers. */
import type { Alert, Step } from "../alert.ts";
import { status } from "./steps.ts";

const lastError: Step = {
  text: "Read the archiver's last error.",
  machine: ["curl -sS http://$ARCHIVER/status"],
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
  firesWithoutTargets: true,
  minutes: 10,
  condition: "an archiver is down, cut off, or more than a minute behind",
  summary: "New transactions of $ensemble are not archived",
  meaning: "The archiver is down, does not follow the ensemble, or cannot write to the archive.",
  impact:
    "Clients are not affected, but the newest changes have no backup. The archive gets a gap if " +
    "the archiver stays away for longer than the leader's log reaches back.",
  diagnosis: [lastError, { text: "See whether the ensemble has a leader to follow.", ...status }],
  mitigation: [
    { text: "The archiver is down: start it. It continues where the archive ends." },
    { text: "The store refuses writes: make space, or renew the credentials of the bucket." },
    {
      text:
        "No server lets the archiver follow: its error has the reason for each port. The client " +
        "port needs a login that may read all nodes, and the quorum port `reconfigEnabled=true` " +
        "or `ensemble.joiners=true`.",
    },
  ],
  pages: ["operate/backup.md", "kubernetes/backup.md"],
};

const archiveNotVerified: Alert = {
  name: "EnsembleArchiveNotVerified",
  source: "archiver",
  severity: "warning",
  expression: "ensemble_backup_drill_age_seconds{$scope} > $<drillDays> * 86400",
  minutes: 10,
  condition: "no successful drill for more than eight days",
  summary:
    "The archive of $ensemble was not restored as a test for {{ $value | humanizeDuration }}",
  meaning: "No drill has succeeded for eight days. A drill restores the newest moment in memory.",
  impact: "Nobody knows whether the archive can be restored.",
  diagnosis: [
    lastError,
    { text: "Run a drill now, and read its result.", machine: ["ensemble backup drill $ARCHIVE"] },
  ],
  mitigation: [
    { text: "No drill is scheduled: give the archiver a schedule of at least one drill a week." },
    { text: "The drill runs out of memory: give the archiver as much memory as a member has." },
    {
      text:
        "The archive is encrypted, and the archiver has no private key: run " +
        "`ensemble backup drill` regularly where the key is.",
    },
    {
      text: "The archive is damaged: write a new base now.",
      machine: ["ensemble backup create $ARCHIVE -s $SERVERS"],
    },
  ],
  pages: ["operate/backup.md", "kubernetes/backup.md"],
};

export const backupAlerts = [notArchived, archiveNotVerified];
