/**
 * Keeps `spec.commonMetadata` on claims and Secrets, which are not applied as other children are.
 * An annotation names the keys that came from the spec, so the keys of others stay.
 */
import { parseJson } from "../../../base/index.ts";
import { CLAIM, SECRET, type KubeClient, type KubeObject } from "../../../kube/index.ts";
import type { CommonMetadata } from "../../api/pod-schema.ts";
import { COMMON_KEYS, type Labels } from "../../desired/child.ts";

/** @param wanted - the result of `addedMetadata()`. */
export function hasAdded(has: object, wanted: CommonMetadata): boolean {
  const { labels, annotations } = has as CommonMetadata;
  const isIn = (all: Labels = {}, some: Labels = {}): boolean =>
    Object.entries(some).every(([key, value]) => all[key] === value);
  const hasSameKeys = annotations?.[COMMON_KEYS] === wanted.annotations?.[COMMON_KEYS];
  return hasSameKeys && isIn(labels, wanted.labels) && isIn(annotations, wanted.annotations);
}

/** @throws KubeError, with CONFLICT if the object has changed since it was read. */
export async function putAdded(
  object: KubeObject,
  wanted: CommonMetadata,
  client: KubeClient,
): Promise<void> {
  const has = object.metadata as CommonMetadata;
  const [formerLabels = [], formerAnnotations = []] = parseKeys(has.annotations?.[COMMON_KEYS]);
  const without = (all: Labels = {}, keys: readonly unknown[]) =>
    Object.fromEntries(Object.entries(all).filter(([key]) => !keys.includes(key)));
  const labels = { ...without(has.labels, formerLabels), ...wanted.labels };
  const kept = without(has.annotations, [...formerAnnotations, COMMON_KEYS]);
  const annotations = { ...kept, ...wanted.annotations };
  const metadata = { ...object.metadata, labels, annotations };
  // The operator may replace Secrets, and patch claims.
  if (object.kind === SECRET.kind) await client.replace(SECRET, { ...object, metadata });
  else {
    await client.patch(CLAIM, metadata, [
      { op: "test", path: "/metadata/resourceVersion", value: metadata.resourceVersion },
      { op: "add", path: "/metadata/labels", value: labels },
      { op: "add", path: "/metadata/annotations", value: annotations },
    ]);
  }
}

function parseKeys(text = "[]"): (readonly unknown[])[] {
  const lists = parseJson(text);
  return Array.isArray(lists) ? lists.filter((keys) => Array.isArray(keys)) : [];
}
