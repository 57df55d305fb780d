/** Publishes the Secret of one granted claim when its password works, and reports on the claim. */
import type { Tenant } from "../../config/index.ts";
import type { TenantStatus } from "../api/tenant-schema.ts";
import { isSameJson } from "../objects/canonical-json.ts";
import type { Report } from "../objects/phase-status.ts";
import { Refusal } from "../objects/reporter.ts";
import type { Claim } from "../objects/tenant-claims.ts";
import { OperatorError } from "../operator-error.ts";
import type { ReportedTenant } from "../plan/ensemble-observed.ts";
import { healthOf } from "../plan/health.ts";
import { claimSecretName, findTemplateProblem, type ClaimReading } from "./claim-secret.ts";
import { overlapEndMsOf, wantsRotation, type Login } from "./logins.ts";
import { describeCopy } from "./plan-copies.ts";
import { publishFurther, type FurtherContext } from "./publish-further-logins.ts";
import { loadedBy, mayServe } from "./served-tenants.ts";

const USAGE_MS = 300_000;
const WARNING_MS = 86_400_000;

export interface ClaimContext extends FurtherContext {
  readonly reading: ClaimReading;
  readonly nowMs: number;
}

/** Returns null during a failover. @throws what has failed for this claim. */
export async function reconcileClaim(claim: Claim, context: ClaimContext): Promise<Report | null> {
  const { secrets, ensemble, members, tenant, login, reading } = context;
  if (reading.live === null) throw reading.failure;
  const previousPassword = describeOverlap(claim, login, context);
  const answering = members.filter(({ report }) => report?.isSynced === true);
  if (answering.length === 0 || ensemble.status?.connectString === undefined) {
    if (healthOf(ensemble.status) !== "Unavailable" && claim.status.phase === "Ready") return null;
    const message = "No member of the Ensemble serves clients";
    return { phase: "EnsembleUnavailable", message, facts: { previousPassword } };
  }
  const isPublished = reading.published?.password === login.password;
  const needed = isPublished ? answering : members.filter(mayServe);
  const isLate = needed.some((member) => loadedBy(member, tenant) === undefined);
  const leader = answering.find(({ report }) => report?.role === "leader") ?? answering[0];
  const seen = leader && loadedBy(leader, tenant);
  // Once clients may have written, another spec.ensemble must be a move. Those with a certificate
  // or their own password can write as soon as one member has loaded the tenant.
  const known = { previousPassword, ensemble: claim.home };
  if (seen === undefined || isLate) {
    const message = "Waiting for all members to load the tenant";
    return { phase: "ReloadPending", message, facts: known };
  }
  const { path, znodes, bytes } = tenant;
  const usage = usageOf(claim, seen, context.nowMs);
  const isNew = reading.published === undefined;
  // A claim that has never had a subtree has nothing to move.
  const isFree = isNew && seen.state === "PathTaken" && claim.status.secretName === undefined;
  const home = isFree ? undefined : claim.home;
  const facts = { path, previousPassword, ensemble: home, quota: { znodes, bytes }, ...usage };
  if (seen.state === "PathTaken" && seen.isCopy === true) {
    const advice =
      claim.status.move?.step === "Switching"
        ? "If it was restored during the switch, create the claim again on the former " +
          "Ensemble, with adopt in that grant"
        : "Have it restored to another time, or claim the Ensemble that has the data";
    return { ...describeCopy(claim, advice), facts };
  }
  if (seen.state !== "Ready")
    return { phase: seen.state, message: describeState(seen.state, tenant), facts };
  if (isNew && claim.status.ensemble === undefined)
    return { phase: "Pending", message: "Publishing the Secret", facts: known };
  await secrets.publish(claim, context, reading.live);
  const secretName = claimSecretName(claim);
  const further = await publishFurther(claim, context);
  const all = { ...facts, ...afterPublishing(claim, seen), secretName, logins: further.logins };
  // An overlap ends on time, whatever has happened to the team's own Secret.
  const failures = [...("failure" in reading ? [reading.failure] : []), ...further.failures];
  const refusal = failures.map(describeRefusal).find(Boolean) ?? findTemplateProblem(claim);
  if (refusal !== undefined) return { phase: "Refused", message: refusal, facts: all };
  if (failures.length > 0) throw failures[0];
  if (further.isLate) {
    const message = "Waiting for all members to load spec.logins";
    return { phase: "ReloadPending", message, facts: all };
  }
  const isHeld = context.further.some((one) => one.login && wantsRotation(one.login, one.claim));
  if (!isHeld && !wantsRotation(login, claim, reading.chosen))
    return { phase: "Ready", message: `Secret ${secretName} has the credentials`, facts: all };
  const message = "The next rotation waits for the end of the overlap. Lower spec.overlapSeconds";
  return { phase: "AwaitsOverlap", message: `${message} to end it earlier`, facts: all };
}

/** The Secret names this ensemble now. That completes a switch, once the copy's mark is removed. */
function afterPublishing({ status: { move } }: Claim, { isCopy }: ReportedTenant): TenantStatus {
  if (move?.step !== "Switching" || isCopy === true) return {};
  return { move: { ...move, step: "Switched" } };
}

function describeRefusal(failure: unknown): string | undefined {
  return failure instanceof Refusal || failure instanceof OperatorError
    ? failure.message
    : undefined;
}

function describeState(state: Exclude<ReportedTenant["state"], "Ready">, { path }: Tenant): string {
  return {
    Pending: `Waiting for the leader to create ${path}`,
    Adopting: `The leader is rewriting the ACLs of ${path}`,
    PathTaken: `${path} exists and is not this tenant's. To take it over, set adopt in the grant`,
  }[state];
}

function usageOf({ status }: Claim, seen: ReportedTenant, nowMs: number): TenantStatus {
  const usage = { znodes: seen.znodes, bytes: seen.bytes };
  const isRecent = Math.abs(nowMs - Date.parse(status.usageTime ?? "")) < USAGE_MS;
  if (isRecent || isSameJson(usage, status.usage)) return {};
  return { usage, usageTime: new Date(nowMs).toISOString() };
}

function describeOverlap(
  claim: Claim,
  login: Login,
  { members, further, nowMs }: ClaimContext,
): TenantStatus["previousPassword"] {
  const overlaps = [{ claim, login }, ...further].flatMap((one) => {
    const endMs = one.login === undefined ? null : overlapEndMsOf(one.login, one.claim);
    return endMs === null ? [] : { endMs, seconds: one.claim.spec.overlapSeconds };
  });
  const [first] = overlaps.sort((left, right) => left.endMs - right.endMs);
  if (first === undefined) return undefined;
  const { endMs, seconds } = first;
  const connections = members
    .flatMap(({ report }) => report?.tenants?.filter(({ name }) => name === claim.user) ?? [])
    .reduce((sum, one) => sum + one.outdatedConnections, 0);
  const isNear = endMs - nowMs <= Math.min(WARNING_MS, (seconds * 1000) / 2);
  return {
    until: new Date(endMs).toISOString(),
    connections,
    isExpiring: isNear && connections > 0,
  };
}
