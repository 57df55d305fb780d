/** What `--check` and `reload` say about a file of tenants. Nothing here shows a password. */
import { LIMIT_NAMES } from "./identity-limits.ts";
import type { TenancyRules, TenantRule } from "./tenancy-rules.ts";

export interface Revocation {
  readonly name: string;
  readonly loses: "all logins" | "a password" | "an identity";
}

/** Returns a line for `closeRoot`, and one for each tenant. */
export function describeTenants({ closeRoot, tenants }: TenancyRules): string[] {
  return [`tenants: ${tenants.length}, closeRoot=${closeRoot}`, ...tenants.map(describeTenant)];
}

function describeTenant(tenant: TenantRule): string {
  const { name, path, acl, adopt, passwordHash, previousPasswordHash, identities } = tenant;
  const parts = [
    `path=${path}`,
    `acl=${acl}`,
    ...(adopt ? ["adopt=true"] : []),
    ...(passwordHash ? ["password"] : []),
    ...(previousPasswordHash ? ["previousPassword"] : []),
    ...identities.map(({ scheme, id }) => `identity=${JSON.stringify(`${scheme}:${id}`)}`),
    ...(["znodes", "bytes", ...LIMIT_NAMES] as const).flatMap((key) =>
      tenant[key] === undefined ? [] : `${key}=${tenant[key]}`,
    ),
  ];
  return `tenant ${name}: ${parts.join(", ")}`;
}

/** Returns the tenants that have a login in `before`, and lose it with `next`. */
export function findRevocations(
  before: TenancyRules | undefined,
  next: TenancyRules,
): Revocation[] {
  const byName = new Map(next.tenants.map((tenant) => [tenant.name, tenant]));
  return (before?.tenants ?? []).flatMap((tenant): Revocation | [] => {
    const { name } = tenant;
    const kept = byName.get(name);
    if (kept === undefined) return { name, loses: "all logins" };
    if (losesAny(passwordsOf(tenant), passwordsOf(kept))) return { name, loses: "a password" };
    return losesAny(identitiesOf(tenant), identitiesOf(kept)) ? { name, loses: "an identity" } : [];
  });
}

export function describeRevocation({ name, loses }: Revocation): string {
  return `revokes ${loses} of tenant ${name}`;
}

function passwordsOf({ passwordHash, previousPasswordHash }: TenantRule): string[] {
  return [passwordHash, previousPasswordHash].flatMap((hash) => (hash ? [hash] : []));
}

function identitiesOf({ identities }: TenantRule): string[] {
  return identities.map(({ scheme, id }) => `${scheme}:${id}`);
}

function losesAny(before: readonly string[], after: readonly string[]): boolean {
  const kept = new Set(after);
  return before.some((login) => !kept.has(login));
}
