/**
 * The Service of an archiver, and its objects for the Prometheus operator if the ensemble asks for
 * them. `docs/operate/monitoring.md` explains them.
 */
import { buildRules, serviceScope } from "../../monitoring/index.ts";
import type { ScheduleSpec } from "../api/backup-schemas.ts";
import type { Ensemble } from "../api/ensemble.ts";
import { archiverName, metadataOf, serviceName, type BackupOwner } from "./backup-children.ts";
import { BACKUP_PORT, backupLabels } from "./backup-pods.ts";
import type { Labels } from "./child.ts";
import { MONITORING_API } from "./monitoring.ts";
import { port } from "./services.ts";

/** Returns the Service by which Prometheus finds the archiver. */
export function buildArchiverService(owner: BackupOwner<ScheduleSpec>): object {
  const name = archiverName(owner.name);
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: { ...metadataOf(owner, name), name: serviceName(name) },
    spec: {
      clusterIP: "None",
      selector: backupLabels(name),
      ports: [{ ...port("metrics", BACKUP_PORT, "http"), targetPort: "http" }],
    },
  };
}

/** An object that may be unwanted; it is deleted then. */
export interface OptionalObject {
  readonly manifest: object;
  readonly isWanted: boolean;
}

/** Returns the ServiceMonitor and the PrometheusRule of an archiver. */
export function buildArchiverMonitoring(
  owner: BackupOwner<ScheduleSpec>,
  { spec: { metrics, hibernated } }: Ensemble,
  rests = false,
): OptionalObject[] {
  const name = archiverName(owner.name);
  const { serviceMonitor, rules } = metrics;
  const build = (
    kind: "ServiceMonitor" | "PrometheusRule",
    { enabled, labels }: { readonly enabled: boolean; readonly labels: Labels },
    spec: object,
  ): OptionalObject => {
    const metadata = metadataOf(owner, name, { labels });
    const manifest = { apiVersion: MONITORING_API, kind, metadata, spec };
    return { manifest, isWanted: enabled };
  };
  // What was stopped on purpose is no reason for an alarm.
  const isAlarming = rules.enabled && !owner.spec.suspended && !hibernated && !rests;
  const scope = serviceScope(
    { namespace: owner.namespace, name: owner.spec.ensemble },
    serviceName(name),
  );
  const alerts = buildRules("archiver", scope, rules);
  return [
    build("ServiceMonitor", serviceMonitor, {
      selector: { matchLabels: backupLabels(name) },
      endpoints: [{ port: "metrics", interval: `${serviceMonitor.intervalSeconds}s` }],
    }),
    build(
      "PrometheusRule",
      { ...rules, enabled: isAlarming },
      {
        groups: [{ name: `ensemble-backup-${owner.namespace}-${owner.name}`, rules: alerts }],
      },
    ),
  ];
}
