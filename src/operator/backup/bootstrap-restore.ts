/** Creates the `EnsembleRestore` of a new ensemble that begins with a backup. */
import { KubeError, type KubeObject } from "../../kube/index.ts";
import { API_VERSION } from "../api/ensemble.ts";
import { readFields } from "../api/index.ts";
import { childMetadata } from "../desired/child.ts";
import { FIELD_MANAGER } from "../objects/resources.ts";
import { awaitsFirstData, readRecord } from "../plan/record.ts";
import type { BackupTools } from "./backup-context.ts";
import { RESTORE } from "./resources.ts";

const SUFFIX = "-bootstrap";

/** Returns the ensemble that a restore bootstraps; null for any other restore. */
export function bootstrappedBy(restore: string): string | null {
  return restore.endsWith(SUFFIX) ? restore.slice(0, -SUFFIX.length) : null;
}

/** Does nothing for any other ensemble. */
export async function createBootstrapRestore(
  object: KubeObject,
  { client, cache }: BackupTools,
): Promise<void> {
  if (object.metadata["deletionTimestamp"] !== undefined) return;
  const fields = readFields(object, object.metadata.name);
  const { restore } = fields.spec.bootstrap;
  if (restore === undefined || !awaitsFirstData(readRecord(fields))) return;
  const { name: ensemble, namespace = "", uid } = object.metadata;
  const name = `${ensemble}${SUFFIX}`;
  if (cache.get(RESTORE, { namespace, name }) !== undefined) return;
  const common = fields.spec.commonMetadata;
  const owner = { kind: object.kind, name: ensemble, namespace, uid, common };
  const manifest = {
    apiVersion: API_VERSION,
    kind: RESTORE.kind,
    metadata: { ...childMetadata(owner, name, { labels: {} }) },
    spec: { ensemble, ...restore },
  };
  try {
    await client.create(RESTORE, manifest, FIELD_MANAGER);
  } catch (error) {
    // The cache may be behind.
    if (!(error instanceof KubeError) || error.code !== "ALREADY_EXISTS") throw error;
  }
}
