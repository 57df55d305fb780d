/**
 * The schemas of the kinds for backups: where archives are, what is archived when, single backups,
 * and restores. Kubernetes checks the objects, so the operator reads them without another check.
 */
import { BACKUP_STATUS, RESTORE_STATUS, SCHEDULE_STATUS, STORE_STATUS } from "./backup-status.ts";
import {
  required,
  preset,
  choice,
  group,
  flag,
  whole,
  text,
  matching,
  objectName,
  zxid,
  optionalList,
  list,
  handedOn,
} from "./fields.ts";
import type { Field, Value } from "./fields.ts";
import { COMMON_METADATA_SCHEMA, STORE_POD_SCHEMA } from "./pod-schema.ts";

const STORE = objectName("The EnsembleBackupStore, in the same namespace.");
const ENSEMBLE = objectName("The Ensemble, in the same namespace.");

const COUNT_MAX = 1000;
const TRANSACTIONS_MAX = 2_000_000_000;
const DEADLINE_SECONDS_MAX = 604_800;

/** The fields that choose an archived moment. They are the same wherever data is restored. */
export const MOMENT_FIELDS = {
  backup: objectName("An EnsembleBackup in the same namespace. Without it, name a store."),
  store: STORE,
  archive: text(
    "The name of the archive in the store, if the store has several: status.ensembleUid of the " +
      "Ensemble that was archived. The status of the store lists them.",
    100,
  ),
  time: matching(
    "Restore the last moment up to this time. Without a moment, restore the newest.",
    64,
    {
      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+(Z|[+-][0-9]{2}:[0-9]{2})$",
      expected: "a time with its zone, such as 2026-12-18T14:00:00Z",
    },
  ),
  zxid: zxid("Restore the moment after this transaction."),
  before: zxid("Restore the moment before this transaction."),
  identitySecretName: objectName(
    "A Secret whose entry 'identity' is the private key of an encrypted archive.",
  ),
};

/** The rules for these fields. */
export const MOMENT_RULES = [
  {
    rule: "has(self.backup) != has(self.store)",
    message: "Expected either a backup or a store",
  },
  {
    rule:
      "[has(self.backup), has(self.time), has(self.zxid), has(self.before)]" +
      ".filter(x, x).size() <= 1",
    message: "Expected at most one of backup, time, zxid and before",
  },
];

const STORE_SPEC = choice(
  "Where the archives are: exactly one of s3, volume and nfs.",
  {
    s3: choice("A bucket of S3 or of a compatible service.", {
      bucket: required(text("The name of the bucket.", 255)),
      prefix: text("The prefix of all objects in the bucket.", 512),
      region: text("The region of the bucket.", 64),
      endpoint: text("The URL of the service, if it is not AWS.", 512),
      pathStyle: flag(
        "Whether the bucket is in the path of URLs, not in the host name; by default true " +
          "with an endpoint.",
      ),
      singleWriter: preset(
        flag(
          "Whether to accept a service that cannot refuse to overwrite objects. Then let only " +
            "one schedule or backup write at a time.",
        ),
        false,
      ),
      credentialsSecretName: objectName(
        "A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Without it, the pods use " +
          "the identity of their service account.",
      ),
    }),
    volume: choice("A volume. One node at a time can use most volumes, so all pods go there.", {
      claimName: required(objectName("The PersistentVolumeClaim, in the same namespace.")),
    }),
    nfs: choice("A folder of an NFS server.", {
      server: required(text("The name or address of the server.")),
      path: required(text("The exported folder.", 1024)),
    }),
    serviceAccountName: objectName("The service account of the pods that use the store."),
    podTemplate: STORE_POD_SCHEMA,
    commonMetadata: COMMON_METADATA_SCHEMA,
    recipients: list(
      "Public keys that can open what is archived from now on. Without them, archives are not " +
        "encrypted.",
      text("A public key from `ensemble backup keygen`.", 512),
      20,
    ),
  },
  [
    {
      rule: "[has(self.s3), has(self.volume), has(self.nfs)].exists_one(x, x)",
      message: "Expected exactly one of s3, volume and nfs",
    },
  ],
);

const RETENTION = group(
  "How long moments stay restorable. Without any of these fields, nothing is ever removed.",
  {
    all: matching("Keep every moment for this time, such as 7d or 12h.", 16, {
      pattern: "^[1-9][0-9]*[smhdw]$",
      expected: "a number and a unit, such as 7d",
    }),
    daily: whole("Keep one backup of each of the last days.", [0, COUNT_MAX]),
    weekly: whole("Keep one backup of each of the last weeks.", [0, COUNT_MAX]),
    monthly: whole("Keep one backup of each of the last months.", [0, COUNT_MAX]),
    formerArchives: optionalList(
      "Other ended archives that this retention covers. It always covers those from before this " +
        "Ensemble's restores and recoveries. Ignored if the Ensemble began with copied volumes.",
      matching("The name of an archive.", 100, {
        pattern: "^[A-Za-z0-9_][A-Za-z0-9_.-]*(~[0-9]+)?$",
        expected: "the name of an archive, as in the status of the store",
      }),
      100,
    ),
  },
  [
    {
      rule: "!has(self.daily) && !has(self.weekly) && !has(self.monthly) || has(self.all)",
      message: "Expected all to be set with daily, weekly and monthly",
    },
    {
      rule: "!has(self.formerArchives) || has(self.all)",
      message: "Expected all to be set with formerArchives",
    },
  ],
);

const SCHEDULE_SPEC = choice("What is archived, and how long.", {
  ensemble: required(ENSEMBLE),
  store: required(STORE),
  schedule: preset(
    text(
      "When the archive is restored in memory as a test, and gets a new base, as in a crontab.",
      100,
    ),
    "0 2 * * *",
  ),
  timeZone: preset(text("The time zone of the schedule.", 64), "UTC"),
  baseAfter: preset(
    whole("Add a base after this many transactions, too.", [1000, TRANSACTIONS_MAX]),
    10_000_000,
  ),
  retention: RETENTION,
  suspended: preset(flag("Whether to stop archiving. The archive stays."), false),
  resources: handedOn("Resources of the container that archives."),
});

const BACKUP_SPEC = choice(
  "What is backed up.",
  {
    ensemble: required(ENSEMBLE),
    store: required(STORE),
    deadlineSeconds: preset(
      whole("Seconds after which the backup has failed.", [10, DEADLINE_SECONDS_MAX]),
      3600,
    ),
    resources: handedOn("Resources of the container that writes the backup."),
  },
  [{ rule: "self == oldSelf", message: "Expected the backup to be as before: create another" }],
);

const RESTORE_SPEC = choice(
  "The Ensemble whose data is replaced, and the moment to go back to.",
  {
    ensemble: required(ENSEMBLE),
    ...MOMENT_FIELDS,
    ensembleUid: text(
      "Consent to replace all data of this ensemble: its status.ensembleUid. Without it, the " +
        "status only shows what would be restored. A restored ensemble has another one.",
      64,
    ),
    deadlineSeconds: preset(
      whole("Seconds that reading the archive may take.", [10, DEADLINE_SECONDS_MAX]),
      3600,
    ),
    resources: handedOn("Resources of the container that reads the archive."),
  },
  MOMENT_RULES,
);

export interface BackupKind {
  readonly kind: string;
  readonly plural: string;
  readonly shortName: string;
  readonly description: string;
  readonly spec: Field;
  readonly status: Field;
  /** Columns of `kubectl get`: the title, the type and the path of each. */
  readonly columns: readonly (readonly [string, string, string])[];
}

const PHASE = ["Phase", "string", ".status.phase"] as const;
const OF = ["Ensemble", "string", ".spec.ensemble"] as const;
const TIME = ["Time", "date", ".status.time"] as const;

export const BACKUP_KINDS: readonly BackupKind[] = [
  {
    kind: "EnsembleBackupStore",
    plural: "ensemblebackupstores",
    shortName: "ensstore",
    description: "A place for archives of Ensembles.",
    spec: STORE_SPEC,
    status: STORE_STATUS,
    columns: [
      ["Bucket", "string", ".spec.s3.bucket"],
      ["Claim", "string", ".spec.volume.claimName"],
      ["NFS", "string", ".spec.nfs.server"],
      PHASE,
      ["Listed", "date", ".status.listedTime"],
    ],
  },
  {
    kind: "EnsembleBackupSchedule",
    plural: "ensemblebackupschedules",
    shortName: "enssched",
    description: "Archives every moment of an Ensemble, and tests the archive regularly.",
    spec: SCHEDULE_SPEC,
    status: SCHEDULE_STATUS,
    columns: [
      OF,
      PHASE,
      ["From", "date", ".status.from"],
      ["Verified", "date", ".status.lastVerifiedTime"],
    ],
  },
  {
    kind: "EnsembleBackup",
    plural: "ensemblebackups",
    shortName: "ensbackup",
    description: "A backup of an Ensemble, taken once.",
    spec: BACKUP_SPEC,
    status: BACKUP_STATUS,
    columns: [OF, PHASE, TIME, ["Nodes", "integer", ".status.nodeCount"]],
  },
  {
    kind: "EnsembleRestore",
    plural: "ensemblerestores",
    shortName: "ensrestore",
    description: "Replaces the data of an Ensemble with an archived moment.",
    spec: RESTORE_SPEC,
    status: RESTORE_STATUS,
    columns: [OF, PHASE, TIME, ["Nodes", "integer", ".status.nodeCount"]],
  },
];

export type StoreSpec = Value<typeof STORE_SPEC>;
export type ScheduleSpec = Value<typeof SCHEDULE_SPEC>;
export type BackupSpec = Value<typeof BACKUP_SPEC>;
export type RestoreSpec = Value<typeof RESTORE_SPEC>;
