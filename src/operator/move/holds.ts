/**
 * How an ensemble keeps a moving tenant's clients out, with the ordinary rules of tenants. The
 * copier logs in as the tenant on both sides, so it has no access that the team lacks.
 *
 * - `stopped`: the source accepts only the copier's password. That revokes all other logins, and so
 *   stops their sessions. One that has locks ends only when its client knows, or has timed out.
 * - `arriving`: the target accepts the copier's password, and new ones that nobody knows yet. So
 *   the switch waits for no member: it only publishes those.
 * - `switching`: the target also accepts the logins that were known before, and removes the mark
 *   of the copy from its data, unless a restore replaces the data that was verified.
 */
import { createHmac } from "node:crypto";
import * as v from "valibot";
import type { Tenant } from "../../config/index.ts";
import { keyOf, type ObjectName } from "../../kube/index.ts";
import type { Move } from "../api/move-schema.ts";
import type { EnsembleStatus } from "../api/status-schema.ts";

/** Stored with the members' logins, so that it lasts while the operator cannot see the claim. */
export const HOLD = v.object({
  role: v.picklist(["stopped", "arriving", "switching"]),
  attempt: v.string(),
  verifiedUid: v.exactOptional(v.string()),
});

export type Hold = Readonly<v.InferOutput<typeof HOLD>>;

/** Returns the hold that a claim's move needs on its source or its target. */
export function holdOn(ensemble: ObjectName, move: Move | undefined): Hold | undefined {
  if (move?.attempt === undefined) return undefined;
  const { step, attempt, verifiedUid } = move;
  if (keyOf(ensemble) !== keyOf(move.to))
    return step === "Stopping" ? { role: "stopped", attempt } : undefined;
  if (step === "Switched") return undefined;
  if (step !== "Switching") return { role: "arriving", attempt };
  return { role: "switching", attempt, ...(verifiedUid && { verifiedUid }) };
}

/**
 * Whether a target has the data that the copier has verified. Members switch to staged data with
 * the file that they have by then, so a restore counts before it has changed the identity.
 */
export function hasVerifiedData(hold: Hold, status: EnsembleStatus | null): boolean {
  const { ensembleUid, staging } = status ?? {};
  return staging === undefined && (hold.verifiedUid ?? ensembleUid) === ensembleUid;
}

/** The tenant, the attempt and the secret salt of one ensemble. */
export interface Seed {
  readonly salt: string;
  readonly user: string;
  readonly attempt: string;
}

/** Returns a password of one attempt. The same facts give the same one after a restart. */
export function passwordOf({ salt, user, attempt }: Seed, purpose: string): string {
  const hmac = createHmac("sha256", salt).update(JSON.stringify([user, attempt, purpose]));
  return hmac.digest("hex").slice(0, 48);
}

export function copierPasswordOf(seed: Seed): string {
  return passwordOf(seed, "copier");
}

/** Returns the tenant as members must enforce it during a hold. */
export function withHold(tenant: Tenant, { role, attempt }: Hold, salt: string): Tenant {
  const copier = copierPasswordOf({ salt, user: tenant.name, attempt });
  // An adoption would give the copier somebody else's znodes to overwrite.
  const closed = { ...tenant, acl: "Enforced", adopt: false, identities: [] } as const;
  if (role === "arriving") return { ...closed, previousPassword: copier };
  if (role === "switching")
    return { ...closed, identities: tenant.identities, previousPassword: copier };
  return withOnly(copier, closed);
}

function withOnly(password: string, { previousPassword: _previous, ...tenant }: Tenant): Tenant {
  return { ...tenant, password };
}
