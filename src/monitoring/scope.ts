/**
 * A scope says which series belong to an ensemble. Expressions of alerts and panels have two
 * placeholders for it: `$scope` for the label matchers, and `$group` for the labels that tell one
 * ensemble from another.
 */
import type { AlertSource } from "./alert.ts";

/** The name of an `Ensemble` on Kubernetes. */
export interface EnsembleName {
  readonly namespace: string;
  readonly name: string;
}

export interface Scope {
  readonly matchers: string;
  readonly group: string;
  /** The label that names a member. */
  readonly memberLabel: string;
  /** Null if the scope covers all ensembles of the sample scrape configuration. */
  readonly ensemble: EnsembleName | null;
  /** Whether the rules are installed together with pods, so that a lack of targets is a fault. */
  readonly expectsTargets: boolean;
}

const plainMatchers: Readonly<Record<AlertSource, string>> = {
  member: 'job="ensemble"',
  archiver: 'job="ensemble-archiver"',
  operator: 'controller="ensemble"',
};

/**
 * Returns the scope for a Prometheus with the sample scrape configuration. Its targets have the
 * labels `ensemble` (a name) and `servers` (the connection string).
 */
export function plainScope(source: AlertSource): Scope {
  const matchers = plainMatchers[source];
  const group = "ensemble, servers";
  return { matchers, group, memberLabel: "instance", ensemble: null, expectsTargets: false };
}

/** Returns the scope of the pods behind a Service that a ServiceMonitor selects. */
export function serviceScope(ensemble: EnsembleName, service: string): Scope {
  const matchers = `namespace="${ensemble.namespace}",service="${service}"`;
  return {
    matchers,
    group: "namespace, service",
    memberLabel: "pod",
    ensemble,
    expectsTargets: true,
  };
}

/** Replaces the placeholders of an expression. */
export function formatExpression(expression: string, { matchers, group }: Scope): string {
  return expression.replaceAll("$scope", () => matchers).replaceAll("$group", group);
}
