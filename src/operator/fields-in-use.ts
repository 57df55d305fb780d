/**
 * Tells the API server which fields of the specs are in use, by an annotation of the operator's
 * lease. A policy of the chart then refuses an older definition, which would drop them in silence.
 */
import { isRecord } from "../base/index.ts";
import type { KubeObject } from "../kube/index.ts";

export const FIELDS_IN_USE = "ensemble.dev/fields-in-use";

/** The policy looks this deep below `spec`. */
const DEPTH = 3;

/** The keys of these fields are the user's own. */
const MAPS = new Set(["config", "labels", "annotations", "nodeSelector"]);

/** Returns words such as `Ensemble:placement.replaceAfterSeconds`, with blanks between them. */
export function listFieldsInUse(objects: readonly KubeObject[]): string {
  const paths = objects.flatMap(({ kind, spec }) => pathsIn(spec, `${kind}:`, DEPTH));
  return [...new Set(paths)].sort().join(" ");
}

function pathsIn(value: unknown, prefix: string, depth: number): string[] {
  if (!isRecord(value) || depth === 0) return [];
  return Object.entries(value).flatMap(([key, inner]) => [
    prefix + key,
    ...(MAPS.has(key) ? [] : pathsIn(inner, `${prefix}${key}.`, depth - 1)),
  ]);
}
