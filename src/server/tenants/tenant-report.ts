/** Each tenant's state, and its usage beside its limits. Connections are those of this server. */
import type { TenantReport } from "../../admin/index.ts";
import { ruleOfTenant, type ServerConfig } from "../../config/index.ts";
import { NodeKind, stateOfTenant, type DataTree } from "../../tree/index.ts";
import { parentPath } from "../../wire/index.ts";
import type { Accounts } from "../accounts/index.ts";
import type { Identity } from "../auth/index.ts";

interface Clients {
  readonly accounts: Accounts;
  readonly connections: Iterable<{ readonly identity: Identity }>;
}

export function reportTenants(
  { auth, live }: ServerConfig,
  tree: DataTree,
  { accounts, connections }: Clients,
): TenantReport[] {
  if (auth.tenancy === undefined) return [];
  const logins = [...connections].flatMap(({ identity }) => identity.tenants);
  const outdated = Map.groupBy(logins, ({ tenant, isOutdated }) => isOutdated && tenant.name);
  const rules = new Map(live.identityLimits.rules.map(({ name, limits }) => [name, limits]));
  const { usageByRule } = accounts;
  // A revision is reported once it is in force, and SASL has its passwords on this server too.
  const loaded = new Set(
    auth.tenantsFile?.tenants.map(({ name, revision }) => `${name} ${revision}`),
  );
  return auth.tenancy.tenants.map((tenant) => {
    const { name, path, acl, revision } = tenant;
    const root = tree.getNode(path);
    const limits = rules.get(ruleOfTenant(name));
    const usage = usageByRule.get(ruleOfTenant(name));
    const { count, bytes } = tree.quotas.sizeOf(path);
    return {
      ...{
        name,
        path,
        acl,
        revision: loaded.has(`${name} ${revision}`) ? (revision ?? null) : null,
      },
      state: isBlocked(tree, path) ? "PathTaken" : stateOfTenant(tenant, root && tree.aclOf(root)),
      usage: {
        ...{ znodes: count, bytes },
        ...{ connections: usage?.connections ?? 0, watches: usage?.watches ?? 0 },
        ...{ requests: usage?.requests ?? 0, delayed_requests: usage?.delayedRequests ?? 0 },
        previous_password_connections: outdated.get(name)?.length ?? 0,
      },
      limits: {
        ...{ znodes: tenant.znodes ?? null, bytes: tenant.bytes ?? null },
        ...{ connections: limits?.connections || null, watches: limits?.watches || null },
        requests_per_second: limits?.requestsPerSecond || null,
        bytes_per_second: limits?.bytesPerSecond || null,
      },
    };
  });
}

/** Whether an ephemeral znode is where a parent of `path` has to be. */
function isBlocked(tree: DataTree, path: string): boolean {
  const parent = parentPath(path);
  if (parent.length <= 1) return false;
  return tree.getNode(parent)?.kind === NodeKind.ephemeral || isBlocked(tree, parent);
}
