/** Takes the names that a caller may not learn out of the labels. The totals stay whole. */
import type { TenantReport } from "../../admin/index.ts";
import { Summary, finishSteps, forEachInSteps, mapInSteps, type Steps } from "../../base/index.ts";
import { ruleOfTenant } from "../../config/index.ts";
import type { NamespaceLoad } from "../../tree/index.ts";
import type { Usage } from "../accounts/index.ts";
import type { ServerGauges, ShowPath, Survey } from "./server-gauges.ts";

export type NamespaceRow = Pick<NamespaceLoad["all"][number], "name" | "reads" | "writes">;

/** Stands for all top-level znodes if the caller cannot list the root. */
const HIDDEN_NAMESPACE = "_hidden";

/** Returns the label of the top-level znode of a path that `ShowPath` has returned. */
export function namespaceOf(path: string): string {
  return path === "/*" ? HIDDEN_NAMESPACE : (path.split("/", 2)[1] ?? "");
}

type Gauges = ServerGauges & Survey;

export function* hideInGauges(gauges: Gauges, show: ShowPath): Steps<Gauges> {
  const { busyParents, memory, quotas } = gauges;
  const quotaRefusals = new Map<string, number>();
  for (const [name, count] of gauges.quotaRefusals) {
    const key = namespaceOf(show(`/${name}`));
    quotaRefusals.set(key, count + (quotaRefusals.get(key) ?? 0));
    yield;
  }
  const room = memory.room && {
    ...memory.room,
    largest: firstByPath(showPaths(memory.room.largest, show)),
  };
  const tenants = yield* showTenants(gauges.tenants, show);
  return {
    ...gauges,
    tenants,
    usageByRule: yield* showRules(gauges, tenants),
    busyParents: firstByPath(showPaths(busyParents, show)),
    memory: { ...memory, room },
    quotas: yield* showPathsInSteps(quotas, show),
    quotaRefusals,
  };
}

/** A name tends to tell the path, so a tenant with a hidden path gets its place in the list. */
export function* showTenants<Tenant extends TenantReport>(
  tenants: readonly Tenant[],
  show: ShowPath,
): Steps<Tenant[]> {
  const shown = yield* showPathsInSteps(tenants, show);
  return yield* mapInSteps(shown.entries(), ([at, one]) =>
    one.path !== tenants[at]!.path ? { ...one, name: `#${at + 1}`, revision: null } : one,
  );
}

/** The rule of a removed tenant lasts until the next turn, and is left out. */
function* showRules(
  { tenants, usageByRule }: Gauges,
  shown: readonly TenantReport[],
): Steps<Gauges["usageByRule"]> {
  const names = new Map<string, string>();
  yield* forEachInSteps(tenants.entries(), ([at, { name }]) => {
    names.set(ruleOfTenant(name), ruleOfTenant(shown[at]!.name));
  });
  const rules = new Map<string, Usage>();
  yield* forEachInSteps(usageByRule, ([rule, usage]) => {
    const name = !rule.startsWith(ruleOfTenant("")) ? rule : names.get(rule);
    if (name !== undefined) rules.set(name, usage);
  });
  return rules;
}

/** The hidden ones are merged when they are read, because a reset may come before that. */
export function hideNamespaces(all: readonly NamespaceRow[], show: ShowPath): NamespaceRow[] {
  const groups = Map.groupBy(all, ({ name }) => namespaceOf(show(`/${name}`)));
  return [...groups].flatMap(([name, parts]) => {
    if (name !== HIDDEN_NAMESPACE) return parts;
    return {
      name,
      get reads() {
        return Summary.merged(parts.map((one) => one.reads));
      },
      get writes() {
        return Summary.merged(parts.map((one) => one.writes));
      },
    };
  });
}

export function showPathsInSteps<Row extends { readonly path: string }>(
  rows: readonly Row[],
  show: ShowPath,
): Steps<Row[]> {
  return mapInSteps(rows, (row) => ({ ...row, path: show(row.path) }));
}

/** For a short list. */
export function showPaths<Row extends { readonly path: string }>(
  rows: readonly Row[],
  show: ShowPath,
): Row[] {
  return finishSteps(showPathsInSteps(rows, show));
}

/** Hidden paths may be equal, but the labels of a metric must differ. */
function firstByPath<Row extends { readonly path: string }>(rows: readonly Row[]): Row[] {
  return [...Map.groupBy(rows, ({ path }) => path).values()].flatMap((same) => same.slice(0, 1));
}
