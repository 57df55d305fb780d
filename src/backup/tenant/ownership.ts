/** Decides whether the data that an archive has at a tenant's path is that tenant's. */
import { TENANCY_PATH, stateOfTenant, type DataTree, type ZNode } from "../../tree/index.ts";
import { isInSubtree } from "../../wire/index.ts";
import type { DecodeRules, LiveTenant, Rule, Rules } from "./live-tenant.ts";

/** An archive from before the rules were recorded has only the ACL of the root. */
const NO_RULES: Rules = { tenants: [], formerPaths: [] };

export function wasOwned(tree: DataTree, tenant: LiveTenant, decode: DecodeRules): boolean {
  const { rule } = tenant;
  const root = tree.getNode(rule.path);
  if (root === undefined) return false;
  const rules = decode(tree.getNode(TENANCY_PATH)?.data ?? null) ?? NO_RULES;
  // A move had not finished its copy, or had left this one behind.
  if (rules.copies?.some(({ name, path }) => name === rule.name && path === rule.path))
    return false;
  const then = rules.tenants.find(({ name }) => name === rule.name);
  // With `adopt`, any ACL would do. The root gets the tenant's entry when an adoption is complete.
  const hasRoot = stateOfTenant({ ...rule, acl: "Open", adopt: false }, tree.aclOf(root));
  if (hasRoot === "PathTaken") return false;
  // Another team may have got the same name and path, after the subtree was deleted.
  if (root.czxid !== tenant.rootZxid && !sharePassword(rule, then)) return false;
  return !hasOtherOwner(tree, rule, rules);
}

function sharePassword(now: Rule, then: Rule | undefined): boolean {
  const hash = then?.passwordHash;
  return hash !== undefined && [now.passwordHash, now.previousPasswordHash].includes(hash);
}

/** A tenant that adopts a path as `Open` does not get what an earlier one has closed there. */
function hasOtherOwner(tree: DataTree, { name, path }: Rule, rules: Rules): boolean {
  const isNear = (one: Pick<Rule, "name" | "path">): boolean =>
    one.name !== name && (isInSubtree(one.path, path) || isInSubtree(path, one.path));
  if (rules.tenants.some(isNear)) return true;
  const former = new Set(rules.formerPaths.filter(isNear).map((one) => one.name));
  const isClosed = (node: ZNode): boolean =>
    tree.aclOf(node).every(({ id }) => id.scheme === "sasl" && former.has(id.id));
  return former.size > 0 && tree.table.walk(path).some(isClosed);
}
