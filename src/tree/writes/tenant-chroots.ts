/** Finds the paths of the tenants that a client has logged in as. */
import { isInSubtree, type Id } from "../../wire/index.ts";
import type { TreeTenancy } from "../access/tenant-acls.ts";

export class TenantChroots {
  readonly #read: () => TreeTenancy | undefined;
  #tenancy: TreeTenancy | undefined;
  #byName = new Map<string, string>();

  /** @param read - returns another object after each change. */
  constructor(read: () => TreeTenancy | undefined) {
    this.#read = read;
  }

  /** Whether one of the client's tenants has its path at or below `top`. */
  liesBelow(top: string, authInfo: readonly Id[]): boolean {
    if (this.#tenancy !== this.#read()) {
      this.#tenancy = this.#read();
      this.#byName = new Map(this.#tenancy?.tenants.map(({ name, path }) => [name, path]));
    }
    return authInfo.some(({ scheme, id }) => {
      const path = scheme === "sasl" ? this.#byName.get(id) : undefined;
      return path !== undefined && isInSubtree(path, top);
    });
  }
}
