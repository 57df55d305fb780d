/** Takes the names that a caller may not learn out of the labels. The totals stay whole. */
import type { TenantReport } from "../../admin/index.ts";
import { Summary } from "../../base/index.ts";
import { ruleOfTenant } from "../../config/index.ts";
import type { NamespaceLoad } from "../../tree/index.ts";
import type { ServerGauges, ShowPath } from "./server-gauges.ts";

export type NamespaceRow = Pick<NamespaceLoad["all"][number], "name" | "reads" | "writes">;

/** Stands for all top-level znodes if the caller cannot list the root. */
const HIDDEN_NAMESPACE = "_hidden";

/** Returns the label of the top-level znode of a path that `ShowPath` has returned. */
export function namespaceOf(path: string): string {
  return path === "/*" ? HIDDEN_NAMESPACE : (path.split("/", 2)[1] ?? "");
}

export function hideInGauges(gauges: ServerGauges, show: ShowPath): ServerGauges {
  const { busyParents, memory, quotas } = gauges;
  const quotaRefusals = new Map<string, number>();
  for (const [name, count] of gauges.quotaRefusals) {
    const key = namespaceOf(show(`/${name}`));
    quotaRefusals.set(key, count + (quotaRefusals.get(key) ?? 0));
  }
  const room = memory.room && {
    ...memory.room,
    largest: firstByPath(showPaths(memory.room.largest, show)),
  };
  const tenants = showTenants(gauges.tenants, show);
  return {
    ...gauges,
    tenants,
    usageByRule: showRules(gauges, tenants),
    busyParents: firstByPath(showPaths(busyParents, show)),
    memory: { ...memory, room },
    quotas: showPaths(quotas, show),
    quotaRefusals,
  };
}

/** A caller that cannot list the root gets a tenant's place in the list instead of its name. */
export function showTenants(tenants: readonly TenantReport[], show: ShowPath): TenantReport[] {
  return showPaths(tenants, show).map((one, at) =>
    one.path === "/*" ? { ...one, name: `#${at + 1}`, revision: null } : one,
  );
}

/** The rule of a removed tenant lasts until the next turn, and is left out. */
function showRules(
  { tenants, usageByRule }: ServerGauges,
  shown: readonly TenantReport[],
): ServerGauges["usageByRule"] {
  const names = new Map(tenants.map(({ name }, at) => [ruleOfTenant(name), shown[at]?.name]));
  return new Map(
    [...usageByRule].flatMap(([rule, usage]) => {
      if (!rule.startsWith(ruleOfTenant(""))) return [[rule, usage] as const];
      const name = names.get(rule);
      return name === undefined ? [] : [[ruleOfTenant(name), usage] as const];
    }),
  );
}

export function hideNamespaces(all: readonly NamespaceRow[], show: ShowPath): NamespaceRow[] {
  const groups = Map.groupBy(all, ({ name }) => namespaceOf(show(`/${name}`)));
  return [...groups].flatMap(([name, parts]) => {
    if (name !== HIDDEN_NAMESPACE) return parts;
    const reads = Summary.merged(parts.map((one) => one.reads));
    return { name, reads, writes: Summary.merged(parts.map((one) => one.writes)) };
  });
}

export function showPaths<Row extends { readonly path: string }>(
  rows: readonly Row[],
  show: ShowPath,
): Row[] {
  return rows.map((row) => ({ ...row, path: show(row.path) }));
}

/** Hidden paths may be equal, but the labels of a metric must differ. */
export function firstByPath<Row extends { readonly path: string }>(rows: readonly Row[]): Row[] {
  return [...Map.groupBy(rows, ({ path }) => path).values()].flatMap((same) => same.slice(0, 1));
}
