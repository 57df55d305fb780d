/**
 * Releases an ensemble whose namespace is being deleted. An operator with permissions in some
 * namespaces only loses them there meanwhile, because roles are deleted with everything else, in
 * any order. It may then still read and change ensembles. Pods and volumes are deleted with the
 * namespace.
 */
import { KubeError } from "../../kube/index.ts";
import type { KubeClient, KubeObject, ResourceType } from "../../kube/index.ts";
import { hasFinalizer, removeFinalizer } from "../objects/finalizer.ts";
import { ENSEMBLE } from "../objects/resources.ts";

const NAMESPACE: ResourceType = {
  group: "",
  version: "v1",
  kind: "Namespace",
  plural: "namespaces",
};

/**
 * Releases the ensemble if its namespace is being deleted, and returns whether it is. Call this
 * after a refused call.
 */
export async function releaseWithNamespace(
  client: KubeClient,
  { metadata: { name, namespace = "" } }: KubeObject,
): Promise<boolean> {
  try {
    const { metadata } = await client.get(NAMESPACE, { name: namespace });
    if (metadata["deletionTimestamp"] === undefined) return false;
    // The watches ended with the permissions, so the cache may be old.
    const object = await client.get(ENSEMBLE, { namespace, name });
    if (hasFinalizer(object)) await removeFinalizer(client, object);
    return true;
  } catch (error) {
    // The caller has an error that says more.
    if (error instanceof KubeError) return error.code === "NOT_FOUND";
    throw error;
  }
}
