/** Counts the nodes that everybody may read or change. */
import { Perms, type Acl, type Id } from "../../wire/index.ts";

const CHANGES = Perms.write | Perms.create | Perms.delete | Perms.admin;
const ALL = CHANGES | Perms.read;

/** The parts of a tree that are open to everybody. */
export interface OpenNodes {
  /** Without `/zookeeper/config`, from which clients learn the members. */
  readonly readable: number;
  readonly writable: number;
  /** True if everybody has all permissions on the root, or may take them. */
  readonly isRootOpen: boolean;
}

/** Returns the permissions that an ACL gives to everybody; null means the open ACL. */
export function publicPerms(acl: readonly Acl[] | null): number {
  if (acl === null || acl.length === 0) return ALL;
  return acl.reduce((sum, { perms, id }) => (isEverybody(id) ? sum | perms : sum), 0);
}

function isEverybody({ scheme, id }: Id): boolean {
  return scheme === "world" ? id === "anyone" : scheme === "ip" && /\/\+?0+$/u.test(id);
}

/** Counts the nodes that are closed, so that nodes with the open ACL cost nothing. */
export class ClosedNodes {
  #unreadable = 0;
  #unwritable = 0;

  get hasUnreadable(): boolean {
    return this.#unreadable > 0;
  }

  /** Adds or subtracts a node with these public permissions. */
  add(perms: number, count: 1 | -1): void {
    if ((perms & Perms.read) === 0) this.#unreadable += count;
    if ((perms & CHANGES) === 0) this.#unwritable += count;
  }

  /** Returns the open nodes among `nodeCount`, given the root's and config's public permissions. */
  others(nodeCount: number, rootPerms: number, configPerms: number): OpenNodes {
    return {
      readable: nodeCount - this.#unreadable - Number((configPerms & Perms.read) !== 0),
      writable: nodeCount - this.#unwritable,
      isRootOpen: (rootPerms & Perms.admin) !== 0,
    };
  }
}
