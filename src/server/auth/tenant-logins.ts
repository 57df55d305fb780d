/** Finds the tenants that a client's logins prove, by the rules in force. */
import { closedCopies, findCopy, loginsOf, rulesOfFile, shortHash } from "../../config/index.ts";
import type {
  AuthSettings,
  LoginRule,
  Tenancy,
  TenancyRules,
  TenantRule,
} from "../../config/index.ts";
import type { Id } from "../../wire/index.ts";
import { PASSWORD_SCHEME } from "./identities.ts";

export interface TenantLogin {
  readonly tenant: TenantRule;
  /** Whether only `ReadOnly` logins prove it. */
  readonly isReadOnly: boolean;
  /** Whether it has this access only by previous passwords. */
  readonly isOutdated: boolean;
  /** Names for the passwords and identities that prove it: a hash, a dot and the tenant's name. */
  readonly marks: readonly string[];
}

/** One way to log in as a tenant. */
interface Grant {
  readonly tenant: TenantRule;
  readonly isReadOnly: boolean;
  readonly isOutdated: boolean;
  readonly mark: string;
}

/** Begins the mark of a `ReadOnly` login. No hash has this character. */
const READER = "+";

export class TenantLogins {
  readonly #settings: Pick<AuthSettings, "tenancy" | "tenantsFile">;

  constructor(settings: Pick<AuthSettings, "tenancy" | "tenantsFile">) {
    this.#settings = settings;
  }

  /** DIGEST-MD5 needs the passwords themselves, which only this server's file has. */
  passwordsOf(user: string): readonly string[] {
    const { tenantsFile } = this.#settings;
    return (tenantsFile && passwordsIn(tenantsFile).get(user)) ?? [];
  }

  /** Whether the user has a password that only other servers' files have. */
  lacksPasswordOf(user: string): boolean {
    const { tenancy, tenantsFile } = this.#settings;
    const hashesIn = (rules: TenancyRules | undefined): string[] => {
      const login = indexOf(rules).byUser.get(user);
      return [login?.passwordHash ?? "", login?.previousPasswordHash ?? ""];
    };
    const own = hashesIn(tenantsFile && rulesOfFile(tenantsFile));
    return hashesIn(tenancy).some((hash) => hash !== "" && !own.includes(hash));
  }

  /** A JAAS user or Kerberos principal of a tenant's name is that tenant only if it is listed. */
  isReserved({ scheme, id }: Id): boolean {
    return scheme === "sasl" && indexOf(this.#settings.tenancy).byName.has(id);
  }

  /** Whether an identity is that of `ReadOnly` logins alone. An ACL may name it. */
  isReaders({ scheme, id }: Id): boolean {
    const { byUser, byProof } = indexOf(this.#settings.tenancy);
    const login = scheme === "digest" ? byUser.get(id.slice(0, id.indexOf(":"))) : undefined;
    const grants = byProof.get(keyOf({ scheme, id }));
    return grants?.every(({ isReadOnly }) => isReadOnly) ?? login?.access === "ReadOnly";
  }

  find(proofs: readonly Id[]): TenantLogin[] {
    const all = grantsFor(proofs, this.#settings.tenancy);
    return [...Map.groupBy(all, ({ tenant }) => tenant)].map(([tenant, grants]) => {
      const isReadOnly = grants.every((grant) => grant.isReadOnly);
      const isOutdated = grants.every((one) => one.isOutdated || one.isReadOnly !== isReadOnly);
      return { tenant, isReadOnly, isOutdated, marks: grants.map(({ mark }) => mark) };
    });
  }

  /** Whether this server's file would give other access for these proofs. */
  isDisputed(proofs: readonly Id[]): boolean {
    const { tenancy, tenantsFile } = this.#settings;
    const nameOf = ({ tenant, isReadOnly }: Grant): string => `${tenant.name} ${isReadOnly}`;
    const namesOf = (grants: Grant[]): string => [...new Set(grants.map(nameOf))].sort().join();
    const file = tenantsFile && rulesOfFile(tenantsFile);
    const closed = file && closedCopies(tenancy, file);
    const own = grantsFor(proofs, file).filter(({ tenant }) => !findCopy(closed, tenant));
    return namesOf(own) !== namesOf(grantsFor(proofs, tenancy));
  }

  /** Whether the rules in force come from another file, and grant nothing for these proofs. */
  isOverruled(proofs: readonly Id[]): boolean {
    const { tenancy, tenantsFile } = this.#settings;
    const isOwn = tenancy?.fileHash === (tenantsFile && rulesOfFile(tenantsFile).fileHash);
    return !isOwn && grantsFor(proofs, tenancy).length === 0;
  }

  /** Whether a session with these marks has lost a tenant or its writes, and must end. */
  isRevoked(marks: readonly string[]): boolean {
    const { marks: valid } = indexOf(this.#settings.tenancy);
    const byTenant = Map.groupBy(marks, (mark) => mark.slice(mark.indexOf(".") + 1));
    return [...byTenant].some(([name, own]) => {
      // A login that only reads must not keep the locks of a revoked one.
      const writers = own.filter((mark) => !mark.startsWith(READER));
      const needed = writers.length > 0 ? writers : own;
      return this.ownsSessions(name) && !needed.some((mark) => valid.has(mark));
    });
  }

  /** An `Open` tenant owns no sessions, so that an adoption can be given up without harm. */
  ownsSessions(name: string): boolean {
    const { byName, revokedNames } = indexOf(this.#settings.tenancy);
    const tenant = byName.get(name);
    return tenant === undefined ? revokedNames.has(name) : tenant.acl === "Enforced";
  }
}

class RulesIndex {
  readonly byName = new Map<string, TenantRule>();
  readonly byUser = new Map<string, LoginRule>();
  readonly byProof = new Map<string, Grant[]>();
  readonly marks = new Set<string>();
  readonly revokedNames: ReadonlySet<string>;

  constructor(rules?: TenancyRules) {
    this.revokedNames = new Set(
      rules?.formerPaths.flatMap((one) => (one.isRevoked ? one.name : [])),
    );
    for (const tenant of rules?.tenants ?? []) {
      this.byName.set(tenant.name, tenant);
      for (const login of loginsOf(tenant)) this.#addLogin(tenant, login);
    }
  }

  #addLogin(tenant: TenantRule, login: LoginRule): void {
    const { name, access, identities, passwordHash, previousPasswordHash } = login;
    const current = { tenant, isReadOnly: access !== "ReadWrite", isOutdated: false };
    this.byUser.set(name, login);
    for (const id of identities) this.#add(id, current);
    if (passwordHash) this.#add({ scheme: PASSWORD_SCHEME, id: passwordHash }, current);
    if (previousPasswordHash) {
      const previous = { scheme: PASSWORD_SCHEME, id: previousPasswordHash };
      this.#add(previous, { ...current, isOutdated: true });
    }
  }

  #add(proof: Id, grant: Omit<Grant, "mark">): void {
    const key = keyOf(proof);
    const mark = `${shortHash(key)}.${grant.tenant.name}`;
    const grants = this.byProof.get(key) ?? [];
    grants.push({ ...grant, mark: grant.isReadOnly ? READER + mark : mark });
    this.byProof.set(key, grants);
    // A login that gains write access keeps its sessions.
    this.marks.add(READER + mark);
    if (!grant.isReadOnly) this.marks.add(mark);
  }
}

const NO_RULES = new RulesIndex();
const indexes = new WeakMap<TenancyRules, RulesIndex>();
const passwords = new WeakMap<Tenancy, ReadonlyMap<string, readonly string[]>>();

function indexOf(rules: TenancyRules | undefined): RulesIndex {
  if (rules === undefined) return NO_RULES;
  const index = indexes.get(rules) ?? new RulesIndex(rules);
  indexes.set(rules, index);
  return index;
}

function passwordsIn(file: Tenancy): ReadonlyMap<string, readonly string[]> {
  const byName =
    passwords.get(file) ??
    new Map(
      file.tenants
        .flatMap((tenant) => [tenant, ...(tenant.logins ?? [])])
        .map((one) => [one.name, [one.password ?? [], one.previousPassword ?? []].flat()]),
    );
  passwords.set(file, byName);
  return byName;
}

function grantsFor(proofs: readonly Id[], rules: TenancyRules | undefined): Grant[] {
  const { byProof } = indexOf(rules);
  return proofs.flatMap((proof) => byProof.get(keyOf(proof)) ?? []);
}

function keyOf({ scheme, id }: Id): string {
  return `${scheme}:${id}`;
}
