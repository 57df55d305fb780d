/** The leader's rules for tenants: whose znode it is, and what only a superuser may change. */
import { Perms, isInSubtree, parentPath, type Acl, type Id } from "../../wire/index.ts";
import { isSuper } from "../access/acl.ts";
import {
  grantedAcl,
  isPathTaken,
  type TenantTree,
  type TreeTenancy,
} from "../access/tenant-acls.ts";
import { CONFIG_PATH } from "../data-tree.ts";
import { PathKey } from "../nodes/path-key.ts";
import { SubtreeIndex } from "../subtree-index.ts";
import type { PendingChanges } from "./pending-changes.ts";
import { idBytes } from "./txn-size.ts";

/** ACLs are shared between znodes, and do not count for a quota. So their size has a limit. */
const ACL_BYTES_MAX = 1024;

export class TenantRules {
  readonly #changes: PendingChanges;
  readonly #read: () => TreeTenancy;
  readonly #root = new PathKey();
  #tenancy: TreeTenancy | undefined;
  #index = new SubtreeIndex<TenantTree>();

  /** @param read - returns another object after each change. */
  constructor(changes: PendingChanges, read: () => TreeTenancy) {
    this.#changes = changes;
    this.#read = read;
  }

  /** Returns the tenant that owns the znode at `path`, which need not exist. */
  ownerOf(path: PathKey): TenantTree | undefined {
    if (this.#tenancy !== this.#read()) {
      this.#tenancy = this.#read();
      this.#index = new SubtreeIndex();
      for (const tenant of this.#tenancy.tenants) this.#index.set(tenant.path, tenant);
    }
    const [tenant] = this.#index.above(path.text);
    if (tenant === undefined) return undefined;
    const rootAcl = this.#changes.aclAt(this.#root.setText(tenant.path));
    return isPathTaken(tenant, rootAcl) ? undefined : tenant;
  }

  /** Returns the ACL to store at `path` in the place of `asked`; null if it is too large. */
  grant(path: PathKey, asked: readonly Acl[]): readonly Acl[] | null {
    const tenant = this.ownerOf(path);
    if (tenant === undefined) return asked;
    const acl = grantedAcl(tenant, asked, tenant.path === path.text);
    if (tenant.bytes === undefined || tenant.path === path.text) return acl;
    const bytes = acl.reduce((sum, { id }) => sum + idBytes(id), 0);
    return bytes > ACL_BYTES_MAX ? null : acl;
  }

  /** Whether a change of the znode at `path` is refused, whatever the ACLs say. */
  forbids(path: PathKey, perms: number, authInfo: readonly Id[]): boolean {
    if (perms === Perms.read || isSuper(authInfo)) return false;
    const { text } = path;
    // A quota there would stop a neighbour. The members have an ACL of their own.
    if (isInSubtree(text, "/zookeeper")) return text !== CONFIG_PATH || perms !== Perms.write;
    const { closeRoot } = this.#read();
    if (perms !== Perms.create && perms !== Perms.delete) return closeRoot && path.isRoot;
    // These two are checked against the parent, which is not the tenant's.
    return (closeRoot && parentPath(text).length <= 1) || this.ownerOf(path)?.path === text;
  }
}
