/** Writes the Secrets whose content changes. The operator may not apply Secrets. */
import { SECRET, type KubeClient, type KubeObject } from "../../kube/index.ts";
import type { KubeObject as Child, Labels } from "../desired/child.ts";
import { canonicalJson } from "./canonical-json.ts";
import { annotationsOf } from "./cluster-reader.ts";

/**
 * Creates or replaces a Secret, unless it is up to date. Its labels and other annotations stay.
 *
 * @param wanted - the metadata for a new Secret.
 * @throws KubeError, with CONFLICT or ALREADY_EXISTS if `live` is out of date.
 */
export async function putSecret(
  client: KubeClient,
  wanted: Child["metadata"],
  { texts, annotations }: { readonly texts: Labels; readonly annotations?: Labels },
  live: KubeObject | undefined,
): Promise<KubeObject> {
  const data = Object.fromEntries(
    Object.entries(texts).map(([entry, text]) => [entry, Buffer.from(text).toString("base64")]),
  );
  const others = live === undefined ? wanted.annotations : annotationsOf(live);
  const own = {
    ...(annotations && { annotations: { ...others, ...annotations } }),
    ownerReferences: wanted.ownerReferences,
  };
  if (live === undefined) {
    const metadata = { ...wanted, ...own };
    return client.create(SECRET, { apiVersion: "v1", kind: SECRET.kind, metadata, data });
  }
  const next = { ...live, metadata: { ...live.metadata, ...own }, data };
  return canonicalJson(next) === canonicalJson(live) ? live : client.replace(SECRET, next);
}
