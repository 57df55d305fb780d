/**
 * Keeps imports, copies and mirrors from undoing `ensemble.acl.inherit`. There, a create reads the
 * open ACL as "inherit", but `setAcl` takes it literally.
 */
import { hasCode, type EnsembleClient } from "../../client/index.ts";
import { orNull } from "../../recipes/index.ts";
import { publicPerms } from "../../tree/index.ts";
import { PROTECTION_PROBE, joinPath, openAcl, parentPath, type Acl } from "../../wire/index.ts";
import { isHidden, retryRead } from "../read-subtree.ts";
import { inBatches } from "../subtree-table.ts";
import { lastingAcl } from "./interim-acl.ts";

export interface AclChange {
  readonly path: string;
  /** Empty for the current ACL, or for the parent's if the znode is new. */
  readonly acl: readonly Acl[];
  /** The current ACL, unless the znode is new. */
  readonly old?: readonly Acl[] | undefined;
}

export interface AclsByPath {
  get(path: string): readonly Acl[] | undefined;
  set(path: string, acl: readonly Acl[]): void;
}

/**
 * Returns the ACLs to write instead of those that would open protected znodes, by path, and the new
 * protected znodes that have no closed ACL to inherit.
 *
 * @param changes parents first.
 * @param decided the resulting ACLs, shared by the calls for one list of changes.
 */
export async function protectAcls(
  client: EnsembleClient,
  changes: readonly AclChange[],
  decided?: AclsByPath,
): Promise<{ kept: Map<string, readonly Acl[]>; exposed: Set<string> }> {
  const result = { kept: new Map<string, readonly Acl[]>(), exposed: new Set<string>() };
  const after = new Map<string, Promise<readonly Acl[] | undefined>>();
  const read = async (path: string) => {
    const reading = retryRead(() => client.getAcl(path));
    const found = await orNull(reading, "noNode", "noAuth");
    return found ? lastingAcl(found.acl) : undefined;
  };
  const aclOf = async (path: string) => after.get(path) ?? decided?.get(path) ?? read(path);
  const decide = async ({ path, acl, old }: AclChange) => {
    const parent = parentPath(path);
    if (acl.length === 0) return old ?? aclOf(parent);
    if (!opens(old, acl) || !(await isProtected(client, path))) return acl;
    const closed = old ?? (await aclOf(parent));
    // An arbitrary child is protected only if its parent is at or below an inheriting path.
    if (
      old ||
      (opens(closed, acl) && (await isProtected(client, joinPath(parent, PROTECTION_PROBE))))
    ) {
      // The server fills in a parent's ACL that this client cannot read.
      result.kept.set(path, old ?? (closed?.some(isHidden) === false ? closed : openAcl));
      return closed;
    }
    result.exposed.add(path);
    return acl;
  };
  for await (const batch of inBatches(changes)) {
    for (const change of batch) after.set(change.path, decide(change));
    const acls = await Promise.all(batch.map(({ path }) => aclOf(path)));
    for (const [at, acl] of acls.entries()) if (acl) decided?.set(batch[at]!.path, acl);
  }
  return result;
}

export function describeExposed(path: string): string {
  const reason = "it has no restrictive ACL to inherit, so ensemble.acl.inherit has no effect";
  const advice = "Restrict it with 'ensemble shell setAcl -R'";
  return `the new znode '${path}' is public: ${reason}. ${advice}`;
}

/** Whether `after` grants everybody more than `before` does, if that is known. */
export function opens(before: readonly Acl[] | undefined, after: readonly Acl[]): boolean {
  return (publicPerms(after) & ~(before ? publicPerms(before) : 0)) !== 0;
}

/** Whether `path` is at, below or above an inheriting path. A reload may change the response. */
export async function isProtected(client: EnsembleClient, path: string): Promise<boolean> {
  try {
    await retryRead(() => client.getAcl(joinPath(path, PROTECTION_PROBE)));
    return false;
  } catch (error) {
    if (!hasCode(error, "invalidAcl", "noNode", "noAuth")) throw error;
    return hasCode(error, "invalidAcl");
  }
}
