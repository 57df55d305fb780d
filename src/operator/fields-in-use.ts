/**
 * Tells the API server which fields of the specs are in use, by an annotation of the operator's
 * lease. A policy of the chart then refuses an older definition, which would drop them in silence.
 * All namespaces share the lease, so every word comes from a schema, and none from an object.
 */
import { isRecord } from "../base/index.ts";
import type { KubeObject, ObjectCache } from "../kube/index.ts";
import { entriesOf, type Field } from "./api/fields.ts";
import { KINDS } from "./api/kinds.ts";
import { SPEC_SCHEMA } from "./api/spec-schema.ts";
import { ENSEMBLE } from "./objects/resources.ts";

const FIELDS_IN_USE = "ensemble.dev/fields-in-use";

/** The policy looks this deep below `spec`. */
const DEPTH = 3;

const ALL_KINDS = [{ ...ENSEMBLE, spec: SPEC_SCHEMA }, ...KINDS];

/**
 * Returns the annotation: words such as `Ensemble:placement.replaceAfterSeconds`, with blanks
 * between them. A kind whose cache has not synced keeps its words from the `present` annotations.
 * So do all kinds while a namespace is suspended.
 */
export function describeFieldsInUse(
  caches: readonly Pick<ObjectCache, "hasSynced" | "suspended" | "holds" | "all">[],
  present: Readonly<Record<string, string>>,
): Record<string, string> {
  const before = present[FIELDS_IN_USE]?.split(" ") ?? [];
  const words = ALL_KINDS.flatMap((type) => {
    const prefix = `${type.kind}:`;
    const cache = caches.find((one) => one.holds(type) && one.hasSynced);
    const known = before.filter((word) => word.startsWith(prefix));
    if (cache === undefined) return known;
    const specs = cache.all(type).map(({ spec }) => spec);
    const paths = pathsIn(type.spec, specs, DEPTH);
    if (cache.all(type).some(isMoving)) paths.push("status.move");
    const found = paths.map((path) => prefix + path);
    return cache.suspended.length === 0 ? found : [...new Set([...known, ...found])];
  });
  return { [FIELDS_IN_USE]: words.sort().join(" ") };
}

/** An operator that knows no moves would serve the claim at its target, without the data. */
function isMoving({ status }: KubeObject): boolean {
  return isRecord(status) && status["move"] !== undefined;
}

/** Returns the paths below `field` that any of its `values` has. */
function pathsIn(field: Field, values: readonly unknown[], depth: number): string[] {
  if (depth === 0) return [];
  const records = values.filter(isRecord);
  return Object.entries(entriesOf(field)).flatMap(([key, inner]) => {
    const found = records.map((record) => record[key]).filter((value) => value !== undefined);
    if (found.length === 0) return [];
    return [key, ...pathsIn(inner, found, depth - 1).map((path) => `${key}.${path}`)];
  });
}
