/**
 * The operator's finalizer on an ensemble or a restore. All field managers share one list of
 * finalizers. If an ensemble was created from an exported one, somebody else added the operator's
 * finalizer, and the operator must still be able to remove it.
 */
import type { KubeClient, KubeObject, ResourceType } from "../../kube/index.ts";
import { ENSEMBLE, FIELD_MANAGER, FINALIZER } from "./resources.ts";

export function hasFinalizer(object: KubeObject): boolean {
  return finalizersOf(object).includes(FINALIZER);
}

export async function addFinalizer(
  client: KubeClient,
  { apiVersion, kind, metadata }: KubeObject,
  type: ResourceType = ENSEMBLE,
): Promise<KubeObject> {
  const { name, namespace = "", uid, resourceVersion } = metadata;
  const own = { name, namespace, uid, resourceVersion, finalizers: [FINALIZER] };
  const options = { fieldManager: FIELD_MANAGER, force: true };
  return client.apply(type, { apiVersion, kind, metadata: own }, options);
}

/** Removes the finalizer, whoever added it. Throws CONFLICT if the list has changed meanwhile. */
export async function removeFinalizer(
  client: KubeClient,
  object: KubeObject,
  type: ResourceType = ENSEMBLE,
): Promise<KubeObject> {
  const { name, namespace = "", uid } = object.metadata;
  const path = `/metadata/finalizers/${finalizersOf(object).indexOf(FINALIZER)}`;
  return client.patch(type, { name, namespace, uid }, [
    { op: "test", path, value: FINALIZER },
    { op: "remove", path },
  ]);
}

function finalizersOf({ metadata }: KubeObject): readonly unknown[] {
  return (metadata["finalizers"] ?? []) as readonly unknown[];
}
