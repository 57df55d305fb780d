/**
 * The objects for Prometheus and Grafana, if the spec asks for them: which endpoints to scrape, the
 * alerts, and the dashboard. `docs/operate/monitoring.md` explains them.
 */
import { buildDashboard, buildRules, serviceScope, type Scope } from "../../monitoring/index.ts";
import type { Ensemble } from "../api/ensemble.ts";
import { buildChild, memberLabels, membersServiceName } from "./child.ts";
import type { KubeObject, Owner, SpecObject } from "./child.ts";

/** Returns the ServiceMonitor; null if the spec does not ask for it. */
export function buildServiceMonitor(owner: Owner): SpecObject | null {
  const { ensemble } = owner;
  const { enabled, labels, intervalSeconds } = ensemble.spec.metrics.serviceMonitor;
  if (!enabled) return null;
  return buildChild(owner, {
    apiVersion: MONITORING_API,
    kind: "ServiceMonitor",
    name: ensemble.metadata.name,
    labels,
    content: {
      spec: {
        // Only the members' Service has this port. The other Services with these labels do not.
        selector: { matchLabels: memberLabels(ensemble) },
        endpoints: [{ port: "metrics", interval: `${intervalSeconds}s` }],
      },
    },
  });
}

/** Returns the PrometheusRule; null if it is not requested, or the ensemble is hibernated. */
export function buildPrometheusRule(owner: Owner): SpecObject | null {
  const { ensemble } = owner;
  const { enabled, labels } = ensemble.spec.metrics.rules;
  // Members that were stopped on purpose are no reason for an alarm.
  if (!enabled || ensemble.spec.hibernated) return null;
  const { name, namespace } = ensemble.metadata;
  const rules = buildRules("member", scopeOf(ensemble), ensemble.spec.metrics.rules);
  return buildChild(owner, {
    apiVersion: MONITORING_API,
    kind: "PrometheusRule",
    name,
    labels,
    content: { spec: { groups: [{ name: `ensemble-${namespace}-${name}`, rules }] } },
  });
}

/** Group and version of the objects for the Prometheus operator. */
export const MONITORING_API = "monitoring.coreos.com/v1";

/** Returns the name of the ConfigMap with the dashboard. */
export function dashboardName({ metadata }: Ensemble): string {
  return `${metadata.name}-dashboard`;
}

/** Returns the ConfigMap that Grafana's sidecar loads; null if the spec does not ask for it. */
export function buildDashboardMap(owner: Owner): KubeObject | null {
  const { ensemble, uid } = owner;
  const { dashboard } = ensemble.spec.metrics;
  if (dashboard?.enabled !== true) return null;
  const { labels, annotations } = dashboard;
  const { name, namespace } = ensemble.metadata;
  // The sidecar writes the entries of all ConfigMaps into one directory, so the name must be
  // unique.
  const file = `ensemble_${namespace}_${name}.json`;
  return buildChild(owner, {
    apiVersion: "v1",
    kind: "ConfigMap",
    name: dashboardName(ensemble),
    labels: { grafana_dashboard: "1", ...labels },
    annotations,
    content: { data: { [file]: JSON.stringify(buildDashboard(scopeOf(ensemble), uid)) } },
  });
}

function scopeOf(ensemble: Ensemble): Scope {
  return serviceScope(ensemble.metadata, membersServiceName(ensemble));
}
