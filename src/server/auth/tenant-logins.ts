/** Finds the tenants that a client's logins prove. A password counts as its digest identity. */
import type { AuthSettings, Tenancy, Tenant } from "../../config/index.ts";
import type { Id } from "../../wire/index.ts";
import { digestId } from "./identities.ts";

export interface TenantLogin {
  readonly tenant: Tenant;
  /** Whether only its previous password proves it. */
  readonly isOutdated: boolean;
}

export class TenantLogins {
  readonly #settings: AuthSettings;
  #tenancy: Tenancy | undefined;
  #byId = new Map<string, TenantLogin[]>();

  constructor(settings: AuthSettings) {
    this.#settings = settings;
  }

  passwordsOf(user: string): string[] {
    const tenant = this.#settings.tenancy?.tenants.find(({ name }) => name === user);
    return [tenant?.password ?? [], tenant?.previousPassword ?? []].flat();
  }

  /** A JAAS user or Kerberos principal of a tenant's name is that tenant only if it is listed. */
  isReserved({ scheme, id }: Id): boolean {
    return (
      scheme === "sasl" && this.#settings.tenancy?.tenants.some(({ name }) => name === id) === true
    );
  }

  find(proofs: readonly Id[]): TenantLogin[] {
    if (this.#tenancy !== this.#settings.tenancy) this.#index();
    const all = proofs.flatMap(({ scheme, id }) => this.#byId.get(`${scheme}:${id}`) ?? []);
    return [...Map.groupBy(all, ({ tenant }) => tenant)].map(([tenant, logins]) => {
      return { tenant, isOutdated: logins.every(({ isOutdated }) => isOutdated) };
    });
  }

  #index(): void {
    const { tenancy, digestAlgorithm } = this.#settings;
    this.#tenancy = tenancy;
    this.#byId = new Map();
    for (const tenant of tenancy?.tenants ?? []) {
      const add = ({ scheme, id }: Id, isOutdated = false): void => {
        const key = `${scheme}:${id}`;
        this.#byId.set(key, [...(this.#byId.get(key) ?? []), { tenant, isOutdated }]);
      };
      const { name, password, previousPassword, identities } = tenant;
      for (const id of identities) add(id);
      if (password) add(digestId(`${name}:${password}`, digestAlgorithm));
      if (previousPassword) add(digestId(`${name}:${previousPassword}`, digestAlgorithm), true);
    }
  }
}
