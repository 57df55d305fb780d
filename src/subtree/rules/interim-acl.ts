/**
 * Decides under which ACL a znode is written, before it gets its own. That takes another ACL if:
 *
 * - the writer lacks a permission, as for the children of a read-only znode;
 * - data and ACL both change. No request sets both, former readers must not see the new data, and
 *   new readers must not see the former data. So only those who may read both keep their access.
 */
import { Perms, isSameAcl, isSameId, type Acl, type Id } from "../../wire/index.ts";
import type { Identity } from "./identity.ts";

/** The permissions with which the children and the counter of a znode are written. */
export const FILL_PERMS = Perms.create | Perms.delete;

/** Grants nothing. It marks the entries after it as temporary, also for a later run. */
const MARK: Acl = { perms: 0, id: { scheme: "ip", id: "0.0.0.0" } };

export interface Transition {
  /** The current ACL, unless the znode is new. */
  readonly before: readonly Acl[] | undefined;
  readonly after: readonly Acl[];
  /** The permissions that the writes need. With `Perms.write`, the data changes. */
  readonly needs: number;
}

/** Returns the ACL to set first; null if the current one, or a new znode's own, will do. */
export function interimAcl(
  { before, after, needs }: Transition,
  writer: Identity,
): readonly Acl[] | null {
  if (before === undefined) return writer.may(after, needs) ? null : opened(after, writer);
  const lasting = withoutInterim(before);
  const seesBoth = ({ id }: Acl): boolean => maySee(lasting, id) && maySee(after, id);
  if ((needs & Perms.write) === 0 || lasting.filter(reveals).every(seesBoth)) {
    // Without ADMIN, the write itself is refused, which tells the user more.
    const isKept = writer.may(before, needs) || !writer.may(before, Perms.admin);
    return isKept ? null : opened(lasting, writer);
  }
  const shared = [...lasting, ...after].filter((entry) => !reveals(entry) || seesBoth(entry));
  if (after.filter(reveals).every(seesBoth) && writer.may(after, needs)) return after;
  return opened(shared, writer);
}

/** Returns an ACL without what an unfinished run has added. If that is all, its writer stays. */
export function lastingAcl(acl: readonly Acl[]): readonly Acl[] {
  const lasting = withoutInterim(acl);
  return lasting.length > 0 ? lasting : acl.slice(1);
}

export function isInterim(acl: readonly Acl[]): boolean {
  return withoutInterim(acl).length < acl.length;
}

function withoutInterim(acl: readonly Acl[]): readonly Acl[] {
  const at = acl.findIndex((entry) => entry.perms === 0 && isSameAcl([entry], [MARK]));
  return at < 0 ? acl : acl.slice(0, at);
}

/** Servers drop the later of two equal entries, so a lasting one stays before the mark. */
function opened(acl: readonly Acl[], writer: Identity): readonly Acl[] {
  return [...acl, MARK, writer.entry];
}

/** An administrator counts as a reader, because it can give itself the permission. */
function reveals({ perms }: Acl): boolean {
  return (perms & (Perms.read | Perms.admin)) !== 0;
}

function maySee(acl: readonly Acl[], who: Id): boolean {
  return acl.filter(reveals).some(({ id }) => id.scheme === "world" || isSameId(id, who));
}
