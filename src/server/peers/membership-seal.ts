/**
 * Lets a server believe a membership from a sender that it cannot check. After a long absence, the
 * voters that it needs may be new, or at new addresses. They still share the generated session key.
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import { parseQuorumConfig, type Notification, type ServerSpec } from "../../wire/index.ts";

type Key = { readonly secret: Buffer } | undefined;

/** Returns what a vote carries with the text of its configuration. */
export function sealOf(config: string | null, key: Key): string | undefined {
  if (config === null || key === undefined) return undefined;
  return createHmac("sha256", key.secret).update(`membership ${config}`).digest("base64");
}

/** A copy of the data has the key too, so the membership must list this server's own address. */
export function isSealedFor(
  own: ServerSpec,
  { config, seal = "" }: Notification,
  key: Key,
): boolean {
  const [found, expected] = [Buffer.from(seal), Buffer.from(sealOf(config, key) ?? "")];
  if (found.length === 0 || found.length !== expected.length) return false;
  if (!timingSafeEqual(found, expected)) return false;
  const listed = parseQuorumConfig(config ?? "").servers.get(own.sid);
  return JSON.stringify(listed?.addresses) === JSON.stringify(own.addresses);
}
