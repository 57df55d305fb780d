/** Alerts about the limits of a server's process, and about the operator. */
import type { Alert } from "../alert.ts";
import { FILES_USED, HEAP_USED, MEMORY_USED } from "../expressions.ts";
import { doctor, patchSpec, largeParents, searchAllLogs, status, top } from "./steps.ts";

const memoryRunsOut: Alert = {
  name: "EnsembleMemoryRunsOut",
  source: "member",
  severity: "warning",
  expression: `${MEMORY_USED} > $<memoryPercent> or ${HEAP_USED} > $<memoryPercent>`,
  minutes: 10,
  condition: "a member uses more than 85 % of its memory or heap",
  summary: "Member $member of $ensemble uses {{ $value | humanizePercentage }} of its memory",
  meaning:
    "The process uses more than 85 % of its container's or machine's memory, usually for data. " +
    "With the label `area=heap`, the JavaScript heap is that full instead. It holds sessions, " +
    "connections and watches, but no data.",
  impact:
    "At the limit the member is OOM-killed. All members hold the same data, so all may follow.",
  diagnosis: [
    { text: "Check the memory, the heap limit and swap.", ...doctor },
    { text: "Find subtrees with many znodes.", ...largeParents },
    { text: "If it is the heap, find the clients with many watches.", ...top },
  ],
  mitigation: [
    {
      text: "Raise the limit first, here to 4Gi. The members restart one at a time.",
      kubernetes: [patchSpec({ resources: { limits: { memory: "4Gi" } } })],
    },
    {
      text:
        "Outside Kubernetes, raise the limit of the service or container, and restart one member " +
        "at a time. For a larger heap, set `NODE_OPTIONS=--max-old-space-size=4096`.",
    },
    { text: "Then stop the growth: delete what is not needed, and set a quota on its subtree." },
  ],
  pages: ["security/limits.md", "operate/capacity.md"],
};

const dataFillsMemory: Alert = {
  name: "EnsembleDataFillsMemory",
  source: "member",
  severity: "warning",
  expression:
    "ensemble_data_memory_bytes{$scope} / ensemble_data_memory_max_bytes{$scope} " +
    ">= $<dataRoomPercent>",
  minutes: 2,
  condition: "data memory usage has reached 80 % of its limit",
  summary: "$ensemble uses {{ $value | humanizePercentage }} of its data memory limit",
  meaning:
    "The leader limits the data to what fits into the smallest voter's memory, and 80 % of that " +
    "is used. Sessions and watches count too.",
  impact:
    "At the limit, writes that add data fail with `QuotaExceeded`. Reads, deletions, " +
    "sessions and locks still work.",
  diagnosis: [
    {
      text:
        "See the limit, the voter that sets it, and the largest subtrees. The metric " +
        "`ensemble_subtree_memory_bytes` has them too.",
      ...status,
    },
    {
      text: "Check the leader's log for rejected writes.",
      ...searchAllLogs("The data nears|Write refused"),
    },
  ],
  mitigation: [
    { text: "Delete what is not needed. Writes work again at once." },
    {
      text:
        "If sessions and watches take most, stop the clients that " +
        "`ensemble sessions --sort watches` lists first.",
    },
    {
      text: "Or raise the limit, here to 4Gi. The members restart one at a time.",
      kubernetes: [patchSpec({ resources: { limits: { memory: "4Gi" } } })],
    },
    {
      text:
        "Outside Kubernetes, raise the limit of each voter's service or container. If " +
        "`ensemble.memoryLimitInMb` is set, or `status` names the JavaScript heap, raise that " +
        "key or `--max-old-space-size`, and restart one member at a time.",
    },
    { text: "Then set a quota on the subtree that grew, so that it cannot use all the memory." },
  ],
  pages: ["security/limits.md"],
};

const filesRunOut: Alert = {
  name: "EnsembleFilesRunOut",
  source: "member",
  severity: "warning",
  expression: `${FILES_USED} > $<filesPercent>`,
  minutes: 10,
  condition: "a member uses more than 80 % of its file descriptors",
  summary:
    "Member $member of $ensemble uses {{ $value | humanizePercentage }} of its file descriptors",
  meaning: "The process uses more than 80 % of its file descriptors. Each connection takes one.",
  impact: "Near the limit the member rejects new clients. It reserves 128 file descriptors.",
  diagnosis: [
    { text: "See which addresses hold many connections.", ...doctor },
    { text: "See what these clients do.", ...top },
  ],
  mitigation: [
    { text: "One program leaks connections: restart it, and set `maxClientCnxns`." },
    {
      text:
        "The connections are legitimate: raise the limit, and restart one member at a time. It " +
        "is `LimitNOFILE` in systemd, `ulimit -n` in a shell, and a setting of the container " +
        "runtime on Kubernetes.",
    },
  ],
  pages: ["security/limits.md"],
};

const OPERATOR_PODS = "-n $NS -l app.kubernetes.io/name=ensemble-operator";

const operatorDown: Alert = {
  name: "EnsembleOperatorDown",
  source: "operator",
  severity: "warning",
  // Any other label of a scrape, such as `node`, may tell the standby from the leader.
  expression:
    "max by (cluster, namespace, service, $group, controller, name) " +
    "(leader_election_master_status{$scope}) == 0",
  firesWithout: "leader_election_master_status",
  // Shorter than the five minutes between the starts of a crashing pod, which may lead briefly.
  minutes: 3,
  condition: "no operator leads",
  summary: "No Ensemble operator leads",
  meaning:
    "No replica of the operator holds its Lease. With the rules of the operator's chart, the " +
    "alert also fires if Prometheus scrapes no replica.",
  impact:
    "Members keep serving. But no Ensemble is scaled, healed, upgraded or restored, no " +
    "certificate is renewed, and the operator's other alerts are silent.",
  diagnosis: [
    {
      text: "See whether the operator's pods run, and who holds the Lease.",
      kubernetes: [`kubectl get pods ${OPERATOR_PODS}`, "kubectl get leases -n $NS"],
    },
    {
      text: "Read why they cannot hold it.",
      kubernetes: [
        `kubectl logs ${OPERATOR_PODS} --tail=200 | grep -E 'renew the lease|Lost leadership'`,
      ],
    },
  ],
  mitigation: [
    {
      text:
        "No pod runs: scale the Deployment up, or fix what its Events name. After OOMKilled, " +
        "raise the chart's `resources.limits.memory`.",
      kubernetes: [`kubectl describe pods ${OPERATOR_PODS}`],
    },
    { text: "The error is Forbidden: let the operator's Role get, create and update its Lease." },
    {
      text:
        "The error is a timeout or status 429, or names a webhook: fix the API server, its flow " +
        "control or that webhook. A replica then leads within 20 seconds.",
    },
    {
      text:
        "The Lease has a holder that renews it: Prometheus does not scrape the operator's " +
        "Service. Set the chart's `metrics.serviceMonitor` and `metrics.labels`.",
    },
  ],
  pages: ["kubernetes/operator.md"],
};

const operatorFails: Alert = {
  name: "EnsembleOperatorFails",
  source: "operator",
  severity: "warning",
  expression: "increase(controller_runtime_reconcile_errors_total{$scope}[10m]) > 0",
  minutes: 15,
  condition: "the operator keeps failing",
  summary: "The Ensemble operator $member keeps failing",
  meaning: "The operator repeatedly fails to reconcile at least one Ensemble.",
  impact:
    "Members keep serving. But that Ensemble is not scaled, healed or upgraded, and its " +
    "certificates are not renewed.",
  diagnosis: [
    {
      text: "Read the error in the operator's pod. Its `key` names the Ensemble.",
      kubernetes: ["kubectl logs -n $NS $POD | grep 'Work failed'"],
    },
    {
      text: "See which Ensembles are not ready.",
      kubernetes: ["kubectl get ensembles -A -o wide"],
    },
  ],
  mitigation: [
    {
      text:
        "The error is Forbidden: the operator's Role lacks a permission, often after an upgrade " +
        "with `rbac.create=false`. Grant the permission that the error names.",
    },
    {
      text:
        "The error names a webhook, or the API server is unreachable: fix that. The operator " +
        "retries within five minutes.",
    },
  ],
  pages: ["kubernetes/operator.md"],
};

const namespaceSuspended: Alert = {
  name: "EnsembleNamespaceSuspended",
  source: "operator",
  severity: "warning",
  expression: "max without (job, instance, pod) (ensemble_operator_namespace_suspended{$scope})",
  minutes: 5,
  condition: "a namespace does not fit the operator's memory",
  summary: "The Ensemble operator has suspended the namespace {{ $labels.object }}",
  meaning:
    "The operator's caches were full, and this namespace used most of them. It has too many " +
    "large objects of the operator's kinds or with its labels, or the fleet has outgrown the " +
    "operator's memory limit.",
  impact:
    "Its pods keep running, and its tenants keep their logins. But nothing in it is scaled, " +
    "healed, upgraded or restored, no certificate is renewed, and its statuses are out of date.",
  diagnosis: [
    {
      text: "Find the namespace.",
      kubernetes: ["kubectl get events -A --field-selector reason=NamespaceSuspended"],
    },
    {
      text: "With `NS` set to it, look for objects that do not belong there.",
      kubernetes: [
        "kubectl get all,configmaps,pvc,networkpolicies,pdb,serviceaccounts -n $NS " +
          "-l 'app.kubernetes.io/name in (ensemble,ensemble-backup)'",
        "kubectl get ensembles,ensembletenants,ensemblerestores -n $NS",
        "kubectl get ensemblebackups,ensemblebackupschedules,ensemblebackupstores -n $NS",
      ],
    },
  ],
  mitigation: [
    { text: "Delete those objects. The operator checks every minute whether the namespace fits." },
    { text: "All of them are needed: raise the chart's `resources.limits.memory`." },
    {
      text:
        "The operator logs `Cannot measure a namespace`: restore the permission that the error " +
        "names, or restart the operator.",
    },
  ],
  pages: ["kubernetes/operator.md"],
};

const stalled: Alert = {
  name: "EnsembleStalled",
  source: "operator",
  severity: "warning",
  expression:
    "max without (job, instance, pod, reason) " +
    '(ensemble_operator_condition{$scope,type="Stalled",status="True"})',
  minutes: 15,
  condition: "an Ensemble cannot reach its spec",
  summary: "{{ $labels.object }} cannot reach its spec",
  meaning:
    "The spec is invalid, Kubernetes rejects a change, an object's name is taken, reconciliation " +
    "keeps failing, or the progress deadline has passed.",
  impact: "The edited spec is not in effect. Repairs that do not depend on it continue.",
  diagnosis: [
    { text: "Find the Ensemble.", kubernetes: ["kubectl get ensembles --all-namespaces"] },
    { text: "Read the message of the Stalled condition.", kubernetes: status.kubernetes },
  ],
  mitigation: [{ text: "Correct the field, quota or policy that it names. The operator retries." }],
  pages: ["kubernetes/operator.md"],
};

const upgradeFailed: Alert = {
  name: "EnsembleUpgradeFailed",
  source: "operator",
  severity: "warning",
  expression:
    "max without (job, instance, pod) " +
    '(ensemble_operator_condition{$scope,type="Upgraded",reason="UpgradeFailed"})',
  minutes: 5,
  condition: "a failed upgrade halts the fleet",
  summary: "The upgrade of {{ $labels.object }} has failed",
  meaning: "The Ensemble became degraded, or made no progress, after it got a new default image.",
  impact: "It may lack a voter. Ensembles whose upgrade has not started keep their image.",
  diagnosis: [
    { text: "See which Ensembles wait for it.", kubernetes: ["kubectl ensemble list -A"] },
    { text: "Find the cause.", kubernetes: status.kubernetes },
  ],
  mitigation: [
    {
      text:
        "The image is at fault: roll back the operator's chart, or upgrade it to a corrected " +
        "image. The operator repairs the Ensemble.",
    },
    { text: "Something else is: fix that. The upgrade completes, and the others continue." },
    {
      text: "To continue without it, pin its `spec.version`. Another Ensemble then gets the image.",
    },
  ],
  pages: ["kubernetes/upgrades.md"],
};

export const processAlerts = [
  ...[memoryRunsOut, dataFillsMemory, filesRunOut],
  ...[operatorDown, operatorFails, namespaceSuspended, stalled, upgradeFailed],
];
