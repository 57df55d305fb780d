/** Keeps the archiver of an `EnsembleBackupSchedule` running, and reports what it has archived. */
import type { KubeObject, Manifest, WorkResult } from "../../kube/index.ts";
import type { ScheduleSpec } from "../api/backup-schemas.ts";
import { archiverName, buildArchiver } from "../desired/backup-children.ts";
import { buildArchiverMonitoring, buildArchiverService } from "../desired/backup-monitoring.ts";
import { buildBackupPolicy } from "../desired/backup-policy.ts";
import { findMountFailure } from "../objects/pod-failures.ts";
import { isPodReady } from "../objects/pod-status.ts";
import { findEnsemble, findStore, type BackupTools } from "./backup-context.ts";
import { readOwner, type Report } from "./backup-object.ts";
import { findPod, isUnschedulable, lostNodeOf, troubleOf } from "./backup-pods.ts";
import { checkSchedule } from "./check-times.ts";
import { refusalOfDeployment } from "./pod-refusals.ts";
import { DEPLOYMENT, STORE } from "./resources.ts";

/** Pause between two looks at the archiver. */
const LOOK_MS = 15_000;

/** The part of the archiver's own report that the status has, too. */
interface ArchiverReport {
  readonly ensemble: string | null;
  readonly from: string | null;
  readonly to: string | null;
  readonly gaps: readonly unknown[];
  readonly lastBaseTime: string | null;
  readonly lastVerifiedTime: string | null;
  readonly lastError: string | null;
}

/** @throws Refusal, OperatorError, KubeError. */
export async function reconcileSchedule(
  object: KubeObject,
  tools: BackupTools,
): Promise<WorkResult & { readonly report: Report }> {
  const owner = readOwner<ScheduleSpec>(object);
  const { namespace, spec, uid } = owner;
  if (tools.cache.get(STORE, { namespace, name: spec.store }) === undefined) {
    const metadata = { namespace, name: archiverName(owner.name) };
    await tools.children.remove([{ kind: DEPLOYMENT.kind, metadata }], uid);
  }
  checkSchedule(spec);
  const { ensemble } = findEnsemble(tools, owner);
  const store = findStore(tools, spec.store, namespace);
  const child = buildArchiver(owner, { ensemble, store, image: tools.image }) as Manifest;
  await tools.children.put(child, uid);
  await tools.children.put(buildArchiverService(owner) as Manifest, uid);
  const { name } = child.metadata;
  const policy = buildBackupPolicy(owner, name, ensemble, "monitoring") as Manifest;
  await tools.children.putIf(ensemble.spec.networkPolicy.enabled, policy, uid);
  for (const object of buildArchiverMonitoring(owner, ensemble)) {
    await tools.children.putMonitoring(object, owner);
  }
  if (spec.suspended) {
    return { report: { phase: "Suspended", message: "spec.suspended is true" } };
  }
  const pod = findPod(tools.cache, { namespace, instance: name });
  const refusal = refusalOfDeployment(tools.cache.get(DEPLOYMENT, { namespace, name }));
  if (pod === undefined && refusal !== null) {
    const report = { phase: "NotArchiving", message: refusal, isWarning: true };
    return { report, requeueAfterMs: LOOK_MS };
  }
  const failure = await findMountFailure(tools.client, pod, tools.timers.wallMs());
  if (failure !== null) {
    const report = { phase: "NotArchiving", message: failure, isWarning: true };
    return { report, requeueAfterMs: LOOK_MS };
  }
  return { report: await look(pod, tools), requeueAfterMs: LOOK_MS };
}

async function look(pod: KubeObject | undefined, { ask }: BackupTools): Promise<Report> {
  let seen: ArchiverReport;
  try {
    seen = (await ask(pod, "/status")) as ArchiverReport;
  } catch {
    const message = troubleOf(pod) ?? "The archiver is starting";
    const isStuck = lostNodeOf(pod) !== null || isUnschedulable(pod);
    return { phase: isStuck ? "NotArchiving" : "Starting", message, isWarning: isStuck };
  }
  const facts = {
    ...present({ archive: seen.ensemble, from: seen.from }),
    gaps: seen.gaps.length,
    ...present({ lastBaseTime: seen.lastBaseTime, lastVerifiedTime: seen.lastVerifiedTime }),
  };
  const isWarning = seen.lastError !== null;
  if (isPodReady(pod)) {
    const message = seen.lastError ?? "Every transaction is archived within seconds";
    return { phase: "Archiving", message, facts, isWarning };
  }
  // Only here, because the end moves all the time while the archiver works.
  const end = seen.to === null ? "" : `The archive ends at ${seen.to}. `;
  const message = `${end}${seen.lastError ?? "The archiver is connecting"}`;
  return {
    phase: "NotArchiving",
    message,
    facts: { ...facts, ...present({ to: seen.to }) },
    isWarning,
  };
}

function present(fields: Readonly<Record<string, string | null>>): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));
}
