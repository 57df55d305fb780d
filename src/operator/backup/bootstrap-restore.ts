/** Creates the `EnsembleRestore` of a new ensemble that begins with a backup. */
import { KubeError, type KubeObject } from "../../kube/index.ts";
import type { RestoreSpec } from "../api/backup-schemas.ts";
import { API_VERSION } from "../api/ensemble.ts";
import { readAccepted, type Ensemble } from "../api/index.ts";
import { childMetadata } from "../desired/child.ts";
import { hashOf } from "../objects/applied-children.ts";
import { isOwnedBy } from "../objects/child-writer.ts";
import { annotationsOf } from "../objects/cluster-reader.ts";
import { FIELD_MANAGER } from "../objects/resources.ts";
import { awaitsFirstData, readRecord } from "../plan/record.ts";
import type { BackupTools } from "./backup-context.ts";
import { unlessGone } from "./lost-pods.ts";
import { RESTORE } from "./resources.ts";

const SUFFIX = "-bootstrap";

/** Annotation with a digest of `spec.bootstrap.restore`. The restore's own spec may be edited. */
const CREATED_FOR = "ensemble.dev/created-for";

/** Returns the ensemble that a restore bootstraps; null for any other restore. */
export function bootstrappedBy(restore: string): string | null {
  return restore.endsWith(SUFFIX) ? restore.slice(0, -SUFFIX.length) : null;
}

/** Whether `spec.bootstrap.restore` has changed since a restore was created, and still matters. */
export function isSuperseded(restore: KubeObject, { spec, status }: Ensemble): boolean {
  const digest = annotationsOf(restore)[CREATED_FOR];
  if (digest === undefined || status?.phase !== undefined) return false;
  return digest !== hashOf([spec.bootstrap.restore]);
}

/** Whether a new ensemble starts empty if a restore finds no archive of its name. */
export function allowsEmpty(restore: RestoreSpec, ensemble: Ensemble): boolean {
  const { backup, archive, time, zxid, before } = restore;
  if ((backup ?? archive ?? time ?? zxid ?? before) !== undefined) return false;
  return (
    ensemble.spec.bootstrap.restore?.allowEmpty === true && awaitsFirstData(readRecord(ensemble))
  );
}

/** Does nothing for an ensemble that has data. */
export async function syncBootstrapRestore(
  object: KubeObject,
  { client, cache }: BackupTools,
): Promise<void> {
  if (object.metadata["deletionTimestamp"] !== undefined) return;
  const fields = readAccepted(object);
  const { restore } = fields.spec.bootstrap;
  if (!awaitsFirstData(readRecord(fields))) return;
  const { name: ensemble, namespace = "", uid } = object.metadata;
  const name = `${ensemble}${SUFFIX}`;
  const live = cache.get(RESTORE, { namespace, name });
  if (live !== undefined && isOwnedBy(live, uid) && isSuperseded(live, fields)) {
    await unlessGone(client.delete(RESTORE, live.metadata, { uid: live.metadata.uid }));
  }
  // What is read during hibernation would be outdated when the ensemble starts.
  if (live !== undefined || restore === undefined || fields.spec.hibernated) return;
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
