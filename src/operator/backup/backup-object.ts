/** Objects of the kinds for backups: what users want, and what the operator reports. */
import type { EventNote, KubeClient, KubeObject, ResourceType } from "../../kube/index.ts";
import type { MomentStatus, PhaseStatus } from "../api/backup-status.ts";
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
}

/** The condition of each kind, and the phases in which it is true. */
const CONDITION_OF: Readonly<Record<string, readonly [type: string, ...phases: string[]]>> = {
  EnsembleBackupStore: ["Listed", "Listed"],
  EnsembleBackupSchedule: ["Archiving", "Archiving"],
  EnsembleBackup: ["Complete", "Complete"],
  EnsembleRestore: ["Complete", "Complete"],
};

/** Returns an object with its specification. */
export function readOwner<Spec>({ kind, metadata, ...rest }: KubeObject): BackupOwner<Spec> {
  const { name, namespace = "", uid } = metadata;
  return { kind, name, namespace, uid, spec: rest["spec"] as Spec };
}

/** Returns the status; empty before the first report. */
export function readStatus(object: KubeObject): PhaseStatus & MomentStatus {
  return object["status"] ?? {};
}

/** Returns the Event for a report about trouble; null if the status has said that already. */
export function warningOf(object: KubeObject, next: Report): EventNote | null {
  const { phase, message, isWarning = ["Refused", "Failed", "NotListed"].includes(phase) } = next;
  if (!isWarning || readStatus(object).conditions?.[0]?.message === message) return null;
  const reason = phase === "Archiving" ? "UpkeepFailed" : phase;
  return { type: "Warning", reason, action: "Reconcile", note: message };
}

/** Writes a report into the status of an object, if it says something new. */
export async function report(
  client: KubeClient,
  type: ResourceType,
  object: KubeObject,
  { phase, message, facts = {}, wallMs }: Report & { readonly wallMs: number },
): Promise<void> {
  const { conditions = [], ...before } = readStatus(object);
  const [conditionType = "", ...truePhases] = CONDITION_OF[object.kind] ?? [];
  const status: ConditionStatus = truePhases.includes(phase) ? "True" : "False";
  const [old] = conditions;
  const now = new Date(wallMs).toISOString().replace(/\.[0-9]{3}Z$/u, "Z");
  const { generation } = object.metadata as { readonly generation?: number };
  const condition = {
    type: conditionType,
    status,
    observedGeneration: generation ?? 0,
    lastTransitionTime: old?.status === status ? old.lastTransitionTime : now,
    reason: phase,
    message,
  };
  const next = {
    ...before,
    ...facts,
    phase,
    observedGeneration: generation ?? 0,
    conditions: [condition],
  };
  if (canonicalJson(object["status"]) === canonicalJson(next)) return;
  const { apiVersion, kind, metadata } = object;
  const { name, namespace = "", uid } = metadata;
  await client.apply(
    type,
    { apiVersion, kind, metadata: { name, namespace, uid }, status: next },
    { fieldManager: FIELD_MANAGER, force: true, subresource: "status" },
  );
}
