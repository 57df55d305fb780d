/**
 * The controller of tenants, with one key for each ensemble. It is separate from the ensemble
 * controller, so that ensembles are still managed whatever fails here, or if its CRD is missing.
 */
import { CONFIG_MAP, ControllerBase, KubeError, keyOf, nameOf } from "../../kube/index.ts";
import type { ControllerDependencies, KubeObject, ObjectName } from "../../kube/index.ts";
import type { ResourceType, WorkResult } from "../../kube/index.ts";
import { readAccepted } from "../api/index.ts";
import type { Labels, Owner } from "../desired/child.ts";
import { bundleName } from "../desired/tls.ts";
import type { MemberAccess } from "../members/member-access.ts";
import { FreshReader, isBeingDeleted } from "../objects/cluster-reader.ts";
import type { OtherOperators } from "../objects/other-operators.ts";
import type { Report } from "../objects/phase-status.ts";
import { REFUSED_MS, Reporter, type ReporterOptions } from "../objects/reporter.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import { TENANT, claimsOn, isWatched, readClaim, type Claim } from "../objects/tenant-claims.ts";
import { OperatorError } from "../operator-error.ts";
import { randomSecret } from "./logins.ts";
import { hasRecords, memberSecretOf, readRecords, storeRecords } from "./member-secret.ts";
import { tenantsOf, type Records } from "./member-secret.ts";
import { planRecords, type TenantPlan } from "./plan-records.ts";
import { reconcileClaim } from "./reconcile-claim.ts";
import { readOwnSecret } from "./secrets.ts";
import { askMembers, markPods } from "./served-tenants.ts";

const WORKERS_MAX = 4;

/** No watch reports Secrets or members: the delays after a change, and otherwise. */
const SOON_MS = 2_000;
const IDLE_MS = 30_000;

export interface TenantControllerOptions extends ControllerDependencies, ReporterOptions {
  readonly members: Pick<MemberAccess, "readReports">;
  readonly others: Pick<OtherOperators, "find">;
  readonly mayAct: () => boolean;
  /** Queues an ensemble for reconciliation. */
  readonly wake: (ensemble: string) => void;
}

export class TenantController extends ControllerBase {
  readonly #options: TenantControllerOptions;
  readonly #reporter: Reporter;
  /** The key of the ensemble that each claim names, which is unknown once the claim is gone. */
  readonly #ensembleKeys = new Map<string, string>();
  /** The last records by key, in case the members' Secret is deleted; null without tenancy. */
  readonly #known = new Map<string, { readonly uid: string; readonly records: Records | null }>();

  constructor(options: TenantControllerOptions) {
    super(options, [{ type: ENSEMBLE }, { type: TENANT }], WORKERS_MAX);
    this.#options = options;
    this.#reporter = new Reporter(options);
  }

  /** Returns the claims that name an ensemble; null while they are unknown. */
  claimsOn(ensemble: ObjectName): Claim[] | null {
    return this.cache.hasSynced ? claimsOn(ensemble, this.cache.all(TENANT)) : null;
  }

  protected override changed(type: ResourceType, name: ObjectName): void {
    if (type === ENSEMBLE) return this.queue.add(keyOf(name));
    const object = this.cache.get(TENANT, name);
    const now = object && keyOf(readClaim(object).spec.ensemble);
    for (const key of [this.#ensembleKeys.get(keyOf(name)) ?? [], now ?? []].flat()) {
      this.queue.add(key);
      this.#options.wake(key);
    }
    if (now === undefined) this.#ensembleKeys.delete(keyOf(name));
    else this.#ensembleKeys.set(keyOf(name), now);
  }

  protected override async work(key: string, signal: AbortSignal): Promise<WorkResult> {
    const { others, namespaces, mayAct } = this.#options;
    const name = nameOf(key);
    const object = this.cache.get(ENSEMBLE, name);
    if (object === undefined) this.#known.delete(key);
    if (!mayAct()) return {};
    if (object && (await others.find(object)) !== null) return { requeueAfterMs: REFUSED_MS };
    const claims = this.claimsOn(name) ?? [];
    const owner = ownerOf(object);
    if (owner === null) {
      const isOurs = isWatched(name.namespace ?? "", namespaces);
      const why = isOurs ? "does not exist, or is not running" : "is in an unwatched namespace";
      const report = { phase: "EnsembleUnavailable", message: `Ensemble ${key} ${why}` };
      // Another operator may watch both namespaces.
      const due = isOurs ? claims : claims.filter(({ status }) => !status.phase);
      return this.#reportAll(due, () => report);
    }
    const stored = await this.#store(owner, claims).catch(async (error: unknown) => {
      if (error instanceof KubeError && error.code === "CONFLICT") throw error;
      await this.#reportAll(claims, () => {
        throw error;
      });
      throw error;
    });
    if (stored !== null) return this.#serve(stored.plan, stored.secret, signal);
    return this.#reportAll(claims, notGranted);
  }

  /** Brings the members' Secret up to date. Returns null for an ensemble without tenancy. */
  async #store(
    owner: Owner,
    claims: readonly Claim[],
  ): Promise<{ readonly plan: TenantPlan; readonly secret: KubeObject } | null> {
    const { client, timers, mayAct } = this.#options;
    const key = keyOf(owner.ensemble.metadata);
    const known = this.#known.get(key);
    const last = known?.uid === owner.uid ? known.records : undefined;
    const isOff = owner.ensemble.spec.tenancy === undefined;
    if (isOff && last === null) return null;
    const live = await readOwnSecret(client, memberSecretOf(owner)).catch((error: unknown) => {
      // Without tenancy, the name is free for others.
      if (!isOff || !(error instanceof OperatorError)) throw error;
      return undefined;
    });
    if (isOff && live === undefined) {
      this.#known.set(key, { uid: owner.uid, records: null });
      return null;
    }
    const records = readRecords(live) ?? last ?? { salt: randomSecret(), logins: {} };
    let plan = await planRecords({ owner, claims, records }, this.#options, timers.wallMs());
    if (!hasRecords(live, owner, plan.records)) {
      // The cache only shows that there is something to do. It may lack a claim or a grant.
      const now = await this.#readAgain(owner);
      plan = await planRecords({ ...now, records }, this.#options, timers.wallMs());
    }
    if (!mayAct()) throw new KubeError("CANCELLED", "This operator is not the leader");
    const secret = await storeRecords(client, plan.owner, plan.records, live);
    const isOn = plan.owner.ensemble.spec.tenancy !== undefined;
    this.#known.set(key, { uid: owner.uid, records: isOn ? plan.records : null });
    return { plan, secret };
  }

  async #readAgain({ ensemble, uid }: Owner): Promise<Pick<TenantPlan, "owner" | "claims">> {
    const { client, namespaces } = this.#options;
    const owner = ownerOf(await new FreshReader(client).get(ENSEMBLE, ensemble.metadata));
    if (owner?.uid !== uid) throw new KubeError("CONFLICT", "The ensemble is gone");
    const selections =
      namespaces.length === 0 ? [{}] : namespaces.map((namespace) => ({ namespace }));
    const lists = await Promise.all(selections.map((selection) => client.list(TENANT, selection)));
    return {
      owner,
      claims: claimsOn(
        ensemble.metadata,
        lists.flatMap(({ objects }) => objects),
      ),
    };
  }

  async #serve(plan: TenantPlan, secret: KubeObject, signal: AbortSignal): Promise<WorkResult> {
    const { client, timers } = this.#options;
    const { ensemble } = plan.owner;
    const tenants = tenantsOf(plan.owner, plan.records);
    const members = await askMembers(this.#options, ensemble, signal);
    let isChanging = await markPods(client, members, secret, tenants);
    const bundle = { ...ensemble.metadata, name: bundleName(ensemble) };
    const map = ensemble.status?.tlsConnectString && (await client.get(CONFIG_MAP, bundle));
    const ca = map ? (map["data"] as Labels)["ca.crt"] : undefined;
    const retry = await this.#reportAll(plan.claims, async (claim) => {
      const reading = plan.readings.get(claim);
      if (reading === undefined) return notGranted(claim);
      const login = plan.records.logins[claim.user];
      const tenant = tenants.find(({ name }) => name === claim.user);
      if (login === undefined || tenant === undefined) throw reading.failure;
      const context = { client, ensemble, ca, members, tenant, login, reading };
      const report = await reconcileClaim(claim, { ...context, nowMs: timers.wallMs() });
      isChanging ||= report !== null && report.phase !== claim.status.phase;
      return report;
    });
    const isWaiting = [...plan.readings.keys()].some(({ status }) => status.phase !== "Ready");
    return { requeueAfterMs: isChanging ? SOON_MS : isWaiting ? REFUSED_MS : IDLE_MS, ...retry };
  }

  /** A failure of one claim does not delay the others. */
  async #reportAll(
    claims: readonly Claim[],
    work: (claim: Claim) => Report | null | Promise<Report | null>,
  ): Promise<WorkResult> {
    let result: WorkResult = {};
    for (const claim of claims) {
      try {
        const attempt = async () => ({ report: await work(claim) });
        const { report } = await this.#reporter.attempt(claim.object, attempt);
        await this.#reporter.write(TENANT, claim.object, report);
      } catch (error) {
        if (!(error instanceof KubeError) || error.code === "CANCELLED") throw error;
        this.#options.logger.warn("Reconcile failed", { tenant: keyOf(claim), error });
        result = { requeueAfterMs: SOON_MS };
      }
    }
    return result;
  }
}

/** Returns null unless the ensemble has an accepted spec, whose grants are therefore valid. */
function ownerOf(object: KubeObject | undefined): Owner | null {
  if (object === undefined || isBeingDeleted(object)) return null;
  const ensemble = readAccepted(object);
  return ensemble.status?.acceptedSpec === undefined
    ? null
    : { ensemble, uid: object.metadata.uid };
}

function notGranted({ namespace, name, spec }: Claim): Report {
  const grant = `a grant with the namespace ${namespace} and the name ${name}`;
  const message = `Ensemble ${keyOf(spec.ensemble)} needs ${grant} in spec.tenancy.tenants`;
  const gone = ["secretName", "path", "previousPassword", "quota", "usage", "usageTime"];
  return {
    phase: "NotGranted",
    message,
    facts: Object.fromEntries(gone.map((one) => [one, undefined])),
  };
}
