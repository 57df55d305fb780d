/**
 * The passwords of a tenant. A new one is stored with the previous one, then loaded by the members,
 * then published. The overlap starts only after that, so an interruption locks nobody out.
 */
import * as v from "valibot";
import type { Claim } from "../objects/tenant-claims.ts";
import { randomSecret } from "../tenant-grants.ts";

/** A JAAS file takes these characters as they are. */
export const PASSWORD = v.pipe(v.string(), v.regex(/^[!#%-[\]-~]{12,128}$/u));

export const LOGIN = v.object({
  /** The claim's uid. A later claim of the same name does not inherit the passwords. */
  uid: v.string(),
  generation: v.number(),
  password: PASSWORD,
  previousPassword: v.optional(PASSWORD),
  /** When `password` was found published; only during an overlap. */
  overlapFromMs: v.optional(v.pipe(v.number(), v.minValue(0), v.maxValue(2 ** 45))),
});

/** The uid of a login that belongs to no claim. */
export const UNCLAIMED = "";

export type Login = Readonly<v.InferOutput<typeof LOGIN>>;

/** What the Secrets in a claim's namespace say. */
export interface ClaimSecrets {
  readonly published: Login | undefined;
  /** The password in `spec.passwordSecretName`. */
  readonly chosen: string | undefined;
}

/** Returns when the previous password expires; null if no overlap has started. */
export function overlapEndMsOf({ overlapFromMs }: Login, { spec }: Claim): number | null {
  return overlapFromMs === undefined ? null : overlapFromMs + spec.overlapSeconds * 1000;
}

export function wantsRotation(login: Login, { spec }: Claim, chosen: string | undefined): boolean {
  if (spec.passwordSecretName === undefined) return spec.passwordGeneration > login.generation;
  return chosen !== undefined && chosen !== login.password;
}

/** Returns the login to store. If the stored one is lost, the published one takes its place. */
export function nextLogin(
  claim: Claim,
  stored: Login | undefined,
  { published, chosen }: ClaimSecrets,
  nowMs: number,
): Login | undefined {
  const known = stored && !isSuperseded(stored, published) ? stored : published;
  const wanted = { uid: claim.object.metadata.uid, generation: claim.spec.passwordGeneration };
  const password = claim.spec.passwordSecretName === undefined ? randomSecret() : chosen;
  if (known === undefined) return password === undefined ? undefined : { ...wanted, password };
  if (known.previousPassword !== undefined) {
    if (known.overlapFromMs === undefined)
      return published?.password === known.password ? { ...known, overlapFromMs: nowMs } : known;
    // Members take two passwords, so another rotation waits for the end of this one.
    if (nowMs < (overlapEndMsOf(known, claim) ?? Infinity)) return known;
  }
  if (password !== undefined && wantsRotation(known, claim, chosen))
    return { ...wanted, password, previousPassword: known.password };
  // After a revert, the next increase must rotate again.
  const generation = Math.min(known.generation, wanted.generation);
  return { uid: known.uid, generation, password: known.password };
}

/** Whether the members' Secret has been restored from before a rotation. */
function isSuperseded(stored: Login, published: Login | undefined): boolean {
  if (published === undefined || published.generation <= stored.generation) return false;
  return ![stored.password, stored.previousPassword].includes(published.password);
}
