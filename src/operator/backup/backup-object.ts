/** Reads the spec and writes the status of the backup resources. */
import { KubeError } from "../../kube/index.ts";
import type { EventNote, KubeClient, KubeObject, ResourceType } from "../../kube/index.ts";
import type { RecoveryPointStatus, PhaseStatus, StoreStatus } from "../api/backup-status.ts";
import type { ConditionStatus } from "../api/conditions.ts";
import type { BackupOwner } from "../desired/backup-children.ts";
import { canonicalJson } from "../objects/canonical-json.ts";
import { FIELD_MANAGER } from "../objects/resources.ts";

/** What the operator reports about an object. */
export interface Report {
  readonly phase: string;
  readonly message: string;
  /** More fields of the status. Fields that are left out stay as they were. */
  readonly facts?: object;
  /** Whether it is worth an Event. @default true for Refused, Failed and NotListed */
  readonly isWarning?: boolean;
  /** True if the operator has failed, so that the phase is only the last known one. */
  readonly hasFailed?: boolean;
  /** A condition that is independent of the phase. If left out, it stays as it was. */
  readonly condition?: ReportedCondition;
}

export interface ReportedCondition {
  readonly type: string;
  readonly status: ConditionStatus;
  readonly reason: string;
  readonly message: string;
}

/** The condition of each kind, and the phases in which it is true. */
const CONDITION_OF: Readonly<Record<string, readonly [type: string, ...phases: string[]]>> = {
  EnsembleBackupStore: ["Listed", "Listed"],
  EnsembleBackupSchedule: ["Archiving", "Archiving"],
  EnsembleBackup: ["Complete", "Complete"],
  EnsembleRestore: ["Complete", "Complete"],
};

/** For GitOps tools: the phases that count as ready, and those that need manual intervention. */
const READY = ["Listed", "Archiving", "Suspended", "Complete"];
const STALLED = ["Refused", "Failed", "NotListed"];

/** How a LimitRange rejects a pod. It admits the members, so their resources are within it. */
const OUT_OF_RANGE = /(minimum \S+|maximum memory) usage per|limit to request ratio per/u;

/** Returns an object with its spec. */
export function readOwner<Spec>(object: KubeObject): BackupOwner<Spec> {
  const { kind, metadata } = object;
  const { name, namespace = "", uid } = metadata;
  const { memberResources } = readStatus(object);
  return { kind, name, namespace, uid, spec: object["spec"] as Spec, memberResources };
}

/** Returns the status; empty before the first report. */
export function readStatus(object: KubeObject): PhaseStatus & RecoveryPointStatus {
  return object["status"] ?? {};
}

/** Returns a finished object's last report, to refresh its generation and conditions. */
export function repeatedReport(object: KubeObject): Report | null {
  const { phase = "", conditions: [first] = [] } = readStatus(object);
  const hasEnded = phase === "Complete" || phase === "Failed";
  return hasEnded ? { phase, message: first?.message ?? "" } : null;
}

/** Returns the warning Event for a report; null if the status already has that message. */
export function warningOf(object: KubeObject, next: Report): EventNote | null {
  const { phase, message, isWarning = STALLED.includes(phase) } = next;
  if (!isWarning || readStatus(object).conditions?.[0]?.message === message) return null;
  const reason = next.hasFailed ? "OperatorFails" : phase === "Archiving" ? "UpkeepFailed" : phase;
  return { type: "Warning", reason, action: "Reconcile", note: message };
}

/** Writes a report into the status, if it has changed. @throws KubeError CONFLICT if stale. */
export async function report(
  client: KubeClient,
  type: ResourceType,
  object: KubeObject,
  {
    phase,
    message,
    facts = {},
    isWarning,
    hasFailed = false,
    condition,
    wallMs,
  }: Report & { readonly wallMs: number },
): Promise<void> {
  const { conditions = [], ...before } = readStatus(object);
  const [conditionType = "", ...truePhases] = CONDITION_OF[object.kind] ?? [];
  const now = new Date(wallMs).toISOString().replace(/\.[0-9]{3}Z$/u, "Z");
  const { generation } = object.metadata as { readonly generation?: number };
  const truths = {
    [conditionType]: !hasFailed && truePhases.includes(phase),
    Ready: !hasFailed && READY.includes(phase),
    Stalled:
      hasFailed || STALLED.includes(phase) || (phase === "NotArchiving" && isWarning === true),
  };
  const stamp = (one: ReportedCondition) => {
    const old = conditions.find(({ type, status }) => type === one.type && status === one.status);
    const lastTransitionTime = old?.lastTransitionTime ?? now;
    return { ...one, observedGeneration: generation ?? 0, lastTransitionTime };
  };
  const built = Object.entries(truths).map(([type, isTrue]) =>
    stamp({ type, status: isTrue ? "True" : "False", reason: phase, message }),
  );
  const others = condition ? [stamp(condition)] : conditions.filter((one) => !(one.type in truths));
  const next = {
    ...before,
    ...facts,
    ...(OUT_OF_RANGE.test(message) && { memberResources: true }),
    phase,
    observedGeneration: generation ?? 0,
    conditions: [...built, ...others],
  };
  if (canonicalJson(object["status"]) === canonicalJson(next)) return;
  const { apiVersion, kind, metadata } = object;
  const { name, namespace = "", uid, resourceVersion } = metadata;
  const apply = (status: unknown) =>
    client.apply(
      type,
      { apiVersion, kind, metadata: { name, namespace, uid, resourceVersion }, status },
      { fieldManager: FIELD_MANAGER, force: true, subresource: "status" },
    );
  await apply(next).catch((error: unknown) => {
    // The CRD may be older than the operator.
    if (!(error instanceof KubeError) || !error.isSchemaViolation) throw error;
    const archives = (next as StoreStatus).archives?.map((one) => {
      return { ...one, sizeBytes: undefined, latest: undefined };
    });
    const added = ["memberResources", "archiveEnds", "firstId", "refusedTime"];
    return apply({
      ...next,
      archives,
      ...Object.fromEntries(added.map((name) => [name, undefined])),
    });
  });
}
