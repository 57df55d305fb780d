/**
 * The schema of `spec`. The settings in `config` are checked against the members' own table of
 * keys, which Kubernetes does not have. If a setting is wrong, `ensemble up` refuses the file, and
 * the operator reports it in the condition ConfigurationInSync. Rules cannot read `config`, because
 * its values have no single type.
 */
import * as v from "valibot";
import { METRICS_SCHEMA, NETWORK_POLICY_SCHEMA, SERVICE_SCHEMA } from "./access-schema.ts";
import { TENANCY_SCHEMA } from "./tenancy-schema.ts";
import { TLS_SCHEMA } from "./tls-schema.ts";
import { SUPERUSER_SCHEMA } from "./superuser-schema.ts";
import { UPGRADES_SCHEMA } from "./upgrades-schema.ts";
import { RECOVERY_TARGET_FIELDS, RECOVERY_TARGET_RULES } from "./backup-schemas.ts";
import { PLACEMENT_SCHEMA } from "./placement-schema.ts";
import {
  COMMON_METADATA_SCHEMA,
  IMAGE_SCHEMA,
  POD_DISRUPTION_BUDGET_SCHEMA,
  POD_TEMPLATE_SCHEMA,
  PROBES_SCHEMA,
} from "./pod-schema.ts";
import { RECOVERY_SCHEMA } from "./recovery-schema.ts";
import { RESOURCES_SCHEMA, STORAGE_SCHEMA } from "./storage-schema.ts";
import {
  required,
  withDefault,
  expecting,
  withRules,
  strictObject,
  group,
  flag,
  intRange,
  matching,
  objectName,
  oneOf,
  mapOf,
  setOf,
  type Value,
} from "./fields.ts";

/** A generous upper bound on the number of voters. Observer ids start above it. */
const MEMBERS_MAX = 99;

const CONFIG = mapOf(
  "Settings for every member, with the keys of zoo.cfg, such as tickTime. The operator sets " +
    "ports, directories and the server list. Live keys (see the configuration reference) apply " +
    "without a restart; other keys cause a rolling restart.",
  v.pipe(
    oneOf(["string", "number", "boolean"], "a string, a number, true or false"),
    v.transform(String),
  ),
  { maxEntries: 200, expected: "keys and values of a ZooKeeper configuration file" },
);

const RESTORE = strictObject(
  "Start from a backup: by default, the latest data in the store of this namespace and name.",
  {
    ...RECOVERY_TARGET_FIELDS,
    allowEmpty: flag(
      "Whether to start empty if the store is readable and has no archive of this namespace and " +
        "name. Ignored if a backup, an archive or a recovery target is set.",
    ),
  },
  RECOVERY_TARGET_RULES,
);

const SERVER = matching("A name or address and a port, such as zk-0.example.com:2181.", 259, {
  pattern: String.raw`^(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+):[0-9]{1,5}$`,
  expected: "a name or address, ':' and a port",
});

const IMPORT = strictObject(
  "Take over a running ensemble. The condition Imported reports when its servers can " +
    "be stopped.",
  {
    servers: required(
      expecting(
        "a list of 1 to 50 addresses",
        v.pipe(setOf("Client addresses of its servers.", SERVER, 50), v.minLength(1)),
      ),
    ),
    authSecretName: objectName(
      "A Secret with username and password of a user who may reconfigure that ensemble.",
    ),
    takeOver: withDefault(
      flag(
        "Whether the members replace its servers as voters once all have caught up. While this " +
          "is false, both serve, so that clients can move gradually.",
      ),
      true,
    ),
  },
);

const BOOTSTRAP = withDefault(
  strictObject(
    "How the ensemble starts: empty and restore have no effect once it has started.",
    {
      empty: strictObject("Start empty, unless restore is set.", {}),
      restore: RESTORE,
      import: IMPORT,
    },
    [
      {
        // An apply that adds restore keeps the defaulted field empty, so the two may coexist.
        rule: "!has(self.__import__) || !has(self.empty) && !has(self.restore)",
        message: "Expected neither empty nor restore with import",
      },
    ],
  ),
  { empty: {} },
);

export const SPEC_FIELDS = {
  replicas: withDefault(
    intRange("Number of voters. Use an odd number: 3 tolerate 1 failure, and 5 tolerate 2.", [
      1,
      MEMBERS_MAX,
    ]),
    3,
  ),
  observers: withDefault(
    intRange("Number of observers: members that serve clients but do not vote.", [0, MEMBERS_MAX]),
    0,
  ),
  version: matching("The version of the members, such as 1.2.3. Default: the operator's.", 64, {
    pattern: String.raw`^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$`,
    expected: "a version such as 1.2.3",
  }),
  image: IMAGE_SCHEMA,
  upgrades: UPGRADES_SCHEMA,
  superuser: SUPERUSER_SCHEMA,
  storage: STORAGE_SCHEMA,
  resources: RESOURCES_SCHEMA,
  config: CONFIG,
  podTemplate: POD_TEMPLATE_SCHEMA,
  commonMetadata: COMMON_METADATA_SCHEMA,
  placement: PLACEMENT_SCHEMA,
  service: SERVICE_SCHEMA,
  podDisruptionBudget: POD_DISRUPTION_BUDGET_SCHEMA,
  probes: PROBES_SCHEMA,
  tls: TLS_SCHEMA,
  sessionKeySecret: objectName("A Secret whose entry 'keys' has the keys for session passwords."),
  tenancy: TENANCY_SCHEMA,
  metrics: METRICS_SCHEMA,
  networkPolicy: NETWORK_POLICY_SCHEMA,
  clusterDomain: withDefault(
    withRules(
      matching("The DNS domain of the cluster. It cannot be changed.", 180, {
        pattern: String.raw`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`,
        expected: "a DNS name in lower case without a dot at the end",
      }),
      [
        {
          rule: "self == oldSelf",
          message:
            "Expected clusterDomain to be unchanged, because every member's address contains it",
        },
      ],
    ),
    "cluster.local",
  ),
  bootstrap: BOOTSTRAP,
  progressDeadlineSeconds: withDefault(
    intRange(
      "Seconds without progress towards the spec before Progressing becomes " +
        "DeadlineExceeded. The operator keeps trying. Allow more than a new member needs to " +
        "receive all data.",
      [10, 604_800],
    ),
    600,
  ),
  recovery: RECOVERY_SCHEMA,
  rebalanceClients: flag(
    "Whether the operator rebalances client connections after a rolling restart. Each moved " +
      "client is disconnected once more. Off by default.",
  ),
  paused: withDefault(flag("Whether to pause reconciliation. The status is still updated."), false),
  hibernated: withDefault(flag("Whether to stop all members and keep their volumes."), false),
  deletionProtection: withDefault(
    flag(
      "Whether the API server refuses to delete this object, its namespace and its volume " +
        "claims. Enforced by admission policies that are installed with the operator.",
    ),
    false,
  ),
};

/** `spec` */
export const SPEC_SCHEMA = group("The desired state.", SPEC_FIELDS, [
  {
    rule: "!has(self.image) || !has(self.image.digest) || has(self.version)",
    message: "Expected version to be set with image.digest",
  },
]);

export type EnsembleSpec = Value<typeof SPEC_SCHEMA>;
export type VolumeSpec = NonNullable<EnsembleSpec["storage"]["logVolume"]>;
export type ClientServiceSpec = EnsembleSpec["service"]["client"];
export type ExternalServiceSpec = NonNullable<EnsembleSpec["service"]["external"]>;
export type ProbeSpec = EnsembleSpec["probes"]["startup"];
export type ClientTlsRules = Omit<NonNullable<EnsembleSpec["tls"]["client"]>, "secretName">;
export type RecoveryTargetSpec = Value<typeof RESTORE>;
