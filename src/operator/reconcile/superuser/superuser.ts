/**
 * Keeps the password of one ensemble's superuser, and rotates it as `advanceLogin()` says. Once a
 * password is known, no problem with its Secrets holds up any other step.
 */
import { KubeError, SECRET, type KubeClient, type KubeObject } from "../../../kube/index.ts";
import type { Timers } from "../../../system/index.ts";
import type { ConditionFact } from "../../api/conditions.ts";
import type { Ensemble } from "../../api/index.ts";
import { SUPERUSER_OVERLAP_SECONDS } from "../../api/superuser-schema.ts";
import { adminSecretName, adminStateName } from "../../desired/identity.ts";
import type { Owner } from "../../desired/index.ts";
import { homeOf } from "../../desired/member-names.ts";
import type { OperatorPasswords } from "../../members/operator-digest.ts";
import { canonicalJson } from "../../objects/canonical-json.ts";
import { assertOurs } from "../../objects/child-writer.ts";
import type { ClusterReader } from "../../objects/cluster-reader.ts";
import type { SecretReads } from "../../objects/secret-reads.ts";
import { readPublished, type SuperuserRecord } from "../../objects/superuser-record.ts";
import { OperatorError } from "../../operator-error.ts";
import { advanceLogin, findOverlapEndMs, isUnpublished } from "../../password-rotation.ts";
import type { Login } from "../../password-rotation.ts";
import { isCopying, readRecord } from "../../plan/record.ts";
import { formatTime } from "../../plan/upgrade.ts";
import { randomSecret } from "../../tenant-grants.ts";
import { childErrorOf } from "../children/child-error.ts";
import type { Observation } from "../observe/observe.ts";
import { chooseRecord, isImmutable, publishRecord, readAdminSecrets } from "./admin-secrets.ts";
import { storeRecord, type AdminSecrets } from "./admin-secrets.ts";
import { findOutdatedPod, hasInflexibleMember, isAlone, isLoaded } from "./password-users.ts";

/** Time before a refused request is repeated. */
const RETRY_MS = 30_000;

/** Pods cannot start without the Secret. After this, it returns with the previous password. */
const MISSING_MS_MAX = 30_000;

/** The generation of a password whose Secret was deleted. Every spec asks for a higher one. */
const DISCARDED = 0;

export interface SuperuserTools {
  readonly client: KubeClient;
  readonly fresh: ClusterReader;
  readonly timers: Timers;
}

export class Superuser {
  readonly #reads: SecretReads;
  #record: SuperuserRecord | undefined;
  #secrets: AdminSecrets = { published: undefined, state: undefined };
  /** False after a failed request. Nothing is written until the Secrets have been read again. */
  #isCurrent = false;
  #missingSinceMs: number | null = null;
  #problem: string | null = null;
  #outdatedPod: string | undefined;

  constructor(reads: SecretReads) {
    this.#reads = reads;
  }

  /** Whether a step is due at some time, even if nothing changes. */
  get isBusy(): boolean {
    return !this.#isCurrent || this.#record?.login.previousPassword !== undefined;
  }

  /**
   * Returns null if the ensemble has no password, and none may be created.
   *
   * @throws only while no password is known: KubeError; OperatorError INVALID_OBJECT or
   * OBJECT_REFUSED, and what `assertOurs()` throws.
   */
  async load(
    owner: Owner,
    tools: SuperuserTools,
    { mayCreate }: { readonly mayCreate: boolean },
  ): Promise<OperatorPasswords | null> {
    if (this.#record === undefined) {
      await this.#read(owner, tools);
      if (mayCreate) this.#record ??= await this.#create(owner, tools.client);
    } else if (!this.#reads.isCurrent) {
      await this.#attempt(adminSecretName(owner.ensemble), () => this.#read(owner, tools));
    }
    return this.#passwords();
  }

  /** Takes the next step. Returns whether the members need other settings than were observed. */
  async advance(observation: Observation, tools: SuperuserTools): Promise<boolean> {
    const { ensemble, object, passwords, rejection } = observation;
    if (!this.#isCurrent || rejection?.allowsOnlyRepairs === true) return false;
    const owner = { ensemble, uid: object.metadata.uid };
    this.#problem = null;
    await this.#attempt(adminStateName(ensemble), () => this.#store(owner, tools));
    const publish = () => this.#publish(owner, observation, tools);
    await this.#attempt(adminSecretName(ensemble), publish);
    return canonicalJson(this.#passwords()) !== canonicalJson(passwords);
  }

  /** Returns null until the first rotation or problem. */
  describe(observation: Observation): ConditionFact<"PasswordRotated"> | null {
    if (this.#problem !== null) return { reason: "SecretRefused", message: this.#problem };
    if (this.#record === undefined) return null;
    const { first, login } = this.#record;
    const owner = { ensemble: observation.ensemble, uid: observation.object.metadata.uid };
    const { overlapSeconds, ...wish } = wishOf(owner, this.#record);
    const { published } = this.#secrets;
    const secret = `Secret ${adminSecretName(observation.ensemble)}`;
    const isWanted = wish.isWanted(login);
    if (isUnpublished(login) && hasInflexibleMember(observation))
      return { reason: "AwaitsUpgrade", message: "Members of 0.6.0 cannot rotate the password" };
    if (isImmutable(published) && readPublished(published)?.login.password !== login.password)
      return { reason: "SecretImmutable", message: `${secret} is immutable: delete it` };
    const next = isWanted ? ". Another rotation follows" : "";
    if (this.#outdatedPod !== undefined) {
      const message = `Pod ${this.#outdatedPod} still has the previous password${next}`;
      return { reason: "AwaitsPods", message };
    }
    const endMs = findOverlapEndMs(login, overlapSeconds);
    if (endMs !== null) {
      const message = `The previous password works until ${formatTime(endMs)}${next}`;
      return { reason: "Overlap", message };
    }
    if (first === login.password && !isWanted) return null;
    if (isWanted || isUnpublished(login) || !isAlone(observation, login.password))
      return { reason: "ReloadPending", message: "Waiting for all members to load the change" };
    return { reason: "Rotated", message: `Only the password in ${secret} works` };
  }

  #passwords(): OperatorPasswords | null {
    if (this.#record === undefined) return null;
    const { first, login } = this.#record;
    const { password, previousPassword: previous } = login;
    const isShown = readPublished(this.#secrets.published)?.login.password === password;
    return previous !== undefined && isUnpublished(login) && !isShown
      ? { first, published: previous, second: password }
      : { first, published: password, second: previous };
  }

  async #read(owner: Owner, { fresh }: SuperuserTools): Promise<void> {
    const { secrets, record } = await this.#reads.read(async (reader) => {
      const secrets = await readAdminSecrets(reader, owner);
      return { secrets, record: await chooseRecord(secrets, this.#record, owner, fresh) };
    });
    const isDeleted = record && isDiscarded(record.login, secrets.published);
    this.#record = isDeleted
      ? { ...record, login: { ...record.login, generation: DISCARDED } }
      : record;
    this.#secrets = secrets;
    this.#isCurrent = true;
  }

  async #create(owner: Owner, client: KubeClient): Promise<SuperuserRecord> {
    const { published } = this.#secrets;
    if (published !== undefined) {
      assertOurs(published, owner);
      const { namespace = "", name } = published.metadata;
      throw new OperatorError("INVALID_OBJECT", `Secret ${namespace}/${name} has no password`);
    }
    const password = randomSecret();
    const record = {
      first: password,
      madeFor: homeOf(owner.ensemble.metadata),
      login: { uid: owner.uid, generation: generationOf(owner.ensemble), password },
    };
    try {
      const created = await publishRecord(client, owner, record, undefined);
      this.#noteWrite("published", created);
      return record;
    } catch (error) {
      if (!(error instanceof KubeError) || !error.isRefusal) throw error;
      throw new OperatorError("OBJECT_REFUSED", error.said, error);
    }
  }

  /** A new password is stored before anything else knows of it. */
  async #store(owner: Owner, { client, timers }: SuperuserTools): Promise<void> {
    if (this.#record === undefined) return;
    const { login: known } = this.#record;
    const { published, state } = this.#secrets;
    const { isCopied, overlapSeconds, isWanted, ...wish } = wishOf(owner, this.#record);
    const nowMs = timers.wallMs();
    const isDue = nowMs >= (findOverlapEndMs(known, overlapSeconds) ?? Infinity);
    this.#outdatedPod =
      isDue && published
        ? await findOutdatedPod(client, published, known.overlapFromMs ?? nowMs)
        : undefined;
    // Without the Secret, no pod can have got the new password.
    const isHeld = published === undefined || this.#outdatedPod !== undefined;
    const request = {
      ...{ uid: owner.uid, generation: generationOf(owner.ensemble), password: randomSecret() },
      overlapSeconds: isHeld ? Infinity : overlapSeconds,
      isWanted,
    };
    const login = advanceLogin(known, request, readPublished(published)?.login.password, nowMs);
    const hasOnlyOwn = login.uid === owner.uid && login.previousPassword === undefined;
    const madeFor = hasOnlyOwn ? homeOf(owner.ensemble.metadata) : wish.madeFor;
    // The source's first password may still be in force there.
    const first = isCopied && login.uid !== known.uid ? randomSecret() : this.#record.first;
    const record = { first, madeFor, login };
    this.#noteWrite("state", await storeRecord(client, owner, record, state));
    this.#record = record;
  }

  async #publish(owner: Owner, observation: Observation, tools: SuperuserTools): Promise<void> {
    if (this.#record === undefined) return;
    const { published } = this.#secrets;
    const { login } = this.#record;
    const nowMs = tools.timers.monotonicMs();
    this.#missingSinceMs = published === undefined ? (this.#missingSinceMs ?? nowMs) : null;
    const password = this.#passwords()?.published ?? login.password;
    const isEarly = password !== login.password && !isLoaded(observation, login.password);
    const isAwaited = nowMs - (this.#missingSinceMs ?? -Infinity) < MISSING_MS_MAX;
    if (isEarly && isAwaited && !hasInflexibleMember(observation)) return;
    const shown = isEarly ? { uid: login.uid, generation: DISCARDED, password } : login;
    const record = { ...this.#record, login: shown };
    this.#noteWrite("published", await publishRecord(tools.client, owner, record, published));
  }

  #noteWrite(which: keyof AdminSecrets, secret: KubeObject): void {
    if (secret === this.#secrets[which]) return;
    this.#secrets = { ...this.#secrets, [which]: secret };
    this.#reads.noteWrite(secret);
  }

  async #attempt(name: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      const child = { apiVersion: "v1", kind: SECRET.kind, metadata: { name } };
      const isGone = error instanceof KubeError && error.code === "NOT_FOUND";
      const problem = isGone ? null : childErrorOf(child, error);
      this.#problem ??= problem?.message ?? null;
      this.#isCurrent = false;
      this.#reads.expire(problem === null ? 0 : RETRY_MS);
    }
  }
}

/** Whether the Secret of a password was deleted. It may be back, with the mark. */
function isDiscarded(login: Login, published: KubeObject | undefined): boolean {
  if (isUnpublished(login)) return false;
  const shown = readPublished(published)?.login;
  const isMarked = shown?.password === login.password && shown.generation === DISCARDED;
  return published === undefined || isMarked;
}

function generationOf({ spec }: Ensemble): number {
  return spec.superuser?.passwordGeneration ?? 1;
}

/**
 * A Secret of 0.6.0 does not name its ensemble. A new salt restarts the members, so a clone that
 * serves already keeps its own until somebody deletes the Secret.
 */
function presumedSourceOf(ensemble: Ensemble, { generation }: Login): string | undefined {
  const isDue = isCopying(readRecord(ensemble)) || generation === DISCARDED;
  return isDue ? ensemble.status?.recovery?.copiedFrom?.ensemble : undefined;
}

/** A clone's Secrets open its source, so it replaces their passwords as after a leak. */
function wishOf({ ensemble, uid }: Owner, record: SuperuserRecord) {
  const madeFor = record.madeFor ?? presumedSourceOf(ensemble, record.login);
  const isCopied = madeFor !== undefined && madeFor !== homeOf(ensemble.metadata);
  const { overlapSeconds = SUPERUSER_OVERLAP_SECONDS } = ensemble.spec.superuser ?? {};
  return {
    madeFor,
    isCopied,
    overlapSeconds: isCopied ? 0 : overlapSeconds,
    isWanted: (login: Login): boolean =>
      generationOf(ensemble) > login.generation || (isCopied && login.uid !== uid),
  };
}
