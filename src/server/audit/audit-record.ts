/**
 * One record of the audit log, and its text: `key=value` fields separated by tabs, with the order
 * and names of ZooKeeper 3.9. Unlike ZooKeeper, this escapes control characters in values, so that
 * a path cannot forge fields or lines.
 */
import { formatPerms, type Acl, type Id } from "../../wire/index.ts";

export interface AuditRecord {
  readonly session?: string | undefined;
  readonly user?: string | undefined;
  readonly ip?: string | undefined;
  readonly operation: string;
  readonly znode?: string | undefined;
  readonly znodeType?: string | undefined;
  readonly acl?: string | undefined;
  // The fields from here to `leftOut` are only in records that ZooKeeper does not have.
  /** The kind of port, such as `client`. */
  readonly port?: string | undefined;
  readonly scheme?: string | undefined;
  /** The id that another server states. */
  readonly server?: bigint | undefined;
  /** SHA-256 fingerprints. */
  readonly certificate?: string | undefined;
  readonly trusted?: string | undefined;
  /** The server or the session that an admin command is about. */
  readonly target?: string | undefined;
  /** The person for whom the caller says that it acts. Nothing proves it. */
  readonly claimedUser?: string | undefined;
  readonly reason?: string | undefined;
  readonly leftOut?: number | undefined;
  readonly result: "success" | "failure" | "invoked";
}

export function formatAuditRecord(record: AuditRecord): string {
  const { session, user, ip, operation, znode, znodeType, acl, result } = record;
  const fields = { session, user, ip, operation, znode, znode_type: znodeType, acl };
  const { port, scheme, server, certificate, trusted, target, claimedUser, reason, leftOut } =
    record;
  const own = { port, scheme, server, certificate, trusted, target, claimed_user: claimedUser };
  return Object.entries({ ...fields, ...own, reason, left_out: leftOut, result })
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key}=${escapeControl(String(value))}`)
    .join("\t");
}

/** Returns the names in a client's identities, without schemes; undefined when none has a name. */
export function formatUsers(authInfo: readonly Id[]): string | undefined {
  const names = authInfo.map(({ scheme, id }) => {
    return scheme === "digest" ? id.replace(/:.*/su, "") : id;
  });
  const known = names.filter((name) => name.trim() !== "");
  return known.length === 0 ? undefined : known.join(",");
}

/** Joins the entries without a separator, as ZooKeeper does. */
export function formatAcl(acl: readonly Acl[]): string {
  return acl.map(({ perms, id }) => `${id.scheme}:${id.id}:${formatPerms(perms)}`).join("");
}

function escapeControl(value: string): string {
  return value.replace(/[\u0000-\u001f\u007f-\u009f\u2028\u2029]/gu, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}
