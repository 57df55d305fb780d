/**
 * The objects for the Prometheus operator, if the spec asks for them: which endpoints to scrape,
 * and when to raise an alarm. `docs/metrics.md` explains the metrics.
 */
import type { Ensemble } from "../api/ensemble.ts";
import { buildChild, memberLabels, membersServiceName } from "./child.ts";
import type { Owner, SpecObject } from "./child.ts";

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
  return buildChild(owner, {
    apiVersion: MONITORING_API,
    kind: "PrometheusRule",
    name,
    labels,
    content: {
      spec: {
        groups: [{ name: `ensemble-${namespace}-${name}`, rules: alertsOf(ensemble).map(toRule) }],
      },
    },
  });
}

/** Group and version of the objects for the Prometheus operator. */
export const MONITORING_API = "monitoring.coreos.com/v1";

/** A condition that somebody should look at. */
export interface Alert {
  readonly name: string;
  readonly expression: string;
  /** Minutes for which the expression must hold. */
  readonly minutes: number;
  readonly severity: "warning" | "critical";
  readonly summary: string;
}

function alertsOf(ensemble: Ensemble): Alert[] {
  const { name, namespace } = ensemble.metadata;
  const members = `{namespace="${namespace}",service="${membersServiceName(ensemble)}"}`;
  const who = `${namespace}/${name}`;
  const critical = { severity: "critical", minutes: 1 } as const;
  const warning = { severity: "warning", minutes: 10 } as const;
  return [
    {
      ...critical,
      name: "EnsembleHasNoLeader",
      expression: `absent(leader_uptime${members})`,
      summary: `${who} has no leader and serves nobody`,
    },
    {
      ...critical,
      name: "EnsembleDiskFull",
      expression: `ensemble_disk_full${members} == 1`,
      summary: `The disk of a member of ${who} is full`,
    },
    {
      ...critical,
      name: "EnsembleTreesDiffer",
      expression: `increase(digest_mismatches_count${members}[1h]) > 0`,
      minutes: 0,
      summary: `A member of ${who} has other data than the leader`,
    },
    {
      ...warning,
      name: "EnsembleMemberDown",
      expression: `up${members} == 0`,
      summary: `A member of ${who} does not answer`,
    },
    {
      ...warning,
      name: "EnsembleFollowersNotInSync",
      expression: `synced_followers${members} < quorum_size${members} - 1`,
      summary: `Too few followers of ${who} are synchronised`,
    },
    {
      ...warning,
      name: "EnsembleDiskStalls",
      expression: `max_over_time(ensemble_disk_stalled${members}[5m]) == 1`,
      summary: `The disk of a member of ${who} stalls`,
    },
    {
      ...warning,
      name: "EnsembleHistoryDamaged",
      expression: `ensemble_resyncing_after_damage${members} == 1`,
      summary: `A member of ${who} has no vote, because its history was damaged`,
    },
    ...tlsAlerts(members, who),
  ];
}

function tlsAlerts(members: string, who: string): Alert[] {
  const warning = { severity: "warning", minutes: 10 } as const;
  return [
    {
      ...warning,
      name: "EnsembleCertificateExpires",
      expression: `ensemble_tls_cert_left_seconds${members} < 7 * 86400`,
      summary: `A certificate of a member of ${who} expires within a week`,
    },
    {
      ...warning,
      name: "EnsembleCrlExpires",
      expression: `ensemble_tls_crl_left_seconds${members} < 6 * 3600`,
      summary: `A revocation list of a member of ${who} expires within six hours`,
    },
    {
      ...warning,
      name: "EnsembleTlsFilesRefused",
      expression: `ensemble_tls_files_refused${members} == 1`,
      summary: `A member of ${who} cannot use its changed certificates`,
    },
  ];
}

/** Returns an alert as an item of a PrometheusRule. */
export function toRule({ name, expression, minutes, severity, summary }: Alert): object {
  return {
    alert: name,
    expr: expression,
    for: `${minutes}m`,
    labels: { severity },
    annotations: { summary },
  };
}
