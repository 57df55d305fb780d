/**
 * A model of nodes for the simulation of the operator: the scheduler, the node controller, and what
 * goes on where Kubernetes cannot see it. A pod that is removed without its node's word leaves a
 * ghost: a process with the old volume, which runs until its kubelet is back.
 */
import { seededRandom, type Random } from "../../../src/base/index.ts";
import type { Disk } from "./disk.ts";
import type { EnsembleModel } from "./ensemble-model.ts";
import type { NodeOptions } from "./node-options.ts";
import type { Action, ObservedNode, ObservedPod } from "./planner.ts";

/** The parts of a pod that matter to nodes. */
interface Pod {
  readonly uid: string;
  readonly madeAtTick: number;
  readonly revision: number;
  readonly state: ObservedPod["state"];
  readonly isSchedulable: boolean;
  isReady: boolean;
}

/** The parts of a claim that matter to nodes. */
interface Claim {
  readonly disk: Disk;
  readonly state: "bound" | "terminating";
  readonly ensembleUid: string | null;
}

/** The objects of the API server. */
interface KubeObjects {
  readonly pods: Pick<Map<number, Pod>, "get" | "delete" | "values" | typeof Symbol.iterator>;
  readonly claims: Pick<Map<number, Claim>, "get" | "delete">;
  readonly orphans: Set<number>;
  endPod(tick: number, sid: number): void;
}

/** Dead: its processes have ended. Cut: nobody reaches them. Mute: only its kubelet has ended. */
export type Failure = "dead" | "cut" | "mute";

export interface Node {
  readonly name: string;
  readonly zone: string;
  failure: Failure | null;
  isFull: boolean;
  /** The tick at which Kubernetes notices the failure, or has noticed it. */
  noticedAtTick: number;
  /** The tick at which Kubernetes notices that it is back, or has noticed it. */
  backAtTick: number;
}

/** A process whose pod is gone. */
export interface Ghost {
  readonly sid: number;
  readonly pod: Pod;
  readonly disk: Disk;
  readonly node: Node;
}

/** A volume that outlives its claim. */
interface Kept {
  readonly disk: Disk;
  readonly node: Node | undefined;
  isRecalled: boolean;
  isRolledBack?: boolean;
  readonly isOutdated?: boolean;
}

type Probing = Extract<Action, { kind: "placeProbe" }>;

interface Probe extends Probing {
  hasRun: boolean;
  /** The tick at which its Job is removed. */
  endTick: number;
}

/** Ticks for which a probe waits for a node, and for which its answer then stands. */
const PROBE_TICKS = 30;
export const ANSWER_TICKS = 6;
const NOTICE_TICKS_MAX = 4;
/** Ticks from the notice of a failure to the eviction of the node's pods. */
const EVICTION_TICKS = 12;

export class NodeModel {
  readonly options: NodeOptions;
  readonly random: Random;
  readonly all: readonly Node[];
  readonly ghosts = new Set<Ghost>();
  /** The claims that the user has given up, to move their members. */
  readonly moving = new WeakSet<Claim>();
  readonly kept = new Map<number, Kept>();
  readonly probes = new Map<number, Probe>();
  /** The kinds of action that a policy denies, and that the operator backs off from. */
  readonly deniedKinds = new Set<string>();
  /** The place that no two voters may share now. */
  apart: NodeOptions["apart"] = null;
  readonly #kube: KubeObjects;
  readonly #ensemble: EnsembleModel;
  /** The node of each placed pod, and the disk that it has mounted. */
  readonly #places = new WeakMap<Pod, { readonly node: Node; readonly disk: Disk }>();
  /** The last pod that was placed with each volume. */
  readonly #lastPods = new WeakMap<Disk, Pod>();
  #tick = 0;

  constructor(options: NodeOptions, kube: KubeObjects, ensemble: EnsembleModel) {
    this.options = options;
    this.random = seededRandom(options.seed);
    this.#kube = kube;
    this.#ensemble = ensemble;
    this.all = Array.from({ length: options.nodeCount }, (_, index) => {
      const zone = `zone-${index % options.zoneCount}`;
      const well = { failure: null, isFull: false, noticedAtTick: 0, backAtTick: 0 };
      return { name: `node-${index}`, zone, ...well };
    });
  }

  nodeOf(pod: Pod | undefined): Node | undefined {
    return pod && this.#places.get(pod)?.node;
  }

  /** Returns the node that has had a member's volume last. */
  homeOf(sid: number): Node | undefined {
    const claim = this.#kube.claims.get(sid);
    return this.nodeOf(claim && this.#lastPods.get(claim.disk));
  }

  isKept(sid: number): boolean {
    return this.kept.has(sid) && this.kept.get(sid)?.disk === this.#kube.claims.get(sid)?.disk;
  }

  keep(sid: number): void {
    const disk = this.#kube.claims.get(sid)?.disk;
    if (disk !== undefined) this.kept.set(sid, { disk, node: this.homeOf(sid), isRecalled: false });
  }

  /** Returns the volume that is reserved for a member's new claim. */
  takeRecalled(sid: number): Disk | undefined {
    const kept = this.kept.get(sid);
    if (kept?.isRecalled !== true) return undefined;
    kept.isRecalled = false;
    kept.isRolledBack = true;
    return kept.disk;
  }

  observeFormer(sid: number) {
    const kept = this.kept.get(sid);
    if (kept === undefined || this.isKept(sid)) return undefined;
    const isNodeReady = kept.node !== undefined && !this.#isLost(kept.node);
    const isPinned = this.options.areVolumesLocal;
    return {
      isNodeReady,
      isPinned,
      isRecalled: kept.isRecalled,
      isOutdated: kept.isOutdated === true,
    };
  }

  /** Returns the age of a pod without a node, unless an earlier one has had its new volume. */
  unplacedTicksOf(sid: number, pod: Pod): number | undefined {
    const isUsed = this.homeOf(sid) !== undefined && !this.isKept(sid);
    return this.#places.has(pod) || isUsed ? undefined : this.#tick - pod.madeAtTick;
  }

  placeProbe(probing: Probing): void {
    this.probes.set(probing.sid, { ...probing, hasRun: false, endTick: this.#tick + PROBE_TICKS });
  }

  /** Returns the nodes that would take a member's pod with a new volume. */
  roomFor(sid: number): Node[] {
    const { apart } = this;
    const others = [...this.#kube.pods].filter(([one]) => one !== sid && one <= 100);
    const taken = others.flatMap(([, pod]) => this.nodeOf(pod) ?? []);
    const isNear = (node: Node): boolean =>
      taken.some((other) => (apart === "zone" ? other.zone === node.zone : other === node));
    const isOpen = (node: Node): boolean => apart === null || sid > 100 || !isNear(node);
    return this.all.filter((node) => !this.#isLost(node) && !node.isFull && isOpen(node));
  }

  /** Whether no kubelet looks after a pod, so that its process neither starts nor ends. */
  isUnattended(pod: Pod): boolean {
    return (this.nodeOf(pod)?.failure ?? null) !== null;
  }

  canBeFenced({ revision }: Pod): boolean {
    return revision > this.options.lastUnfitRevision;
  }

  /** Whether a pod waits for a node that can use its volume. */
  isUnplaceable(sid: number, pod: Pod): boolean {
    return pod.state === "pending" && !this.#places.has(pod) && this.#choices(sid).length === 0;
  }

  fail(node: Node, failure: Failure): void {
    node.failure = failure;
    node.noticedAtTick = this.#tick + 1 + Math.floor(this.random.next() * NOTICE_TICKS_MAX);
    if (failure === "mute") return;
    // For the others, a process that is cut off is the same as a dead one, until it returns.
    for (const [sid, pod] of this.#kube.pods)
      if (this.nodeOf(pod) === node) this.#ensemble.stop(sid);
    if (failure === "dead") this.#endGhosts(node);
  }

  /** Brings a node back. Its kubelet ends the pods that were deleted meanwhile. */
  repair(node: Node): void {
    if (this.#isLost(node)) node.backAtTick = this.#tick + 1;
    node.failure = null;
    for (const [sid, pod] of this.#kube.pods) {
      if (this.nodeOf(pod) === node && pod.state === "terminating") this.#ensemble.stop(sid);
    }
  }

  /** Removes a pod from the API server, whatever its process does. */
  abandon(sid: number): void {
    const pod = this.#kube.pods.get(sid);
    if (pod === undefined) return;
    const place = this.#places.get(pod);
    if (place !== undefined && place.node.failure !== "dead")
      this.ghosts.add({ sid, pod, ...place });
    this.#ensemble.stop(sid);
    this.#kube.pods.delete(sid);
    this.#kube.orphans.delete(sid);
  }

  /** Does the work of the control plane for a pod. Returns whether a kubelet has work with it. */
  attend(tick: number, sid: number, pod: Pod): boolean {
    const place = this.#places.get(pod);
    if (place === undefined) return pod.state === "terminating" || this.#schedule(sid, pod);
    const isFenced = this.#hearsOfFence(pod, place.disk);
    if (isFenced) this.#ensemble.stop(sid);
    if (isFenced || this.#isLost(place.node)) pod.isReady = false;
    if (place.node.failure === null) return !isFenced || pod.state === "terminating";
    if (tick >= place.node.noticedAtTick + EVICTION_TICKS) this.#kube.endPod(tick, sid);
    return false;
  }

  tick(tick: number): void {
    this.#tick = tick;
    for (const probe of this.probes.values()) this.#runProbe(probe);
    for (const node of this.all) {
      if (node.failure === null && this.ghosts.size > 0 && this.random.next() < 0.2) {
        this.#endGhosts(node);
      }
    }
  }

  /** Returns the node of a member as the operator sees it. */
  observe(sid: number): ObservedNode | undefined {
    const pod = this.#kube.pods.get(sid);
    const claim = this.#kube.claims.get(sid);
    const isPlaced = pod !== undefined && this.#places.has(pod);
    const hasData = claim !== undefined && (claim.ensembleUid !== null || this.isKept(sid));
    const last = isPlaced ? pod : hasData ? this.#lastPods.get(claim.disk) : undefined;
    const node = this.nodeOf(last);
    if (last === undefined || node === undefined) return undefined;
    const known = { name: node.name, zone: node.zone, podUid: last.uid };
    if (!this.#isLost(node)) return { ...known, state: "ready", lostForMs: 0 };
    const sinceTick = Math.max(node.noticedAtTick, isPlaced ? 0 : (pod?.madeAtTick ?? 0));
    return { ...known, state: "lost", lostForMs: this.#tick - sinceTick };
  }

  #runProbe(probe: Probe): void {
    if (this.#tick >= probe.endTick) this.probes.delete(probe.sid);
    const avoided = probe.apartFrom.map((sid) => this.nodeOf(this.#kube.pods.get(sid))?.name);
    const fits = ({ name, zone, failure }: Node): boolean =>
      failure === null && !avoided.includes(name) && !probe.zones.includes(zone);
    if (probe.hasRun || !this.roomFor(probe.sid).some(fits)) return;
    probe.hasRun = true;
    probe.endTick = this.#tick + ANSWER_TICKS;
  }

  #isLost({ failure, noticedAtTick, backAtTick }: Node): boolean {
    return failure === null ? this.#tick < backAtTick : this.#tick >= noticedAtTick;
  }

  /** Whether a process knows that it is fenced, or hears it from the leader now. */
  #hearsOfFence(pod: Pod, disk: Disk): boolean {
    if (!this.canBeFenced(pod)) return false;
    if (this.#ensemble.leaderDisk?.fenced.has(pod.uid) === true) disk.fenced.add(pod.uid);
    return disk.fenced.has(pod.uid);
  }

  #endGhosts(node: Node): void {
    for (const ghost of this.ghosts) if (ghost.node === node) this.ghosts.delete(ghost);
  }

  /** Returns the nodes that can take a member's pod. */
  #choices(sid: number): Node[] {
    const claim = this.#kube.claims.get(sid);
    if (claim === undefined) return [];
    const home = this.options.areVolumesLocal ? this.homeOf(sid) : undefined;
    return this.roomFor(sid).filter((node) => node === (home ?? node));
  }

  /** Places a pod in the zone, and then on the node, with the fewest pods. */
  #schedule(sid: number, pod: Pod): boolean {
    const { claims, pods } = this.#kube;
    // A pod without a node does not hold its claim.
    if (claims.get(sid)?.state === "terminating") claims.delete(sid);
    const claim = claims.get(sid);
    const taken = [...pods.values()].flatMap((other) => this.nodeOf(other) ?? []);
    const crowdOf = (node: Node): number =>
      taken.filter(({ zone }) => zone === node.zone).length * taken.length +
      taken.filter((other) => other === node).length;
    const [node] = this.#choices(sid).sort((left, right) => crowdOf(left) - crowdOf(right));
    if (node === undefined || claim === undefined || !pod.isSchedulable) return false;
    this.#places.set(pod, { node, disk: claim.disk });
    this.#lastPods.set(claim.disk, pod);
    return node.failure === null;
  }
}
