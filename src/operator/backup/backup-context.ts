/** What the reconcilers of backup objects share: their tools, and the objects that they name. */
import type { KubeClient, KubeObject, ObjectCache } from "../../kube/index.ts";
import type { Timers } from "../../system/index.ts";
import type { BackupSpec, StoreSpec } from "../api/backup-schemas.ts";
import { readFields, type Ensemble } from "../api/index.ts";
import type { MomentSpec } from "../api/spec-schema.ts";
import { findAdditionProblems } from "../desired/addition-problems.ts";
import type { BackupContext } from "../desired/backup-children.ts";
import { RESERVED_IN_BACKUPS } from "../desired/backup-pods.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import { readOwner, readStatus } from "./backup-object.ts";
import type { OwnedChildren } from "./owned-children.ts";
import { BACKUP, STORE } from "./resources.ts";

export interface BackupTools {
  readonly client: KubeClient;
  readonly cache: ObjectCache;
  readonly children: OwnedChildren;
  readonly timers: Timers;
  /** The operator's own image. */
  readonly image: string;
  /** Returns a page of a pod as JSON; rejects when the pod does not answer in time. */
  readonly ask: (pod: KubeObject | undefined, path: string) => Promise<unknown>;
  /** Makes the operator look at an ensemble. */
  readonly wake: (ensemble: string) => void;
}

/** An object that is named but cannot be used. The message is for the user. */
export class Refusal extends Error {
  override readonly name = "Refusal";
}

/** Returns the ensemble that an object names. @throws Refusal */
export function findEnsemble(
  { cache }: BackupTools,
  { namespace, spec }: { readonly namespace: string; readonly spec: { readonly ensemble: string } },
): { readonly object: KubeObject; readonly ensemble: Ensemble } {
  const object = cache.get(ENSEMBLE, { namespace, name: spec.ensemble });
  if (object === undefined) throw new Refusal(`There is no Ensemble ${spec.ensemble}`);
  return { object, ensemble: readFields(object, spec.ensemble) };
}

/** Returns the store of an archive. @throws Refusal */
export function findStore(
  { cache }: BackupTools,
  name: string,
  namespace: string,
): BackupContext["store"] {
  const object = cache.get(STORE, { namespace, name });
  if (object === undefined) throw new Refusal(`There is no EnsembleBackupStore ${name}`);
  const { spec } = readOwner<StoreSpec>(object);
  const problems = findAdditionProblems(spec.podTemplate ?? {}, RESERVED_IN_BACKUPS);
  if (problems.length === 0) return { name, spec };
  const fields = problems.map((problem) => `spec.podTemplate.${problem}`);
  throw new Refusal(`EnsembleBackupStore ${name}: ${fields.join("; ")}`);
}

/** The archive and the transaction that a moment names, as far as it does. */
export interface FoundMoment {
  readonly store: BackupContext["store"];
  readonly archive: string | null;
  readonly zxid: string | null;
}

/** Finds the archive of a moment. @throws Refusal */
export function findMoment(
  tools: BackupTools,
  { backup, store, archive }: MomentSpec,
  namespace: string,
): FoundMoment {
  if (backup === undefined) {
    const found = findStore(tools, store ?? "", namespace);
    return { store: found, archive: archive ?? null, zxid: null };
  }
  const object = tools.cache.get(BACKUP, { namespace, name: backup });
  if (object === undefined) throw new Refusal(`There is no EnsembleBackup ${backup}`);
  const status = readStatus(object);
  const { archive: name, zxid } = status;
  if (status.phase !== "Complete" || name === undefined || zxid === undefined) {
    throw new Refusal(`EnsembleBackup ${backup} is not complete`);
  }
  const { spec } = readOwner<BackupSpec>(object);
  return { store: findStore(tools, spec.store, namespace), archive: name, zxid };
}
