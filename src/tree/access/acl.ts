/**
 * Access control: who may do what to a node, and which ACLs a client may set (ZooKeeper 3.9
 * `ZooKeeperServer.checkACL`, `PrepRequestProcessor.fixupACL` and the authentication providers).
 * Clients are authenticated elsewhere; this file only compares identities.
 */
import { addressMatches, isAddressRange } from "../../base/index.ts";
import { openAcl, type Acl, type Id } from "../../wire/index.ts";
import { isOpen } from "./acl-table.ts";
import { isDistinguishedName } from "./distinguished-name.ts";
import { isTokenSubject, isUriId } from "./workload-ids.ts";

/** Schemes that clients may name in ACLs by default, as in ZooKeeper. */
export const defaultAclSchemes: ReadonlySet<string> = new Set(["ip", "digest"]);

/** Bounds the work for an ACL with many `auth` entries, before its size is known. */
const EXPANDED_ENTRIES_MAX = 100_000;

/** Up to these sizes, a check compares each entry of an ACL with each identity. */
const PLAIN_PAIRS_MAX = 64;
const PLAIN_ID_LENGTH_MAX = 256;

/** The permissions by ACL and identities. Neither list is ever changed in place. */
const grants = new WeakMap<readonly Acl[], WeakMap<readonly Id[], number>>();

/** Schemes whose identities are authenticated, so that `auth` may stand for them. */
const authenticatedSchemes: ReadonlySet<string> = new Set(["digest", "sasl", "x509", "uri", "jwt"]);

/**
 * Whether one of `ids` has one of the permission bits `perms` in `acl`. An empty ACL allows
 * everything, and so does an identity of the scheme `super`.
 */
export function isAllowed(acl: readonly Acl[], perms: number, ids: readonly Id[]): boolean {
  if (acl.length === 0) return true;
  if (isCostly(acl, ids)) return (grantedPerms(acl, ids) & perms) !== 0 || isSuper(ids);
  for (const entry of acl) {
    if ((entry.perms & perms) !== 0 && matchesAny(entry.id, ids)) return true;
  }
  return isSuper(ids);
}

function isCostly(acl: readonly Acl[], ids: readonly Id[]): boolean {
  if (acl.length * ids.length > PLAIN_PAIRS_MAX || acl.length > PLAIN_PAIRS_MAX) return true;
  for (const { id } of acl) if (id.id.length > PLAIN_ID_LENGTH_MAX) return true;
  return false;
}

/**
 * Returns all permissions that `acl` gives to `ids`, in one pass over each. The result is kept,
 * because one multi can ask for it many thousand times.
 */
function grantedPerms(acl: readonly Acl[], ids: readonly Id[]): number {
  const known = grants.get(acl)?.get(ids);
  if (known !== undefined) return known;
  const keyOf = ({ scheme, id }: Id): string => `${scheme.length},${scheme}${id}`;
  const exact = new Set(ids.filter(isExact).map(keyOf));
  const wide = ids.filter((id) => !isExact(id));
  let perms = 0;
  for (const entry of acl) {
    if (matchesAny(entry.id, wide) || exact.has(keyOf(entry.id))) perms |= entry.perms;
  }
  grants.set(acl, (grants.get(acl) ?? new WeakMap()).set(ids, perms));
  return perms;
}

/** Whether an identity matches entries only by exact comparison. */
function isExact({ scheme, id }: Id): boolean {
  return scheme !== "ip" && scheme !== "world" && !(scheme === "sasl" && id === "super");
}

/** Masks the password hashes, for clients without the admin permission. */
export function withoutHashes(acl: readonly Acl[]): readonly Acl[] {
  return acl.map(({ perms, id }) => ({
    perms,
    id: id.scheme === "digest" ? { ...id, id: id.id.replace(/:.*/g, ":x") } : id,
  }));
}

export function isSuper(ids: readonly Id[]): boolean {
  for (const { scheme } of ids) if (scheme === "super") return true;
  return false;
}

function matchesAny(wanted: Id, ids: readonly Id[]): boolean {
  const { scheme } = wanted;
  if (scheme === "world") return wanted.id === "anyone";
  for (const id of ids) {
    if (id.scheme === scheme && matches(scheme, id.id, wanted.id)) return true;
  }
  return false;
}

function matches(scheme: string, id: string, wanted: string): boolean {
  if (scheme === "ip") return addressMatches(id, wanted);
  return id === wanted || (scheme === "sasl" && id === "super");
}

/**
 * Returns the ACL to store for an ACL that a client sent: without duplicates, and with `auth`
 * replaced by the client's own identities. Returns null if the client's ACL is missing, empty or
 * not acceptable; the request then fails with `invalidAcl`.
 *
 * @param schemes schemes that the ACL may name besides `world` and `auth`.
 */
export function fixAcl(
  acl: readonly Acl[] | null,
  authInfo: readonly Id[],
  schemes: ReadonlySet<string> = defaultAclSchemes,
): readonly Acl[] | null {
  if (acl === null || acl.length === 0) return null;
  if (isOpen(acl)) return openAcl;
  const fixed: Acl[] = [];
  let own: Id[] | undefined;
  for (const entry of withoutDuplicates(acl)) {
    const { perms, id } = entry;
    if (id.scheme === "auth") {
      own ??= ownIds(authInfo, schemes);
      if (own.length === 0 || fixed.length > EXPANDED_ENTRIES_MAX) return null;
      for (const ownId of own) fixed.push({ perms, id: ownId });
    } else if (isAcceptable(id, schemes)) fixed.push(entry);
    else return null;
  }
  return fixed;
}

/**
 * Returns the identities that `auth` stands for. The URIs of a certificate take the place of its
 * subject, which may be the same for all workloads of a CA.
 */
function ownIds(authInfo: readonly Id[], schemes: ReadonlySet<string>): Id[] {
  const own = authInfo.filter(
    ({ scheme }) => authenticatedSchemes.has(scheme) && schemes.has(scheme),
  );
  const hasUri = own.some(({ scheme }) => scheme === "uri");
  return hasUri ? own.filter(({ scheme }) => scheme !== "x509") : own;
}

function withoutDuplicates(acl: readonly Acl[]): Iterable<Acl> {
  if (acl.length === 1) return acl;
  const keyOf = ({ perms, id }: Acl): string => JSON.stringify([perms, id.scheme, id.id]);
  return new Map(acl.map((entry) => [keyOf(entry), entry])).values();
}

function isAcceptable(id: Id, schemes: ReadonlySet<string>): boolean {
  if (id.scheme === "world") return id.id === "anyone";
  if (!schemes.has(id.scheme)) return false;
  switch (id.scheme) {
    case "ip":
      return isAddressRange(id.id);
    case "digest":
      return isDigestId(id.id);
    case "sasl":
      return isPrincipal(id.id);
    case "x509":
      return isDistinguishedName(id.id);
    case "uri":
      return isUriId(id.id);
    case "jwt":
      return isTokenSubject(id.id);
    case "super":
      return true;
    default:
      return false;
  }
}

/** Whether `id` is a plain name or a Kerberos principal: `service[/host]@REALM`. */
function isPrincipal(id: string): boolean {
  return !id.includes("@") || /^[^/@]*(\/[^/@]*)?@[^/@]*$/.test(id);
}

/** Whether `id` has the form `user:hash`. Colons at the end do not count, as in Java's `split`. */
function isDigestId(id: string): boolean {
  return /^[^:]*:[^:]+:*$/.test(id);
}
