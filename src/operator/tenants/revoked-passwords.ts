/**
 * Remembers the passwords of removed grants and claims, so that adding one again revives none.
 * They are still in the team's Secrets, which the operator otherwise trusts.
 */
import { hashOf } from "../objects/applied-children.ts";
import { Refusal } from "../objects/reporter.ts";
import type { Claim } from "../objects/tenant-claims.ts";
import type { ClaimReading } from "./claim-secret.ts";
import type { Login } from "./logins.ts";
import type { Records } from "./member-secret.ts";

/** Five times both passwords of the most grants. The oldest are forgotten. */
const REVOKED_MAX = 2000;

/** Returns the records, with the passwords of each login that has ended noted as revoked. */
export function noteRevoked(
  records: Records,
  hasEnded: (user: string, login: Login) => boolean,
): Records {
  const hashes = Object.entries(records.logins)
    .filter(([user, login]) => hasEnded(user, login))
    .flatMap(([user, { password, previousPassword }]) =>
      [password, previousPassword ?? []].flat().map((one) => hashOf([records.salt, user, one])),
    );
  if (hashes.length === 0) return records;
  return { ...records, revoked: [...(records.revoked ?? []), ...hashes].slice(-REVOKED_MAX) };
}

/** Returns what a claim's Secrets say, without the passwords that have been revoked. */
export function withoutRevoked(
  reading: ClaimReading,
  { user, spec, status }: Claim,
  { salt, revoked = [] }: Records,
): ClaimReading {
  const isRevoked = (password: string | undefined): boolean =>
    password !== undefined && revoked.includes(hashOf([salt, user, password]));
  const { published, chosen } = reading;
  // The status stops naming the Secret at a revocation, and outlives the records.
  const isStale =
    status.secretName === undefined ||
    [published?.password, published?.previousPassword].some(isRevoked);
  const current = isStale ? { ...reading, published: undefined } : reading;
  if (!isRevoked(chosen)) return current;
  const cause = "this one was revoked with an earlier grant or claim";
  const message = `Secret ${spec.passwordSecretName ?? ""}: expected a new password, as ${cause}`;
  return { ...current, chosen: undefined, failure: new Refusal(message) };
}
