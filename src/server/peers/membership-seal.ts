/**
 * Lets a server believe a membership from a sender that it cannot check. After a long absence, the
 * voters that it needs may be new, or at new addresses. They still share the generated session key.
 *
 * A copy of the data and a diverged branch have the key too, and anybody can repeat their votes. So
 * the seal also covers what tells them apart: the ensemble's id and the sender's history.
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import { QuorumConfigError, formatStanding, parseQuorumConfig } from "../../wire/index.ts";
import { parseStanding, type Notification, type ServerSpec } from "../../wire/index.ts";

type Key = { readonly secret: Buffer };
type Sealed = Pick<Notification, "config" | "ensembleId" | "standing">;

/** Returns the seal of a vote that is about to be sent. */
export function sealOf(vote: Sealed, key: Key | undefined): string | undefined {
  if (key === undefined) return undefined;
  // The receiver knows the standing only as it was parsed.
  const standing = vote.standing && parseStanding(formatStanding(vote.standing));
  return macOf({ ...vote, standing }, key);
}

/** Whether a received vote has a valid seal, and its membership lists this server's own address. */
export function isSealedFor(own: ServerSpec, vote: Notification, key: Key | undefined): boolean {
  if (key === undefined) return false;
  const found = Buffer.from(vote.seal ?? "");
  const expected = Buffer.from(macOf(vote, key));
  if (found.length !== expected.length || !timingSafeEqual(found, expected)) return false;
  try {
    const listed = parseQuorumConfig(vote.config ?? "").servers.get(own.sid);
    return JSON.stringify(listed?.addresses) === JSON.stringify(own.addresses);
  } catch (error) {
    if (error instanceof QuorumConfigError) return false;
    throw error;
  }
}

function macOf({ config, ensembleId, standing }: Sealed, { secret }: Key): string {
  const fields = ["membership", config, ensembleId, standing && formatStanding(standing)];
  return createHmac("sha256", secret).update(JSON.stringify(fields)).digest("base64");
}
