/** The Services that are reachable from outside the cluster, and what guards them. */
import type { Ensemble } from "../api/ensemble.ts";
import type { ClientTlsRules } from "../api/spec-schema.ts";
import { requiredSchemesOf } from "../login-settings.ts";
import { dialsTls } from "./tls.ts";

export interface ExposedService {
  /** Its field in `spec.service`. */
  readonly field: "client" | "external";
  readonly type: "NodePort" | "LoadBalancer";
  /** The sources that its load balancer accepts; empty for all. */
  readonly ranges: readonly string[];
  /** Null if anybody who reaches it has access. */
  readonly guard: "ranges" | "authentication" | "policy" | null;
}

/** Any client can get an identity in these schemes. */
const UNVERIFIED_SCHEMES = ["digest", "ip"];

export function exposedServices(ensemble: Ensemble): ExposedService[] {
  return (["client", "external"] as const).flatMap((field) => {
    const service = ensemble.spec.service[field];
    if (service === undefined || service.type === "ClusterIP") return [];
    const isBalanced = service.type === "LoadBalancer";
    const ranges = isBalanced ? service.loadBalancerSourceRanges.map((one) => one.trim()) : [];
    const guard = ranges.length > 0 ? "ranges" : guardOf(ensemble, field);
    return { field, type: service.type, ranges, guard };
  });
}

function guardOf(ensemble: Ensemble, field: ExposedService["field"]): ExposedService["guard"] {
  const { enabled, clients } = ensemble.spec.networkPolicy;
  if (enabled && clients.length > 0 && canKeepSources(ensemble, field)) return "policy";
  return requiresAuthentication(ensemble) ? "authentication" : null;
}

/**
 * Whether a Service may have `externalTrafficPolicy: Local`. Without it, a NetworkPolicy sees a
 * node as the source. Clients of an older client Service may use nodes that have no member.
 */
export function canKeepSources({ status }: Ensemble, field: ExposedService["field"]): boolean {
  return field === "external" || status?.accessDefaults === true;
}

/** Whether the NetworkPolicy has to see the addresses of the client Service's clients. */
export function needsClientSources(ensemble: Ensemble): boolean {
  const { guard } = exposedServices(ensemble).find(({ field }) => field === "client") ?? {};
  return guard === "policy" || (guard === "ranges" && hasDefaultClients(ensemble));
}

/** Whether the operator chooses the clients. Those of an import may be anywhere. */
export function hasDefaultClients({ spec, status }: Ensemble): boolean {
  const { enabled, clients } = spec.networkPolicy;
  const isNew = status?.accessDefaults === true && status.openForImport !== true;
  return enabled && clients.length === 0 && isNew;
}

/**
 * Whether the members' settings admit only clients with a certificate or a verified login. Once an
 * ensemble has begun, its TLS follows the status, which may wait for a Secret or an import.
 */
export function requiresAuthentication(ensemble: Ensemble): boolean {
  const { spec, status } = ensemble;
  const schemes = requiredSchemesOf(spec.config);
  if (schemes.length > 0 && !schemes.some((one) => UNVERIFIED_SCHEMES.includes(one))) return true;
  if (!needsClientCertificate(spec.tls.client)) return false;
  return status?.phase === undefined || (dialsTls(ensemble) && needsClientCertificate(status.tls));
}

export function needsClientCertificate(rules: ClientTlsRules | undefined): boolean {
  return rules?.clientAuthentication === "Need" && !rules.plaintext;
}
