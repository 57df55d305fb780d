/** Creates the `EnsembleRestore` of a new ensemble that begins with a backup. */
import { KubeError, type KubeObject } from "../../kube/index.ts";
import type { RestoreSpec } from "../api/backup-schemas.ts";
import { API_VERSION } from "../api/ensemble.ts";
import { readAccepted, type Ensemble } from "../api/index.ts";
import { BOOTSTRAP_SUFFIX } from "../desired/backup-children.ts";
import { childMetadata } from "../desired/child.ts";
import { hashOf } from "../objects/applied-children.ts";
import { isOwnedBy } from "../objects/child-writer.ts";
import { annotationsOf, isBeingDeleted, ownersOf } from "../objects/cluster-reader.ts";
import { FIELD_MANAGER } from "../objects/resources.ts";
import { isBootstrapping } from "../plan/record.ts";
import { hasTarget, type BackupTools } from "./backup-context.ts";
import { repeatedReport } from "./backup-object.ts";
import { unlessGone } from "./lost-pods.ts";
import { RESTORE } from "./resources.ts";

/** Annotation with a digest of `spec.bootstrap.restore`. The restore's own spec may be edited. */
const CREATED_FOR = "ensemble.dev/created-for";

/** Returns the ensemble that a restore bootstraps; null for any other restore. */
export function bootstrappedBy(restore: string): string | null {
  return restore.endsWith(BOOTSTRAP_SUFFIX) ? restore.slice(0, -BOOTSTRAP_SUFFIX.length) : null;
}

/** Whether `spec.bootstrap.restore` has changed since a restore was created, and still matters. */
export function isSuperseded(restore: KubeObject, ensemble: Ensemble): boolean {
  const { spec, status } = ensemble;
  const digest = annotationsOf(restore)[CREATED_FOR];
  // A member that waits for data could not start without any restore.
  const isNeeded = status?.phase !== undefined && spec.bootstrap.restore === undefined;
  if (digest === undefined || isNeeded || !isBootstrapping(ensemble)) return false;
  return digest !== hashOf([spec.bootstrap.restore]);
}

/** Whether a restore was created for an earlier `Ensemble`. Velero drops its owner. */
export function isLeftOver(restore: KubeObject, ensembleUid: string): boolean {
  if (isOwnedBy(restore, ensembleUid)) return false;
  const isBootstrap =
    CREATED_FOR in annotationsOf(restore) && bootstrappedBy(restore.metadata.name) !== null;
  return isBootstrap || ownersOf(restore).some(({ kind }) => kind === "Ensemble");
}

/** Whether a new ensemble starts empty if a restore finds no archive of its name. */
export function allowsEmpty(restore: RestoreSpec, ensemble: Ensemble): boolean {
  if (hasTarget(restore) || restore.archive !== undefined) return false;
  return ensemble.spec.bootstrap.restore?.allowEmpty === true && isBootstrapping(ensemble);
}

/** Does nothing for an ensemble that has data. */
export async function syncBootstrapRestore(
  object: KubeObject,
  { client, cache }: BackupTools,
): Promise<void> {
  if (isBeingDeleted(object)) return;
  const fields = readAccepted(object);
  const { bootstrap, hibernated, paused } = fields.spec;
  const { restore } = bootstrap;
  if (!isBootstrapping(fields) || paused) return;
  const { name: ensemble, namespace = "", uid } = object.metadata;
  const name = `${ensemble}${BOOTSTRAP_SUFFIX}`;
  const live = cache.get(RESTORE, { namespace, name });
  if (live !== undefined) {
    // A restore that has ended can no longer confirm its verdict.
    const isSpent = isSuperseded(live, fields) || repeatedReport(live) !== null;
    if (!(isOwnedBy(live, uid) ? isSpent : isLeftOver(live, uid) && restore)) return;
    const seen = { uid: live.metadata.uid, resourceVersion: live.metadata.resourceVersion };
    await unlessGone(client.delete(RESTORE, live.metadata, seen));
  }
  if (live !== undefined || restore === undefined || hibernated) return;
  const annotations = { [CREATED_FOR]: hashOf([restore]) };
  const common = fields.spec.commonMetadata;
  const owner = { kind: object.kind, name: ensemble, namespace, uid, common };
  const manifest = {
    apiVersion: API_VERSION,
    kind: RESTORE.kind,
    metadata: { ...childMetadata(owner, name, { labels: {}, annotations }) },
    spec: { ensemble, ...restore, allowEmpty: undefined },
  };
  try {
    await client.create(RESTORE, manifest, FIELD_MANAGER);
  } catch (error) {
    // The cache may be behind.
    if (!(error instanceof KubeError) || error.code !== "ALREADY_EXISTS") throw error;
  }
}
