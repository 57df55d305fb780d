/**
 * The controller of tenants, with one key for each ensemble and for each move. It is separate from
 * the ensemble controller, so that ensembles are still managed whatever fails here, or if its CRD
 * is missing.
 */
import { ControllerBase, KubeError, isSuspension } from "../../kube/index.ts";
import { keyOf, nameOf } from "../../kube/index.ts";
import type { ControllerDependencies, KubeObject, ObjectName } from "../../kube/index.ts";
import type { ResourceType, WorkQueue, WorkResult, WorkRun } from "../../kube/index.ts";
import type { Ensemble } from "../api/index.ts";
import type { MemberAccess } from "../members/member-access.ts";
import { Mover, withMove, type MoverOptions } from "../move/mover.ts";
import { FreshReader, isBeingDeleted, isUnobserved } from "../objects/cluster-reader.ts";
import type { ClusterReader } from "../objects/cluster-reader.ts";
import { msUntilTurn } from "../objects/idle-turns.ts";
import type { OtherOperators } from "../objects/other-operators.ts";
import type { Report } from "../objects/phase-status.ts";
import { withRecoveryWindow, type ArchivedRange } from "../objects/recovery-window.ts";
import { REFUSED_MS, Reporter, type ReporterOptions } from "../objects/reporter.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import { PASSWORD_POLL_MS, SecretReads } from "../objects/secret-reads.ts";
import type { SecretWatch } from "../objects/secret-watch.ts";
import { TENANT, claimsOn, ensemblesOf, isMoving } from "../objects/tenant-claims.ts";
import { isWatched, readClaim, type Claim } from "../objects/tenant-claims.ts";
import { ClaimReadings } from "./claim-readings.ts";
import { UNCLAIMED } from "./logins.ts";
import { tenantsOf } from "./member-secret.ts";
import { reportOnCopy } from "./plan-copies.ts";
import { furtherStatesOf } from "./publish-further-logins.ts";
import { reconcileClaim } from "./reconcile-claim.ts";
import { RecordKeeper, ownerOf, type StoredPlan } from "./record-keeper.ts";
import { askMembers, markPods, readCa } from "./served-tenants.ts";

const WORKERS_MAX = 4;

/** Begins the key of a moving claim. */
const MOVE_KEY = "Move ";

/** No watch reports members: the delays after a change, and otherwise. */
const SOON_MS = 2_000;
const IDLE_MS = 30_000;

export interface TenantControllerOptions
  extends
    ControllerDependencies,
    ReporterOptions,
    Pick<MoverOptions, "image" | "installation" | "ask"> {
  readonly members: Pick<MemberAccess, "readReports">;
  readonly others: Pick<OtherOperators, "find">;
  readonly mayAct: () => boolean;
  readonly secretWatch: SecretWatch;
  /** Returns a reader of the pods and children of ensembles, which may be behind. */
  readonly children: () => ClusterReader;
  /** The queue of the ensemble controller, whose conditions tell of the claims. */
  readonly ensembles: Pick<WorkQueue, "add" | "addToBacklog">;
  /** Returns null if tenants cannot be restored, and undefined while that is unknown. */
  readonly archivedRangeOf: (ensemble: Ensemble) => ArchivedRange | null | undefined;
}

export class TenantController extends ControllerBase {
  readonly #options: TenantControllerOptions;
  readonly #reporter: Reporter;
  readonly #secrets: ClaimReadings;
  readonly #records: RecordKeeper;
  readonly #mover: Mover;
  /** The key of the ensemble that each claim names, which is unknown once the claim is gone. */
  readonly #ensembleKeys = new Map<string, string>();
  /** The same for the targets of moves. The cache groups claims only by their home. */
  readonly #targetKeys = new Map<string, string>();

  constructor(options: TenantControllerOptions) {
    super(options, [{ type: ENSEMBLE }, { type: TENANT, groupOf: ensembleKeyOf }], WORKERS_MAX);
    this.#options = options;
    this.#reporter = new Reporter(options);
    const newReads = (key: string): SecretReads =>
      new SecretReads(options.secretWatch, PASSWORD_POLL_MS, () => this.queue.add(key));
    this.#secrets = new ClaimReadings(options.client, newReads);
    this.#records = new RecordKeeper({ ...options, secrets: this.#secrets, newReads });
    this.#mover = new Mover(options);
  }

  /** Returns the claims that are on an ensemble or moving to it; null while they are unknown. */
  claimsOn(ensemble: ObjectName): Claim[] | null {
    if (!this.cache.hasSynced) return null;
    const key = keyOf(ensemble);
    const arriving = [...this.#targetKeys].flatMap(([claim, target]) =>
      target === key ? (this.cache.get(TENANT, nameOf(claim)) ?? []) : [],
    );
    return claimsOn(ensemble, [...this.cache.inGroup(TENANT, key), ...arriving]);
  }

  protected override isEdited(key: string): boolean {
    return !this.isSuspended(key) && this.cache.inGroup(TENANT, key).some(isUnobserved);
  }

  protected override changed(type: ResourceType, name: ObjectName, isInitial: boolean): void {
    if (type === ENSEMBLE) this.queue.add(keyOf(name));
    else this.#claimChanged(name, isInitial);
  }

  protected override dropped(type: ResourceType, name: ObjectName): void {
    this.changed(type, name, false);
  }

  protected override forget(key: string): void {
    this.#records.forget(nameOf(key));
  }

  /** Claims in other namespaces may name an ensemble that was deleted meanwhile. */
  protected override resumed(isInIt: (key: string) => boolean): void {
    for (const key of [...this.#ensembleKeys.values(), ...this.#targetKeys.values()])
      if (isInIt(key)) this.queue.add(key);
  }

  #claimChanged(name: ObjectName, isInitial: boolean): void {
    const isKnown = !this.cache.isSuspended(name.namespace);
    const object = isKnown ? this.cache.get(TENANT, name) : undefined;
    const claim = object && readClaim(object);
    const now = claim ? ensemblesOf(claim).map(keyOf) : [];
    const before = [this.#ensembleKeys, this.#targetKeys].flatMap((keys, at) => {
      const key = keys.get(keyOf(name));
      if (now[at] === undefined) keys.delete(keyOf(name));
      else keys.set(keyOf(name), now[at]);
      return key ?? [];
    });
    for (const key of new Set([...before, ...now])) {
      this.queue.add(key);
      if (isInitial) this.#options.ensembles.addToBacklog(key);
      else this.#options.ensembles.add(key);
    }
    if (claim && isMoving(claim)) this.queue.add(MOVE_KEY + keyOf(name));
  }

  async #move(name: ObjectName, run: WorkRun): Promise<WorkResult> {
    const { others, namespaces, mayAct } = this.#options;
    const object = this.cache.get(TENANT, name);
    const claim = object && !isBeingDeleted(object) ? readClaim(object) : undefined;
    if (!claim || !isMoving(claim) || !isWatched(claim.home.namespace, namespaces)) return {};
    const home = this.cache.get(ENSEMBLE, claim.home);
    if (!mayAct() || (home && (await others.find(home)) !== null))
      return { requeueAfterMs: REFUSED_MS, isPoll: true };
    return this.#mover.advance(claim, run);
  }

  protected override async work(key: string, run: WorkRun): Promise<WorkResult> {
    if (key.startsWith(MOVE_KEY)) return this.#move(nameOf(key.slice(MOVE_KEY.length)), run);
    const { others, namespaces, mayAct } = this.#options;
    const name = nameOf(key);
    const object = this.cache.get(ENSEMBLE, name);
    if (object === undefined) this.#records.forget(name);
    if (!mayAct()) return {};
    if (object && (await others.find(object)) !== null)
      return { requeueAfterMs: REFUSED_MS, isPoll: true };
    const claims = this.claimsOn(name) ?? [];
    const owner = ownerOf(object);
    if (owner === null) {
      const isSeen = isWatched(name.namespace ?? "", namespaces);
      const why = isSeen ? "does not exist, or is not running" : "is in an unwatched namespace";
      const report = { phase: "EnsembleUnavailable", message: `Ensemble ${key} ${why}` };
      // Another operator may watch both namespaces.
      const due = isSeen ? claims : claims.filter(({ status }) => !status.phase);
      return this.#reportAll(due, () => report);
    }
    const claimed = { owner, claims, suspended: this.cache.suspended };
    const stored = await this.#records.store(claimed).catch(async (error: unknown) => {
      if (isSuspension(error)) throw error;
      if (error instanceof KubeError && error.code === "CONFLICT") throw error;
      await this.#reportAll(claims, () => {
        throw error;
      });
      throw error;
    });
    return stored === null ? this.#reportAll(claims, notGranted) : this.#serve(stored, run);
  }

  async #serve(plan: StoredPlan, run: WorkRun): Promise<WorkResult> {
    const { client, timers } = this.#options;
    const { ensemble } = plan.owner;
    const tenants = tenantsOf(plan);
    // A password that replaces another one is published only if no pod can have been missed.
    const reader = isRotating(plan) ? new FreshReader(client) : this.#options.children();
    const members = await askMembers({ ...this.#options, reader }, ensemble, run);
    const copies = Object.keys(plan.records.copies ?? {});
    let isChanging = await markPods(client, members, plan.secret, { tenants, copies });
    // The change that has caused a run may be ahead of the other controller's cache.
    const caReader = run.hurry.aborted ? new FreshReader(client) : this.#options.children();
    const ca = await readCa(caReader, plan.owner);
    const window = { ensemble: ensemble.metadata, range: this.#options.archivedRangeOf(ensemble) };
    const retry = await this.#reportAll(plan.claims, async (claim) => {
      const reading = plan.readings.get(claim);
      if (reading === undefined) return reportOnCopy(claim, plan.records) ?? notGranted(claim);
      const login = plan.records.logins[claim.user];
      const tenant = tenants.find(({ name }) => name === claim.user);
      if (login === undefined || login.uid === UNCLAIMED || tenant === undefined)
        throw reading.failure;
      const context = { secrets: this.#secrets, ensemble, ca, members, tenant, login, reading };
      const further = furtherStatesOf(claim, reading, plan.records);
      if (plan.records.holds?.[claim.user]?.role === "stopped") return null;
      const nowMs = timers.wallMs();
      const report = withMove(claim, await reconcileClaim(claim, { ...context, further, nowMs }));
      isChanging ||= report !== null && report.phase !== claim.status.phase;
      return report && withRecoveryWindow(report, claim, { ...window, nowMs });
    });
    const isWaiting = [...plan.readings.keys()].some(({ status }) => status.phase !== "Ready");
    if (isChanging || retry.requeueAfterMs !== undefined) return { requeueAfterMs: SOON_MS };
    return { requeueAfterMs: isWaiting ? REFUSED_MS : this.#idleMsOf(plan), isPoll: true };
  }

  /** In a large fleet, an ensemble waits for its turn, unless the overlap of a password may end. */
  #idleMsOf({ owner, records }: StoredPlan): number {
    const logins = [...Object.values(records.logins), ...Object.values(records.further ?? {})];
    if (logins.some((one) => one.previousPassword !== undefined)) return IDLE_MS;
    const nowMs = this.#options.timers.monotonicMs();
    return Math.max(
      IDLE_MS,
      msUntilTurn(keyOf(owner.ensemble.metadata), this.#records.size, nowMs),
    );
  }

  /** Only its home reports on a claim. A failure of one does not delay the others. */
  async #reportAll(
    claims: readonly Claim[],
    work: (claim: Claim) => Report | null | Promise<Report | null>,
  ): Promise<WorkResult> {
    let result: WorkResult = {};
    for (const claim of claims.filter((one) => keyOf(one.ensemble) === keyOf(one.home))) {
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

function ensembleKeyOf(claim: KubeObject): string {
  return keyOf(readClaim(claim).home);
}

/** Whether a claim's Secret has another password than its login. */
function isRotating({ readings, records }: StoredPlan): boolean {
  return [...readings].some(([claim, reading]) => {
    const own = { reading, login: records.logins[claim.user] };
    return [own, ...furtherStatesOf(claim, reading, records)].some(
      ({ reading: { published }, login }) => published && published.password !== login?.password,
    );
  });
}

function notGranted({ namespace, name, home }: Claim): Report {
  const grant = `a grant with the namespace ${namespace} and the name ${name}`;
  const message = `Ensemble ${keyOf(home)} needs ${grant} in spec.tenancy.tenants`;
  const gone = [
    "secretName",
    "logins",
    "path",
    "previousPassword",
    "quota",
    "usage",
    "usageTime",
    "recoveryWindow",
    "owned",
  ];
  return {
    phase: "NotGranted",
    message,
    facts: Object.fromEntries(gone.map((one) => [one, undefined])),
  };
}
