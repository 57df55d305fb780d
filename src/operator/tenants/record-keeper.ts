/** Decides which logins the members of an ensemble must accept, and stores them in their Secret. */
import { KubeError, keyOf } from "../../kube/index.ts";
import type { CacheBudget, KubeClient, KubeObject, ObjectName } from "../../kube/index.ts";
import type { Timers } from "../../system/index.ts";
import { readAccepted } from "../api/index.ts";
import type { EnsembleStatus } from "../api/status-schema.ts";
import type { Owner } from "../desired/child.ts";
import { grantedNamespaces } from "../desired/tenancy.ts";
import { hashOf } from "../objects/applied-children.ts";
import { FreshReader, isBeingDeleted, type ObjectGetter } from "../objects/cluster-reader.ts";
import { putSecret } from "../objects/put-secret.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import type { SecretReads } from "../objects/secret-reads.ts";
import { TENANT, claimsOn, isWatched, readClaim, type Claim } from "../objects/tenant-claims.ts";
import { OperatorError } from "../operator-error.ts";
import { randomSecret, userOf } from "../tenant-grants.ts";
import { isTransient, type ClaimReadings } from "./claim-readings.ts";
import type { ClaimReading } from "./claim-secret.ts";
import { UNCLAIMED, nextLogin, type Login } from "./logins.ts";
import { memberSecretOf, readRecords, textsOf, type Records } from "./member-secret.ts";
import { planCopies } from "./plan-copies.ts";
import { asArriving, duringHold, planHolds, withoutFormerLogins } from "./plan-holds.ts";
import { planFurtherLogins } from "./plan-further-logins.ts";
import { noteRevoked, withoutRevoked } from "./revoked-passwords.ts";
import { entryOf, readOwnSecret } from "../objects/secrets.ts";

/** An ensemble with the claims that name it. */
export interface Claimed {
  readonly owner: Owner;
  readonly claims: readonly Claim[];
  /** All claims of the granted namespaces. Only a fresh reading has them. */
  readonly listed?: readonly Claim[];
  /** The namespaces that were suspended when the claims were read. */
  readonly suspended: readonly string[];
}

interface Plan extends Claimed {
  readonly records: Records;
  /** For each claim that has a grant. */
  readonly readings: ReadonlyMap<Claim, ClaimReading>;
}

export interface StoredPlan extends Plan {
  readonly secret: KubeObject;
}

export interface RecordKeeperOptions {
  readonly client: KubeClient;
  readonly timers: Timers;
  readonly secrets: ClaimReadings;
  /** Returns reads that wake the ensemble with this key. */
  readonly newReads: (ensemble: string) => SecretReads;
  /** Empty for the whole cluster. */
  readonly namespaces: readonly string[];
  readonly budget?: CacheBudget | undefined;
  readonly mayAct: () => boolean;
}

/** Returns null unless the ensemble has an accepted spec, whose grants are therefore valid. */
export function ownerOf(object: KubeObject | undefined): Owner | null {
  if (object === undefined || isBeingDeleted(object)) return null;
  const { acceptedSpec } = (object["status"] ?? {}) as EnsembleStatus;
  if (acceptedSpec === undefined) return null;
  return { ensemble: readAccepted(object), uid: object.metadata.uid };
}

/** The members' Secret as it was last read or written, and the spec that it was for. */
interface Stored {
  readonly reads: SecretReads;
  last?: { readonly version: string; readonly secret: KubeObject } | undefined;
}

export class RecordKeeper {
  readonly #options: RecordKeeperOptions;
  /** The last records by key, in case the members' Secret is deleted; null without tenancy. */
  readonly #known = new Map<string, { readonly uid: string; readonly records: Records | null }>();
  /** By key. */
  readonly #stored = new Map<string, Stored>();

  constructor(options: RecordKeeperOptions) {
    this.#options = options;
  }

  /** The number of ensembles that it knows. */
  get size(): number {
    return this.#known.size;
  }

  forget(ensemble: ObjectName): void {
    this.#known.delete(keyOf(ensemble));
    this.#release(keyOf(ensemble));
  }

  /** Brings the members' Secret up to date. Returns null for an ensemble without tenancy. */
  async store(cached: Claimed): Promise<StoredPlan | null> {
    const key = keyOf(cached.owner.ensemble.metadata);
    const stored = this.#stored.get(key) ?? { reads: this.#options.newReads(key) };
    this.#stored.set(key, stored);
    const plan = await this.#recallOrUpdate(cached, stored);
    if (!plan?.owner.ensemble.spec.tenancy) this.#release(key);
    else this.#options.secrets.keepOnly(key, [...plan.readings.keys()]);
    return plan;
  }

  /** Stops following the Secrets of an ensemble and of its claims. */
  #release(key: string): void {
    this.#stored.get(key)?.reads.close();
    this.#stored.delete(key);
    this.#options.secrets.keepOnly(key, []);
  }

  async #recallOrUpdate(cached: Claimed, stored: Stored): Promise<StoredPlan | null> {
    const version = hashOf([cached.owner.uid, cached.owner.ensemble.status?.acceptedSpec]);
    const { reads, last } = stored;
    const secret = reads.isCurrent && last?.version === version ? last.secret : undefined;
    const records = readRecords(secret);
    if (secret !== undefined && records !== undefined) {
      const plan = await this.#plan(cached, records, false);
      if (isStoredIn(secret, plan)) return { ...plan, secret };
    }
    const plan = await reads.read((reader) => this.#update(cached, reader));
    stored.last = plan === null ? undefined : { version, secret: plan.secret };
    if (plan !== null) reads.noteWrite(plan.secret);
    return plan;
  }

  async #update(cached: Claimed, reader: ObjectGetter): Promise<StoredPlan | null> {
    const { client, mayAct } = this.#options;
    const { ensemble, uid } = cached.owner;
    const key = keyOf(ensemble.metadata);
    const known = this.#known.get(key);
    const last = known?.uid === uid ? known.records : undefined;
    const isOff = ensemble.spec.tenancy === undefined;
    if (isOff && last === null) return null;
    const wanted = memberSecretOf(cached.owner);
    const live = await readOwnSecret(reader, wanted).catch((error: unknown) => {
      // Without tenancy, the name is free for others.
      if (!isOff || !(error instanceof OperatorError)) throw error;
      return undefined;
    });
    if (isOff && live === undefined) {
      this.#known.set(key, { uid, records: null });
      return null;
    }
    const before = readRecords(live) ?? last ?? { salt: randomSecret(), logins: {} };
    let plan = await this.#plan(cached, before, false);
    // The caches only show that there is something to do. They may lack a claim or a grant.
    if (!isStoredIn(live, plan))
      plan = await this.#plan(await this.#readAgain(cached), before, true);
    if (!mayAct()) throw new KubeError("CANCELLED", "This operator is not the leader");
    const secret = await putSecret(client, wanted, { texts: textsOf(plan) }, live);
    this.#known.set(key, { uid, records: plan.owner.ensemble.spec.tenancy ? plan.records : null });
    return { ...plan, secret };
  }

  async #plan(claimed: Claimed, last: Records, isFresh: boolean): Promise<Plan> {
    const { owner, claims, listed = claims, suspended } = claimed;
    const { secrets, timers, namespaces } = this.#options;
    const isSeen = (one: string): boolean => isWatched(one, namespaces) && !suspended.includes(one);
    const grants = new Map(owner.ensemble.spec.tenancy?.tenants?.map((one) => [userOf(one), one]));
    const claimOf = new Map(claims.map((claim) => [claim.user, claim]));
    const holds = planHolds(grants, { claimOf, last, isSeen });
    const away = listed.filter(({ home }) => keyOf(home) !== keyOf(owner.ensemble.metadata));
    const awayOf = new Map(away.map((claim) => [claim.user, claim]));
    const copies = planCopies(grants, { uid: owner.uid, awayOf, holds, last });
    const before = noteRevoked(withoutFormerLogins(last, holds), (user, { uid }) => {
      const grant = grants.get(user);
      if (uid === UNCLAIMED) return false;
      if (grant === undefined) return true;
      const claim = claimOf.get(user);
      if (claim !== undefined) return claim.object.metadata.uid !== uid;
      // A tenant that has moved away keeps its own password, and may return with it.
      const hasMoved = awayOf.get(user)?.object.metadata.uid === uid;
      return isSeen(grant.namespace) && !(hasMoved && last.holds?.[user]?.role === "stopped");
    });
    const logins: Record<string, Login> = {};
    const readings = new Map<Claim, ClaimReading>();
    for (const [user, grant] of grants) {
      const known = before.logins[user];
      const claim = claimOf.get(user);
      // A claim that the operator cannot see may well exist.
      let login = isSeen(grant.namespace) ? undefined : known;
      const isOnCopy = copies?.[user] !== undefined && !awayOf.has(user);
      if (claim !== undefined && !isOnCopy) {
        const found = withoutRevoked(await secrets.read(claim, isFresh), claim, before);
        const own = known?.uid === claim.object.metadata.uid ? known : undefined;
        const { reading, stored } = duringHold(holds?.[user], { reading: found, stored: own });
        readings.set(claim, reading);
        // A Secret that cannot be read may have a password that is in use.
        if (stored !== undefined || reading.live !== null)
          login = nextLogin(asArriving(claim, holds?.[user]), stored, reading, timers.wallMs());
        else if (claim.status.secretName !== undefined && isTransient(reading.failure))
          throw reading.failure;
      }
      if (known !== undefined && grant.acl === "Open") {
        // Its znodes stay writable, so its quota must stay. Nobody gets this password.
        login ??=
          known.uid === UNCLAIMED
            ? known
            : { uid: UNCLAIMED, generation: 0, password: randomSecret() };
      }
      if (login !== undefined) logins[user] = login;
    }
    const further = planFurtherLogins({ before, logins, readings, nowMs: timers.wallMs() });
    return { ...claimed, records: { ...before, logins, further, holds, copies }, readings };
  }

  async #readAgain(cached: Claimed): Promise<Claimed> {
    const { claims } = cached;
    const { ensemble, uid } = cached.owner;
    const { client, namespaces, budget } = this.#options;
    const owner = ownerOf(await new FreshReader(client).get(ENSEMBLE, ensemble.metadata));
    if (owner?.uid !== uid) throw new KubeError("CONFLICT", "The ensemble is gone");
    const granted = grantedNamespaces(owner.ensemble).filter((one) => isWatched(one, namespaces));
    // Claims in other namespaces get no login, whatever the cache says.
    const current = claims.filter(({ namespace }) => !granted.includes(namespace));
    const listed: Claim[] = [];
    const suspended = budget?.suspended ?? [];
    for (const namespace of granted.filter((one) => !suspended.includes(one))) {
      try {
        const { objects } = await client.list(TENANT, { namespace });
        current.push(...claimsOn(ensemble.metadata, objects));
        listed.push(...objects.map(readClaim));
      } catch (error) {
        // The operator's role is deleted with a namespace.
        const isForbidden = error instanceof KubeError && error.code === "FORBIDDEN";
        if (!isForbidden || namespaces.length === 0) throw error;
        const known = claims.filter((claim) => claim.namespace === namespace);
        current.push(...known);
        listed.push(...known);
        if (cached.suspended.includes(namespace)) suspended.push(namespace);
      }
    }
    return { owner, claims: current, listed, suspended };
  }
}

function isStoredIn(secret: KubeObject | undefined, plan: Plan): boolean {
  return Object.entries(textsOf(plan)).every(([entry, text]) => entryOf(secret, entry) === text);
}
