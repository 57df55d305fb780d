/** Keeps the names of tenants' znodes out of the reports that need no login. */
import { isRecord } from "../../base/index.ts";
import type { Tenancy } from "../../config/index.ts";
import { SubtreeIndex } from "../../tree/index.ts";

/** Returns a function that turns each path below a tenant's `/shop` into `/shop/*`. */
function createHider({ tenants }: Tenancy): (text: string) => string {
  const roots = new SubtreeIndex<string>();
  for (const { path, acl } of tenants) if (acl === "Enforced") roots.set(path, path);
  return (text) => {
    const [root = text] = roots.above(text);
    return root === text ? text : `${root}/*`;
  };
}

/** Hides paths in the values and keys of an admin command's answer. */
export function hideTenantPaths<Report>(report: Report, tenancy: Tenancy | undefined): Report {
  if (tenancy === undefined) return report;
  const hidePath = createHider(tenancy);
  const hide = (value: unknown): unknown => {
    if (typeof value === "string") return hidePath(value);
    if (Array.isArray(value)) return value.map(hide);
    if (!isRecord(value) || Object.getPrototypeOf(value) !== Object.prototype) return value;
    const hidden = new Map<string, unknown>();
    for (const [key, one] of Object.entries(value)) {
      const name = hidePath(key);
      const shown = hide(one);
      const earlier = hidden.get(name);
      if (Array.isArray(earlier) && Array.isArray(shown))
        for (const item of shown) earlier.push(item);
      else hidden.set(name, shown);
    }
    return Object.fromEntries(hidden);
  };
  return hide(report) as Report;
}

/** Hides the paths that label a metric. Of rows that become equal, the first stays. */
export function hideTenantRows<Row extends { readonly path: string }>(
  rows: readonly Row[],
  tenancy: Tenancy | undefined,
): Row[] {
  const hidden = hideTenantPaths(rows, tenancy);
  return hidden.filter(({ path }, at) => hidden.findIndex((row) => row.path === path) === at);
}

/** Hides paths in the answer to a four-letter word, where each has a line of its own. */
export function* hideTenantLines(parts: Iterable<string>, tenancy: Tenancy): Generator<string> {
  const hidePath = createHider(tenancy);
  for (const part of parts) yield part.replaceAll(/(?<=^|[\n\t])\/[^\n]*/gu, hidePath);
}
