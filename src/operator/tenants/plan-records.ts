/** Decides which logins the members of an ensemble must accept. It writes nothing. */
import type { KubeClient } from "../../kube/index.ts";
import type { Owner } from "../desired/child.ts";
import { isWatched, type Claim } from "../objects/tenant-claims.ts";
import { userOf } from "../tenant-grants.ts";
import { readClaimSecrets, type ClaimReading } from "./claim-secret.ts";
import { nextLogin, type Login } from "./logins.ts";
import type { Records } from "./member-secret.ts";

export interface TenantPlan {
  readonly owner: Owner;
  readonly claims: readonly Claim[];
  readonly records: Records;
  /** For each claim that has a grant. */
  readonly readings: ReadonlyMap<Claim, ClaimReading>;
}

export async function planRecords(
  { owner, claims, records }: Omit<TenantPlan, "readings">,
  tools: { readonly client: KubeClient; readonly namespaces: readonly string[] },
  nowMs: number,
): Promise<TenantPlan> {
  const logins: Record<string, Login> = {};
  const readings = new Map<Claim, ClaimReading>();
  for (const grant of owner.ensemble.spec.tenancy?.tenants ?? []) {
    const user = userOf(grant);
    const claim = claims.find((one) => one.user === user);
    // A claim that the operator cannot see may well exist.
    let login = isWatched(grant.namespace, tools.namespaces) ? undefined : records.logins[user];
    if (claim !== undefined) {
      const reading = await readClaimSecrets(tools.client, claim);
      readings.set(claim, reading);
      const known = records.logins[user];
      const stored = known?.uid === claim.object.metadata.uid ? known : undefined;
      // A Secret that cannot be read may have a password that is in use.
      if (stored !== undefined || reading.live !== null)
        login = nextLogin(claim, stored, reading, nowMs);
    }
    if (login !== undefined) logins[user] = login;
  }
  return { owner, claims, records: { ...records, logins }, readings };
}
