/**
 * Releases an ensemble or a restore whose namespace is being deleted. An operator with permissions
 * in some namespaces only loses them there meanwhile, because roles are deleted with everything
 * else, in any order. It may then still read and change both. Pods and volumes are deleted with the
 * namespace.
 */
import { KubeError } from "../../kube/index.ts";
import type { KubeClient, KubeObject, ResourceType } from "../../kube/index.ts";
import { hasFinalizer, removeFinalizer } from "./finalizer.ts";

const NAMESPACE: ResourceType = {
  group: "",
  version: "v1",
  kind: "Namespace",
  plural: "namespaces",
};

/**
 * Releases the object if its namespace is being deleted, and returns whether it is. Call this
 * after a refused call, and before the operator ends with that namespace.
 */
export async function releaseWithNamespace(
  client: KubeClient,
  type: ResourceType,
  { metadata: { name, namespace = "" } }: KubeObject,
): Promise<boolean> {
  try {
    const { metadata } = await client.get(NAMESPACE, { name: namespace });
    if (metadata["deletionTimestamp"] === undefined) return false;
    // The watches ended with the permissions, so the cache may be old.
    const object = await client.get(type, { namespace, name });
    if (hasFinalizer(object)) await removeFinalizer(client, object, type);
    return true;
  } catch (error) {
    // The caller has an error that says more.
    if (error instanceof KubeError) return error.code === "NOT_FOUND";
    throw error;
  }
}
