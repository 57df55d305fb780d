/**
 * Access control for the admin commands with `needsRoot`, such as `snapshot`. The caller must prove
 * an identity in the `Authorization` header. The root node's ACL must grant this identity every
 * single permission (CVE-2025-58457). With tenants, it must be a superuser.
 */
import { isAllowed, isSuper } from "../../tree/index.ts";
import { Perms, type Id } from "../../wire/index.ts";
import { logIn, type Caller } from "./admin-logins.ts";
import type { ServerFacts } from "./server-facts.ts";

export interface Verdict {
  /** The identities that the audit log may name. */
  readonly authInfo: readonly Id[];
  /** Absent when the caller is allowed. */
  readonly refusal?: Refusal;
}

interface Refusal {
  readonly statusCode: number;
  /** In ZooKeeper's words. */
  readonly error: string;
  /** Why a login has failed. */
  readonly reason?: string;
}

const everyPermission = [Perms.read, Perms.write, Perms.create, Perms.delete, Perms.admin];

/** Checks whether a caller may run commands with `needsRoot`. */
export async function evaluateCaller(facts: ServerFacts, caller: Caller): Promise<Verdict> {
  const { authorization } = caller;
  if (authorization === undefined) return refuse(401, "Auth info is missing for the command");
  const ids = await logIn(facts, caller);
  if (typeof ids === "string") {
    return { authInfo: [], refusal: { statusCode: 401, error: "Not authenticated", reason: ids } };
  }
  const root = facts.tree.getNode("/");
  if (root === undefined) return refuse(500, "Error occurred during auth");
  const acl = facts.tree.aclOf(root);
  const isGranted = everyPermission.every((permission) => isAllowed(acl, permission, ids));
  // Credentials without a colon may be a password alone.
  const authInfo = /^digest [^:]*$/u.test(authorization) ? [] : ids;
  // A snapshot has the data of all tenants, and the root may be open.
  const needsSuper = facts.config.auth.tenancy !== undefined;
  if (needsSuper ? isSuper(ids) : isGranted || facts.config.skipAcl) return { authInfo };
  return { ...refuse(403, "Not authorized"), authInfo };
}

function refuse(statusCode: number, error: string): Verdict {
  return { authInfo: [], refusal: { statusCode, error } };
}
