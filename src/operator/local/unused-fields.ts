/**
 * Finds the fields of an `Ensemble` that have no effect on one machine. Those for images, sizes,
 * scheduling and monitoring are ignored. Any other concerns data or security, and is refused.
 * A field that only repeats the default is accepted, so that an object from Kubernetes, with all
 * defaults filled in, runs too.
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

const IGNORED_IN_SPEC = `version image upgrades resources storage commonMetadata placement service
  podDisruptionBudget probes metrics clusterDomain progressDeadlineSeconds deletionProtection`;
const IGNORED_IN_POD = `labels annotations nodeSelector tolerations affinity schedulerName
  topologySpreadConstraints priorityClassName runtimeClassName terminationGracePeriodSeconds`;
const IGNORED_FIELDS = [
  ...IGNORED_IN_SPEC.split(/\s+/u).map((name) => `spec.${name}.`),
  ...IGNORED_IN_POD.split(/\s+/u).map((name) => `spec.podTemplate.${name}.`),
];

/** Whether the local operator runs without a field of `findUnusedFields`. */
export function isIgnoredField(path: string): boolean {
  return IGNORED_FIELDS.some((start) => `${path}.`.startsWith(start));
}

/** Returns the spec that the local operator runs: the defaults, but for the fields that it uses. */
export function keepUsedFields<Spec extends EnsembleSpec>(spec: Spec): Spec {
  const pick = (path: string, given: unknown, preset: unknown): unknown => {
    if (USED_FIELDS.includes(path)) return given;
    if (!isRecord(given) || !isRecord(preset)) return preset;
    const fields = Object.keys(given).map(
      (name) => [name, pick(`${path}.${name}`, given[name], preset[name])] as const,
    );
    return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
  };
  return pick("spec", spec, defaultSpec()) as Spec;
}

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
