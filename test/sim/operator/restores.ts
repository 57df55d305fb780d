/**
 * Restores in the simulation of the operator: a user who asks for them and cancels them, a source
 * that fails, and members that stage the data and switch to it, each in its own time. Once the
 * switch is recorded, the `EnsembleRestore` and its source are gone for good.
 */
import type { Random } from "../../../src/base/index.ts";
import type { EnsembleWanted } from "../../../src/operator/plan/index.ts";
import { Violation } from "../violation.ts";
import type { EnsembleModel } from "./ensemble-model.ts";
import type { KubeModel } from "./kube-model.ts";
import type { SimOptions } from "./options.ts";
import type { Action } from "./planner.ts";
import type { TroubledModels } from "./troubles.ts";

/** Chances per tick: that the user asks, and that a member sees its newest orders. */
const ASK_CHANCE = 0.1;
const FOLLOW_CHANCE = 0.3;

export class Restores {
  readonly #random: Random;
  readonly #options: SimOptions;
  readonly #kube: KubeModel;
  readonly #ensemble: EnsembleModel;
  #count = 0;
  #isSourceDown = false;

  constructor(random: Random, options: SimOptions, { kube, ensemble }: TroubledModels) {
    this.#random = random;
    this.#options = options;
    this.#kube = kube;
    this.#ensemble = ensemble;
  }

  /** Lets the user ask for a restore at times, if none is under way. */
  ask(): void {
    const { recorded, spec } = this.#kube;
    const isFree = !spec.wanted.restore && recorded.phase === "Running" && !recorded.staging;
    if (!isFree || this.#ensemble.leaderSid === null || !this.#isTime(ASK_CHANCE)) return;
    const { acknowledged } = this.#ensemble;
    const length = Math.ceil(this.#random.next() * acknowledged.length);
    this.#kube.archived = acknowledged.slice(0, length);
    this.#count += 1;
    const source = `archive-${this.#count}`;
    const { ensembleUid } = recorded;
    this.#want({ source, checksum: source, zxid: BigInt(length), ensembleUid });
  }

  tick(isTroubled: boolean): void {
    const { recorded, spec, claims } = this.#kube;
    const { restore } = spec.wanted;
    const isSpent = typeof restore === "object" && restore?.source === recorded.recovery?.source;
    if (restore && (isSpent || (isTroubled && this.#isTime(this.#options.cancelChance)))) {
      this.#want(null);
    }
    if (!isTroubled || this.#isTime(0.1)) this.#isSourceDown = false;
    else if (restore && this.#isTime(this.#options.outageChance)) this.#isSourceDown = true;
    for (const sid of claims.keys()) {
      const runs = this.#ensemble.reportOf(sid) !== null;
      if (runs && this.#hasOrders(sid) && this.#isTime(FOLLOW_CHANCE)) this.#follow(sid);
    }
    this.#checkOneEnsemble();
  }

  /** Whether no restore is under way, and no member that runs has anything left of one. */
  isOver(): boolean {
    const { spec, claims, pods } = this.#kube;
    const isClean = [...pods.keys()].every((sid) => claims.get(sid)?.disk.staged === null);
    return !spec.wanted.restore && isClean;
  }

  #hasOrders(sid: number): boolean {
    const { children, claims, pods, nodes } = this.#kube;
    const pod = pods.get(sid);
    if (pod === undefined || nodes.isUnattended(pod)) return false;
    return children.recovery !== null || children.staging !== claims.get(sid)?.disk.staged;
  }

  #follow(sid: number): void {
    const { children, claims, spec } = this.#kube;
    const disk = claims.get(sid)?.disk;
    if (disk === undefined || disk.isForeign) return;
    const order = this.#kube.orderForAll();
    // The kubelet's model starts it again, and it then follows the order.
    const isFormer = [order?.lostUid, ...(order?.earlierUids ?? [])].includes(disk.uid ?? "");
    const isToSwitch = children.isRecovering && disk.staged === order?.uid;
    if (isFormer || isToSwitch) this.#ensemble.stop(sid);
    else if (disk.staged !== children.staging) {
      const isOffered = Boolean(spec.wanted.restore) && !this.#isSourceDown && sid <= 100;
      disk.staged = isOffered ? children.staging : null;
    }
  }

  /** Checks that no quorum serves the former data while the restored voters could form one. */
  #checkOneEnsemble(): void {
    const { children, claims } = this.#kube;
    const { uid, voters } = children.recovery ?? {};
    const leader = claims.get(this.#ensemble.leaderSid ?? 0)?.disk;
    if (!voters || leader === undefined || leader.uid === uid) return;
    const switched = voters.filter((sid) => claims.get(sid)?.disk.uid === uid);
    if (switched.length * 2 <= voters.length || !this.#ensemble.write()) return;
    throw new Violation("one ensemble of a name", `${switched.join()} have switched in vain`);
  }

  #want(restore: NonNullable<EnsembleWanted["restore"]> | null): void {
    const { spec } = this.#kube;
    this.#kube.spec = { ...spec, wanted: { ...spec.wanted, restore } };
  }

  #isTime(chance: number): boolean {
    return this.#random.next() < chance;
  }
}

/** Checks the step without return of a restore. */
export function checkRestore(
  action: Extract<Action, { kind: "recordRecovery" }>,
  { restore }: EnsembleWanted,
  { claims, recorded }: KubeModel,
  ensemble: EnsembleModel,
): void {
  const { lostUid, source } = action;
  const staged = action.operation === "stagedRestore" ? action.staged : undefined;
  if (
    typeof restore !== "object" ||
    restore?.ensembleUid !== lostUid ||
    restore.source !== source
  ) {
    throw new Violation("data is replaced by consent", "The consent is for another ensemble");
  }
  const rule = "a serving quorum is never given up for something that can still fail";
  if (staged === undefined) {
    if (ensemble.leaderSid === null) return;
    throw new Violation(rule, "The members stop before they have the data");
  }
  const ready = staged.voters.filter((sid) => {
    const claim = claims.get(sid);
    return claim?.state === "bound" && claim.disk.staged === recorded.staging?.ensembleUid;
  });
  if (ready.length * 2 > staged.voters.length) return;
  throw new Violation(rule, `Only ${ready.join()} of ${staged.voters.join()} have the data`);
}
