/**
 * Access control for the admin commands with `needsRoot`, such as `snapshot`. The caller must prove
 * an identity in the `Authorization` header, as `digest user:password` or `ip`. The root node's ACL
 * must grant this identity every single permission (CVE-2025-58457). The caller's address is that
 * of its socket, never one from a header (CVE-2024-51504).
 */
import { isAllowed } from "../../tree/index.ts";
import { Perms } from "../../wire/index.ts";
import type { Id } from "../../wire/index.ts";
import { addressId, digestIds } from "../auth/index.ts";
import type { AuthSettings } from "../../config/index.ts";
import type { ServerFacts } from "./server-facts.ts";

export interface Verdict {
  /** The identities that the audit log may name. */
  readonly authInfo: readonly Id[];
  /** Absent when the caller is allowed. */
  readonly refusal?: { readonly statusCode: number; readonly error: string };
}

const everyPermission = [Perms.read, Perms.write, Perms.create, Perms.delete, Perms.admin];

/**
 * Checks whether a caller may run commands with `needsRoot`.
 *
 * @param authorization - value of the `Authorization` header.
 * @param remoteAddress - address of the caller's socket.
 */
export function judgeCaller(
  facts: ServerFacts,
  authorization: string | undefined,
  remoteAddress: string,
): Verdict {
  if (authorization === undefined) return refuse(401, "Auth info is missing for the command");
  const ids = identify(authorization, remoteAddress, facts.config.auth);
  if (ids.length === 0) return refuse(401, "Not authenticated");
  const root = facts.tree.getNode("/");
  if (root === undefined) return refuse(500, "Error occurred during auth");
  const acl = facts.tree.aclOf(root);
  const isGranted = everyPermission.every((permission) => isAllowed(acl, permission, ids));
  // Credentials without a colon may be a password alone.
  const authInfo = authorization === "ip" || authorization.includes(":") ? ids : [];
  if (isGranted || facts.config.skipAcl) return { authInfo };
  return { ...refuse(403, "Not authorized"), authInfo };
}

function refuse(statusCode: number, error: string): Verdict {
  return { authInfo: [], refusal: { statusCode, error } };
}

function identify(
  authorization: string,
  remoteAddress: string,
  settings: AuthSettings,
): readonly Id[] {
  const [scheme = "", credentials, ...more] = authorization.split(" ");
  if (more.length > 0) return [];
  if (scheme === "ip") return [addressId(remoteAddress)];
  if (scheme !== "digest" || credentials === undefined || !settings.schemes.has(scheme)) return [];
  return digestIds(credentials, settings);
}
