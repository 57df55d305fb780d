/**
 * Finds the fields of an `Ensemble` that have no effect on one machine. A file that sets such a
 * field is refused, because the ensemble would run without what the file asks for. A field that
 * only repeats the default is accepted, so that an object from Kubernetes, with all defaults filled
 * in, runs too.
 */
import { isRecord } from "../../base/index.ts";
import { defaultSpec } from "../api/index.ts";
import type { EnsembleSpec } from "../api/spec-schema.ts";

const USED_FIELDS: readonly string[] = [
  "spec.config",
  "spec.observers",
  "spec.podTemplate.env",
  "spec.rebalanceClients",
  "spec.replicas",
  "spec.storage.retention.whenScaled",
  "spec.tenancy",
];

/** Returns the paths of all fields with a value that the local operator does not support. */
export function findUnusedFields(spec: EnsembleSpec): string[] {
  const sources = (spec.podTemplate.env ?? []).flatMap(({ valueFrom }, index) =>
    valueFrom === undefined ? [] : `spec.podTemplate.env.${index}.valueFrom`,
  );
  return [...findDifferences("spec", spec, defaultSpec()), ...sources];
}

function findDifferences(path: string, given: unknown, preset: unknown): string[] {
  if (USED_FIELDS.includes(path)) return [];
  if (!isRecord(given) || !isRecord(preset)) {
    return JSON.stringify(given) === JSON.stringify(preset) ? [] : [path];
  }
  return Object.entries(given).flatMap(([name, value]) =>
    findDifferences(`${path}.${name}`, value, preset[name]),
  );
}
