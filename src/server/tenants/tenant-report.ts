/** Each tenant's state, and its usage beside its limits. Connections are those of this server. */
import type { TenantReport } from "../../admin/index.ts";
import { forEachInSteps, type Stream } from "../../base/index.ts";
import { findCopy, ruleOfTenant, type Limits, type ServerConfig } from "../../config/index.ts";
import { NodeKind, stateOfTenant, type DataTree } from "../../tree/index.ts";
import { parentPath } from "../../wire/index.ts";
import type { Accounts } from "../accounts/index.ts";
import type { Identity } from "../auth/index.ts";

export interface Clients {
  readonly accounts: Accounts;
  readonly connections: ReadonlySet<{ readonly identity: Identity }>;
}

export function* reportTenants(
  { auth, live }: ServerConfig,
  tree: DataTree,
  { accounts, connections }: Clients,
): Stream<TenantReport> {
  const { tenancy, tenantsFile } = auth;
  if (tenancy === undefined) return;
  const outdated = new Map<string, number>();
  yield* forEachInSteps(connections, ({ identity }) => {
    for (const { tenant, isOutdated } of identity.tenants)
      if (isOutdated) outdated.set(tenant.name, (outdated.get(tenant.name) ?? 0) + 1);
  });
  const rules = new Map<string, Limits>();
  yield* forEachInSteps(live.identityLimits.rules, (rule) => rules.set(rule.name, rule.limits));
  const loaded = new Map<string, string | undefined>();
  yield* forEachInSteps(tenantsFile?.tenants ?? [], (one) => loaded.set(one.name, one.revision));
  for (const tenant of tenancy.tenants) {
    const { name, path, acl, revision = null } = tenant;
    const root = tree.getNode(path);
    const limits = rules.get(ruleOfTenant(name));
    const usage = accounts.usageByRule.get(ruleOfTenant(name));
    const { count, bytes } = tree.usageOf(path);
    const state = isBlocked(tree, path)
      ? "PathTaken"
      : stateOfTenant(tenant, root && tree.aclOf(root));
    const copy = state === "PathTaken" ? undefined : findCopy(tenancy.copies, tenant);
    yield {
      ...{ name, path, acl },
      // A revision is reported once it is in force, and SASL has its passwords on this server too.
      revision: loaded.get(name) === revision ? revision : null,
      state: copy?.isClosed ? "PathTaken" : state,
      ...(copy && { is_copy: true }),
      usage: {
        ...{ znodes: count, bytes },
        ...{ connections: usage?.connections ?? 0, watches: usage?.watches ?? 0 },
        ...{ requests: usage?.requests ?? 0, delayed_requests: usage?.delayedRequests ?? 0 },
        previous_password_connections: outdated.get(name) ?? 0,
      },
      limits: {
        ...{ znodes: tenant.znodes ?? null, bytes: tenant.bytes ?? null },
        ...{ connections: limits?.connections || null, watches: limits?.watches || null },
        requests_per_second: limits?.requestsPerSecond || null,
        bytes_per_second: limits?.bytesPerSecond || null,
      },
    };
  }
}

/** Whether an ephemeral znode is where a parent of `path` has to be. */
function isBlocked(tree: DataTree, path: string): boolean {
  const parent = parentPath(path);
  if (parent.length <= 1) return false;
  return tree.getNode(parent)?.kind === NodeKind.ephemeral || isBlocked(tree, parent);
}
