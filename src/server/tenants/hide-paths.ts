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
    return Object.fromEntries(Object.entries(value).map(([k, one]) => [hidePath(k), hide(one)]));
  };
  return hide(report) as Report;
}

/** Hides paths in the answer to a four-letter word, where each has a line of its own. */
export function* hideTenantLines(parts: Iterable<string>, tenancy: Tenancy): Generator<string> {
  const hidePath = createHider(tenancy);
  for (const part of parts) yield part.replaceAll(/(?<=^|[\n\t])\/[^\n]*/gu, hidePath);
}
