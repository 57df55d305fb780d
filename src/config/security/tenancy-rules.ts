/** The tenants as all servers enforce them: a file of tenants, with hashes for its passwords. */
import { createHash } from "node:crypto";
import { LIMIT_NAMES, type IdentityLimits, type Limits } from "./identity-limits.ts";
import type { FurtherLogin, Proofs, Tenancy, Tenant } from "./tenants.ts";

type Hashed<Of extends Proofs> = Omit<Of, "password" | "previousPassword"> & {
  readonly passwordHash?: string;
  readonly previousPasswordHash?: string;
};

export type LoginRule = Hashed<FurtherLogin>;

export interface TenantRule extends Hashed<Omit<Tenant, "logins">> {
  /** Absent if it has none. */
  readonly logins?: readonly LoginRule[];
}

/** Returns a tenant's own login, and then its further ones. */
export function loginsOf(tenant: TenantRule): LoginRule[] {
  return [{ ...tenant, access: "ReadWrite" }, ...(tenant.logins ?? [])];
}

/** The subtree of an `Enforced` tenant that was removed, or has got another path. */
export interface FormerPath extends Pick<Tenant, "name" | "path"> {
  /** Whether the tenant was removed from here, and has not come back. */
  readonly isRevoked?: true;
}

/** A subtree that has only a stale or incomplete copy of its tenant's data. */
export interface MarkedCopy extends Pick<Tenant, "name" | "path"> {
  /** Whether the file does not list it. The tenant then has no logins at this path. */
  readonly isClosed?: true;
}

export interface TenancyRules {
  /** The same for all files that say the same. It would help to guess passwords. */
  readonly fileHash: string;
  readonly closeRoot: boolean;
  readonly tenants: readonly TenantRule[];
  readonly formerPaths: readonly FormerPath[];
  /** Absent if there are none. */
  readonly copies?: readonly MarkedCopy[];
}

export function findCopy(
  copies: readonly MarkedCopy[] | undefined,
  { name, path }: Pick<Tenant, "name" | "path">,
): MarkedCopy | undefined {
  return copies?.find((one) => one.name === name && one.path === path);
}

/**
 * Returns the marked copies that a file neither lists nor adopts. Its writer takes them for the
 * tenant's data, as after a restore to the middle of a move.
 */
export function closedCopies(recorded: TenancyRules | undefined, file: TenancyRules): MarkedCopy[] {
  if (recorded?.copies === undefined) return [];
  const adopting = file.tenants.filter(({ adopt, adoptCopy }) => adopt || adoptCopy);
  const known = new Set([...(file.copies ?? []), ...adopting].map(({ name, path }) => name + path));
  const unknown = recorded.copies.filter(({ name, path }) => !known.has(name + path));
  return unknown.map((copy) => ({ ...copy, isClosed: true }));
}

/** Returns 132 bits, in characters that a znode's name may have. */
export function shortHash(text: string): string {
  return createHash("sha256").update(text, "utf8").digest("base64url").slice(0, 22);
}

const rulesOfFiles = new WeakMap<Tenancy, TenancyRules>();

export function rulesOfFile(file: Tenancy): TenancyRules {
  const known = rulesOfFiles.get(file);
  if (known !== undefined) return known;
  const { closeRoot, copies } = file;
  const tenants = file.tenants.map(({ logins, ...own }): TenantRule => {
    return { ...hashPasswords(own), ...(logins && { logins: logins.map(hashPasswords) }) };
  });
  const users = tenants.flatMap(({ logins = [], ...own }) => [own, ...logins]);
  const lines = users.map(({ identities, ...fields }) => {
    const logins = identities.map(({ scheme, id }) => `${scheme}:${id}`);
    return JSON.stringify([Object.entries(fields).sort(), logins.sort()]);
  });
  const marks = (copies ?? []).map(({ name, path }) => name + path);
  const fileHash = shortHash([closeRoot, ...lines.sort(), ...marks.sort()].join("\n"));
  const rules = { fileHash, closeRoot, tenants, formerPaths: [], ...(copies && { copies }) };
  rulesOfFiles.set(file, rules);
  return rules;
}

function hashPasswords<Of extends Proofs>(proofs: Of): Hashed<Of> {
  const { password, previousPassword, ...rest } = proofs;
  const hash = (text: string): string => shortHash(`${proofs.name}:${text}`);
  return {
    ...rest,
    ...(password !== undefined && { passwordHash: hash(password) }),
    ...(previousPassword !== undefined && { previousPasswordHash: hash(previousPassword) }),
  };
}

/** Returns the name of the rule that all connections of a tenant are charged under. */
export function ruleOfTenant(name: string): string {
  return `tenant:${name}`;
}

/** Puts a rule for each tenant before all others, in the place of those of earlier tenants. */
export function withTenantRules(limits: IdentityLimits, tenancy?: TenancyRules): IdentityLimits {
  const rules = (tenancy?.tenants ?? []).map((tenant) => ({
    ...{ name: ruleOfTenant(tenant.name), scheme: "sasl", id: tenant.name, isPrefix: false },
    limits: Object.fromEntries(
      LIMIT_NAMES.map((limit) => [limit, tenant[limit] ?? limits.defaults[limit]]),
    ) as Limits,
  }));
  const others = limits.rules.filter(({ name }) => !name.startsWith(ruleOfTenant("")));
  return { ...limits, rules: [...rules, ...others] };
}
