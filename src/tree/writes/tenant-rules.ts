/** The leader's rules for tenants: whose znode it is, and what only a superuser may change. */
import { Perms, isInSubtree, parentPath, type Acl, type Id } from "../../wire/index.ts";
import { isAllowed, isSuper } from "../access/acl.ts";
import {
  correctedAcl,
  grantedAcl,
  isPathTaken,
  type TenantTree,
  type TreeTenancy,
} from "../access/tenant-acls.ts";
import { TenantReaders } from "../access/tenant-readers.ts";
import { CONFIG_PATH } from "../data-tree.ts";
import { PathKey } from "../nodes/path-key.ts";
import { SubtreeIndex } from "../subtree-index.ts";
import type { PendingChanges } from "./pending-changes.ts";
import { idBytes } from "./txn-size.ts";

/** ACLs are shared between znodes, and do not count for a quota. So their size has a limit. */
const ACL_BYTES_MAX = 1024;

export class TenantRules {
  readonly #changes: PendingChanges;
  readonly #read: () => TreeTenancy | undefined;
  readonly #root = new PathKey();
  #rootPath = "";
  #tenancy: TreeTenancy | undefined;
  #readers = new TenantReaders([]);
  #present = new SubtreeIndex<TenantTree>();
  #former = new SubtreeIndex<readonly TenantTree[]>();

  /** @param read - returns another object after each change, and undefined without tenants. */
  constructor(changes: PendingChanges, read: () => TreeTenancy | undefined) {
    this.#changes = changes;
    this.#read = read;
  }

  get isOn(): boolean {
    return this.#current() !== undefined;
  }

  /** Returns the tenant that owns the znode at `path`, which need not exist. */
  ownerOf(path: PathKey): TenantTree | undefined {
    if (!this.isOn) return undefined;
    const tenant = this.#present.covering(path.text);
    return tenant === undefined || isPathTaken(tenant, this.#aclOfRoot(tenant))
      ? undefined
      : tenant;
  }

  /**
   * Returns the ACL to store at `path` in the place of `asked`; null if it is too large.
   *
   * @param mayRelease - whether `asked` counts in a former subtree.
   */
  grant(path: PathKey, asked: readonly Acl[], mayRelease: boolean): readonly Acl[] | null {
    const tenant = this.ownerOf(path) ?? (mayRelease ? undefined : this.#formerOwnerOf(path));
    if (tenant === undefined) return asked;
    const acl = grantedAcl(tenant, asked, tenant.path === path.text);
    if (tenant.bytes === undefined || tenant.path === path.text) return acl;
    const bytes = acl.reduce((sum, { id }) => sum + idBytes(id), 0);
    return bytes > ACL_BYTES_MAX ? null : acl;
  }

  /** Whether a change of the znode at `path` is refused, whatever the ACLs say. */
  forbids(path: PathKey, perms: number, authInfo: readonly Id[]): boolean {
    const tenancy = this.#current();
    if (tenancy === undefined || perms === Perms.read || isSuper(authInfo)) return false;
    if (this.#readers.onlyRead(authInfo)) return true;
    const { text } = path;
    // A quota there would stop a neighbour. The members have an ACL of their own.
    if (isInSubtree(text, "/zookeeper")) return text !== CONFIG_PATH || perms !== Perms.write;
    const { closeRoot } = tenancy;
    if (perms !== Perms.create && perms !== Perms.delete) return closeRoot && path.isRoot;
    // These two are checked against the parent, which is not the tenant's.
    if ((closeRoot && parentPath(text).length <= 1) || this.ownerOf(path)?.path === text)
      return true;
    const former = this.#formerOwnerOf(path);
    return former?.path === text && !isAllowed(grantedAcl(former, [], true), perms, authInfo);
  }

  /** Whether `acl` would give a taken path to its tenant, with all closed znodes below it. */
  adopts(path: PathKey, acl: readonly Acl[]): boolean {
    const tenant = this.isOn ? this.#present.get(path.text) : undefined;
    return tenant !== undefined && this.ownerOf(path) === undefined && !isPathTaken(tenant, acl);
  }

  /** A former subtree stays closed for as long as its root has its tenant's ACL. */
  #formerOwnerOf(path: PathKey): TenantTree | undefined {
    if (this.#former.isEmpty) return undefined;
    const innermostFirst = this.#former
      .above(path.text)
      .flat()
      .sort((a, b) => b.path.length - a.path.length);
    return innermostFirst.find((tenant) => {
      const acl = this.#aclOfRoot(tenant);
      return acl !== undefined && correctedAcl(tenant, acl, true) === null;
    });
  }

  #aclOfRoot({ path }: TenantTree): readonly Acl[] | undefined {
    // The key keeps its hash for as long as it keeps its path.
    if (path !== this.#rootPath) this.#root.setText(path);
    this.#rootPath = path;
    return this.#changes.aclAt(this.#root);
  }

  #current(): TreeTenancy | undefined {
    const tenancy = this.#read();
    if (tenancy !== this.#tenancy) this.#index(tenancy);
    return tenancy;
  }

  #index(tenancy: TreeTenancy | undefined): void {
    this.#tenancy = tenancy;
    this.#readers = new TenantReaders(tenancy?.tenants ?? []);
    this.#present = new SubtreeIndex();
    this.#former = new SubtreeIndex();
    for (const tenant of tenancy?.tenants ?? []) this.#present.set(tenant.path, tenant);
    for (const { name, path } of tenancy?.formerPaths ?? [])
      this.#former.set(path, [
        ...(this.#former.get(path) ?? []),
        { name, path, acl: "Enforced", adopt: false },
      ]);
  }
}
