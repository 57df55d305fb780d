/**
 * Creates, updates and deletes the objects behind a backup object. Objects of somebody else with
 * the same names stay untouched. Those with our labels and no owner are taken over: a restored
 * namespace has such objects.
 */
import { KubeError } from "../../kube/index.ts";
import type { KubeClient, KubeObject, Manifest, ObjectCache } from "../../kube/index.ts";
import type { OptionalObject } from "../desired/backup-monitoring.ts";
import { backupLabels } from "../desired/backup-pods.ts";
import { AppliedChildren, marked } from "../objects/applied-children.ts";
import { isOwnedBy } from "../objects/child-writer.ts";
import { FreshReader, labelsOf, ownersOf } from "../objects/cluster-reader.ts";
import { FIELD_MANAGER, MONITORING } from "../objects/resources.ts";
import { OperatorError } from "../operator-error.ts";
import { childType } from "./resources.ts";

export class OwnedChildren {
  readonly #client: KubeClient;
  readonly #fresh: FreshReader;
  readonly #cache: ObjectCache;
  readonly #applied = new AppliedChildren();
  /** The last applied form of the objects for the Prometheus operator. */
  readonly #monitoring = new Map<string, string>();

  constructor(client: KubeClient, cache: ObjectCache) {
    this.#client = client;
    this.#fresh = new FreshReader(client);
    this.#cache = cache;
  }

  /**
   * Creates a child, or updates it to its wanted form.
   *
   * @throws OperatorError NAME_TAKEN when the object belongs to somebody else; KubeError.
   */
  async put(child: Manifest, ownerUid: string): Promise<void> {
    const type = childType(child.kind);
    const live = this.#cache.get(type, child.metadata);
    if (live !== undefined) assertOurs(live, ownerUid);
    if (this.#applied.isApplied(child, live)) return;
    const manifest = marked(child);
    if (live === undefined) {
      try {
        await this.#client.create(type, manifest, FIELD_MANAGER);
      } catch (error) {
        if (!(error instanceof KubeError) || error.code !== "ALREADY_EXISTS") throw error;
        // Objects without our labels are not in the cache.
        const { namespace = "", name } = child.metadata;
        const fieldSelector = `metadata.name=${name}`;
        const { objects } = await this.#client.list(type, { namespace, fieldSelector });
        for (const object of objects) assertOurs(object, ownerUid);
      }
      return;
    }
    const metadata = { ...manifest.metadata, uid: live.metadata.uid };
    const options = { fieldManager: FIELD_MANAGER, force: true };
    const written = await this.#client.apply(type, { ...manifest, metadata }, options);
    this.#applied.remember(child, written);
  }

  /** Does the same with a child that is wanted, and deletes one that is not. */
  putIf(isWanted: boolean, child: Manifest, ownerUid: string): Promise<void> {
    return isWanted ? this.put(child, ownerUid) : this.remove([child], ownerUid);
  }

  /**
   * Creates, updates or deletes an object for the Prometheus operator, which may not be installed.
   * These objects are not watched, so each wanted form is applied once.
   */
  async putMonitoring(
    { kind, name, manifest }: OptionalObject,
    owner: { readonly namespace: string; readonly uid: string },
  ): Promise<void> {
    const type = MONITORING.find((candidate) => candidate.kind === kind);
    const { namespace, uid } = owner;
    const key = `${kind} ${namespace}/${name} ${uid}`;
    const wanted = JSON.stringify(manifest);
    if (type === undefined || this.#monitoring.get(key) === wanted) return;
    try {
      const live = await this.#fresh.get(type, { namespace, name });
      if (live !== undefined) assertOurs(live, uid);
      if (manifest !== null) {
        const options = { fieldManager: FIELD_MANAGER, force: true };
        await this.#client.apply(type, manifest as Manifest, options);
      } else if (live !== undefined) {
        await this.#client.delete(type, { namespace, name }, { uid: live.metadata.uid });
      }
    } catch (error) {
      // Archiving needs none of this. The Ensemble reports what the API server refuses.
      if (!(error instanceof KubeError || error instanceof OperatorError)) throw error;
      return;
    }
    this.#monitoring.set(key, wanted);
  }

  /** Deletes the children with these names, if they are the owner's. */
  async remove(
    children: readonly Pick<Manifest, "kind" | "metadata">[],
    ownerUid: string,
  ): Promise<void> {
    for (const { kind, metadata } of children) {
      const type = childType(kind);
      const live = this.#cache.get(type, metadata);
      if (live === undefined || !isOurs(live, ownerUid)) continue;
      const { uid } = live.metadata;
      await this.#client.delete(type, live.metadata, { uid, propagation: "Background" });
      this.#applied.forget(uid);
    }
  }
}

/** Whether an object is the child of this owner, or a child that has lost its owner. */
export function isOurs(object: KubeObject, ownerUid: string): boolean {
  if (ownersOf(object).length > 0) return isOwnedBy(object, ownerUid);
  const labels = labelsOf(object.metadata);
  const expected = Object.entries(backupLabels(object.metadata.name));
  return expected.every(([key, value]) => labels[key] === value);
}

function assertOurs(object: KubeObject, ownerUid: string): void {
  if (isOurs(object, ownerUid)) return;
  const what = `${object.kind} ${object.metadata.name}`;
  const problem = `${what} exists and belongs to somebody else: choose another name, or delete it`;
  throw new OperatorError("NAME_TAKEN", problem);
}
