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

/** A refusal: status code and reason; null when the caller is allowed. */
export type Refusal = {
  readonly statusCode: number;
  readonly error: string;
  /** The identities that the audit log may name. */
  readonly authInfo?: readonly Id[];
} | null;

const everyPermission = [Perms.read, Perms.write, Perms.create, Perms.delete, Perms.admin];

/**
 * Checks whether a caller may run commands with `needsRoot`.
 *
 * @param authorization - value of the `Authorization` header.
 * @param remoteAddress - address of the caller's socket.
 */
export function refuseCaller(
  facts: ServerFacts,
  authorization: string | undefined,
  remoteAddress: string,
): Refusal {
  if (authorization === undefined) {
    return { statusCode: 401, error: "Auth info is missing for the command" };
  }
  const ids = identify(authorization, remoteAddress, facts.config.auth);
  if (ids.length === 0) return { statusCode: 401, error: "Not authenticated" };
  const root = facts.tree.getNode("/");
  if (root === undefined) return { statusCode: 500, error: "Error occurred during auth" };
  const acl = facts.tree.aclOf(root);
  const isGranted = everyPermission.every((permission) => isAllowed(acl, permission, ids));
  if (isGranted || facts.config.skipAcl) return null;
  // Credentials without a colon may be a password alone.
  const authInfo = authorization.includes(":") ? ids : [];
  return { statusCode: 403, error: "Not authorized", authInfo };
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
