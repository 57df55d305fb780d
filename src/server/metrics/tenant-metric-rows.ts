/** Metrics of the tenants. Their requests, connections and watches are those of their rules. */
import type { TenantReport } from "../../admin/index.ts";
import type { LabelledRow, MetricRow } from "./metric-row.ts";

function byTenant(name: string, help: string, read: (one: TenantReport) => number | null) {
  const readAll: LabelledRow["readAll"] = function* ({ gauges }) {
    for (const tenant of gauges.tenants) {
      const value = read(tenant);
      yield value === null ? undefined : [tenant.name, value];
    }
  };
  return {
    type: "gauge",
    name: `ensemble_tenant_${name}`,
    help,
    label: "tenant",
    readAll,
  } as const;
}

export const tenantRows: readonly MetricRow[] = [
  byTenant("ready", "1 if a tenant's subtree has its ACLs", ({ state }) => +(state === "Ready")),
  byTenant("znodes", "Znodes of a tenant", ({ usage }) => usage.znodes),
  byTenant("znodes_limit", "The quota for a tenant's znodes", ({ limits }) => limits.znodes),
  byTenant("bytes", "Bytes of a tenant's paths and data", ({ usage }) => usage.bytes),
  byTenant("bytes_limit", "The quota for these bytes", ({ limits }) => limits.bytes),
  byTenant("connections", "A tenant's connections to this server", (t) => t.usage.connections),
  byTenant("connections_limit", "The limit of these connections", (t) => t.limits.connections),
  byTenant("watches", "A tenant's watches on this server", ({ usage }) => usage.watches),
  byTenant("watches_limit", "The limit of these watches", ({ limits }) => limits.watches),
  byTenant(
    "requests_per_second_limit",
    "The limit of a tenant's requests to this server",
    ({ limits }) => limits.requests_per_second,
  ),
  byTenant(
    "previous_password_connections",
    "A tenant's connections that will lose access with its previous password",
    ({ usage }) => usage.previous_password_connections,
  ),
];
