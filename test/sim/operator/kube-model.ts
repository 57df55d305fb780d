/**
 * A model of Kubernetes for the simulation of the operator: the objects that the operator reads and
 * writes, the StatefulSet controller, and the kubelet. The controller handles pods in no particular
 * order, and replaces a pod only when it is gone. Every step takes a random time.
 */
import type { Random } from "../../../src/base/index.ts";
import type { TlsStage } from "../../../src/operator/api/tls-schema.ts";
import type { EnsembleObserved, EnsembleWanted } from "../../../src/operator/plan/index.ts";
import { Violation } from "../violation.ts";
import { Disk, type Entry } from "./disk.ts";
import type { EnsembleModel } from "./ensemble-model.ts";
import { NodeModel } from "./node-model.ts";
import type { NodeOptions } from "./node-options.ts";
import type { ObservedClaim, ObservedPod } from "./planner.ts";
import { TlsModel } from "./tls-model.ts";

export type Recorded = EnsembleObserved["recorded"];
export type Component = "members" | "observers";

const COMPONENTS: readonly Component[] = ["members", "observers"];

/** The specification that the user wants. */
export interface Spec {
  readonly wanted: EnsembleWanted;
  /** The revision of the pods. Each revision has its own image. */
  readonly revision: number;
  readonly volumeSize: number;
}

/** The ways in which an image can fail. */
export type Defect = "imageUnavailable" | "crashLooping";

/** The order that pods get if they are created after a recovery. */
export interface RecoveryOrder {
  readonly survivor: number;
  readonly lostUid: string;
  readonly earlierUids: readonly string[];
  readonly uid: string;
  /** Whether the survivor gets archived data instead of its own. */
  readonly isRestore: boolean;
  /** The voters that switch to staged data; null if a survivor begins alone. */
  readonly voters: readonly number[] | null;
}

/** The objects that the operator has created for the members. */
export interface Children {
  readonly revision: number;
  readonly recovery: RecoveryOrder | null;
  readonly tlsStage: TlsStage;
  /** The identity for which voters must stage archived data. */
  readonly staging: string | null;
  /** Whether the survivor must continue the ensemble. */
  readonly isRecovering: boolean;
  readonly isFounding: boolean;
  readonly firstSid: number;
  readonly sizes: { readonly members: number | null; readonly observers: number | null };
  /** The size of the volumes that each StatefulSet creates. It is fixed while the set exists. */
  readonly volumeSizes: { readonly members: number; readonly observers: number };
}

export interface Pod {
  readonly uid: string;
  readonly madeAtTick: number;
  readonly revision: number;
  readonly recovery: RecoveryOrder | null;
  readonly hasCertificates: boolean;
  state: ObservedPod["state"];
  /** The tick at which it enters its next state, or its process starts again. */
  untilTick: number;
  isReady: boolean;
  restarts: number;
  /** Whether a node has room for it. */
  isSchedulable: boolean;
}

export interface Claim {
  readonly uid: string;
  readonly disk: Disk;
  state: "bound" | "terminating";
  /** The ensemble that the mark on the claim names. */
  ensembleUid: string | null;
  renewal: ObservedClaim["renewal"];
  /** The requested size. `capacity` is the size that the member can use. */
  request: number;
  capacity: number;
  /** Whether its file system can grow while it is mounted. */
  readonly growsMounted: boolean;
  /** The tick since which its file system waits to be mounted again; null if it does not wait. */
  pendingSinceTick: number | null;
  firstSid: number;
}

const NO_SIZES: Children["sizes"] = { members: null, observers: null };
const NOTHING: Recorded = {
  phase: null,
  founders: [],
  ensembleUid: null,
  sizes: { members: 0, observers: 0 },
  firstSid: 1,
  imported: [],
  recovery: null,
};

const POD_TICKS_MAX = 5;
/** Ticks until all nodes have a change of the members' settings. */
const SETTINGS_TICKS = 10;

export class KubeModel {
  spec: Spec;
  recorded: Recorded;
  children: Children = {
    revision: 0,
    recovery: null,
    tlsStage: "Off",
    staging: null,
    isRecovering: false,
    isFounding: false,
    firstSid: 1,
    sizes: NO_SIZES,
    volumeSizes: { members: 1, observers: 1 },
  };
  /** Pods without an owner, because their StatefulSet was deleted without them. */
  readonly orphans = new Set<number>();
  readonly pods = new Map<number, Pod>();
  readonly claims = new Map<number, Claim>();
  readonly nodes: NodeModel;
  readonly defects = new Map<number, Defect>();
  /** The archived moment that the user goes back to. */
  archived: readonly Entry[] = [];
  /** The children as the StatefulSet controller last saw them. */
  seen: Children = this.children;
  isReleased = false;
  /** Whether somebody has deleted the members' ConfigMap. No pod starts without it. */
  lacksConfigMap = false;
  readonly tls: TlsModel<Pod>;
  /** Whether the namespace is being deleted. */
  isLeaving = false;
  /** The requests that admission refuses at the moment. */
  readonly refused = new Set<"pods" | "changes">();
  /** The tick until which some node may still have the permission to form an ensemble. */
  foundingUntilTick = 0;
  readonly #random: Random;
  readonly #ensemble: EnsembleModel;
  #lastUid = 0;

  constructor(random: Random, ensemble: EnsembleModel, spec: Spec, nodes: NodeOptions) {
    this.nodes = new NodeModel(nodes, this, ensemble);
    this.#random = random;
    this.#ensemble = ensemble;
    this.spec = spec;
    this.recorded = NOTHING;
    this.tls = new TlsModel(nodes.seed + 1, this, ensemble);
  }

  /**
   * Deletes and recreates the Ensemble object. Everything that belongs to it goes, except the
   * volumes.
   */
  recreate(): void {
    this.recorded = { ...NOTHING };
    this.tls.recreate();
    this.children = { ...this.children, isFounding: false, sizes: NO_SIZES };
  }

  tick(tick: number): void {
    if (this.children.isFounding) this.foundingUntilTick = tick + SETTINGS_TICKS;
    if (this.#random.next() < 0.5) this.seen = this.children;
    if (this.#random.next() < 0.7) this.#runController(tick);
    this.nodes.tick(tick);
    for (const [sid, pod] of this.pods) {
      if (this.nodes.attend(tick, sid, pod)) this.#runKubelet(tick, sid, pod);
    }
    for (const [sid, claim] of this.claims) {
      if (claim.state === "terminating" && !this.pods.has(sid)) this.claims.delete(sid);
      else this.#runResizer(tick, sid, claim);
    }
  }

  /** Deletes a StatefulSet. Its pods go with it unless they are orphaned. */
  deleteSet(component: Component, propagation: "Orphan" | "Background"): void {
    const { sizes } = this.children;
    if (sizes[component] === null) return;
    if (propagation === "Orphan") {
      for (const sid of this.pods.keys()) if (componentOf(sid) === component) this.orphans.add(sid);
    }
    this.children = { ...this.children, sizes: { ...sizes, [component]: null } };
  }

  /** Deletes random objects of a namespace that is being deleted. Nothing new can be created. */
  loseNamespace(tick: number): void {
    this.refused.add("pods").add("changes");
    const set = this.#random.next() < 0.5 ? "members" : "observers";
    if (this.#random.next() < 0.2) this.deleteSet(set, "Background");
    for (const sid of this.pods.keys()) if (this.#random.next() < 0.2) this.endPod(tick, sid);
    for (const claim of this.claims.values()) {
      if (this.#random.next() < 0.2) claim.state = "terminating";
    }
  }

  /** Ends a pod, no matter who asks for it. */
  endPod(tick: number, sid: number): void {
    const pod = this.pods.get(sid);
    if (pod === undefined || pod.state === "terminating") return;
    pod.state = "terminating";
    pod.isReady = false;
    pod.untilTick = tick + this.#upTo(POD_TICKS_MAX);
    if (!this.nodes.isUnattended(pod)) this.#ensemble.stop(sid);
  }

  /** Ends a member's process. The kubelet starts it again. */
  crash(tick: number, sid: number): void {
    const pod = this.pods.get(sid);
    if (pod?.state !== "running") return;
    this.#ensemble.stop(sid);
    pod.restarts += 1;
    pod.untilTick = tick + this.#upTo(POD_TICKS_MAX);
  }

  /** The ids of all pods that the StatefulSets of `children` have. */
  sidsOf({ sizes, firstSid }: Children): number[] {
    return COMPONENTS.flatMap((component) =>
      Array.from(
        { length: sizes[component] ?? 0 },
        (_, index) => index + (component === "members" ? firstSid : 101),
      ),
    );
  }

  isOrphan(pod: Pod): boolean {
    return [...this.orphans].some((sid) => this.pods.get(sid) === pod);
  }

  troubleOf(pod: Pod): ObservedPod["trouble"] {
    if (pod.state === "pending" && !pod.isSchedulable) return "unschedulable";
    return this.defects.get(pod.revision) ?? null;
  }

  #runController(tick: number): void {
    const sids = new Set(this.sidsOf(this.seen));
    for (const component of COMPONENTS)
      if (this.seen.sizes[component] !== null) this.#adopt(component);
    for (const sid of this.pods.keys()) {
      if (!sids.has(sid) && !this.orphans.has(sid)) this.endPod(tick, sid);
    }
    for (const sid of sids) {
      if (this.pods.has(sid) || this.claims.get(sid)?.state === "terminating") continue;
      if (this.refused.has("pods")) continue;
      if (!this.claims.has(sid)) {
        const claim = this.newClaim(this.seen.volumeSizes[componentOf(sid)]);
        this.claims.set(sid, { ...claim, disk: this.nodes.takeRecalled(sid) ?? claim.disk });
      }
      this.pods.set(sid, {
        uid: this.#newUid("pod"),
        madeAtTick: tick,
        revision: this.seen.revision,
        recovery: this.seen.recovery,
        hasCertificates: this.seen.tlsStage !== "Off",
        state: "pending",
        untilTick: tick + this.#upTo(POD_TICKS_MAX),
        isReady: false,
        restarts: 0,
        isSchedulable: true,
      });
    }
  }

  #runKubelet(tick: number, sid: number, pod: Pod): void {
    if (pod.state === "terminating") {
      if (tick < pod.untilTick) return;
      this.pods.delete(sid);
      this.orphans.delete(sid);
      return;
    }
    const defect = this.defects.get(pod.revision);
    if (defect === "imageUnavailable" || !pod.isSchedulable) return;
    const hasFiles = !this.lacksConfigMap && (!pod.hasCertificates || this.tls.stores !== null);
    if (pod.state === "pending" && tick >= pod.untilTick && hasFiles) {
      pod.state = "running";
      this.#mount(sid);
    }
    if (pod.state === "pending") return;
    if (defect === "crashLooping") {
      if (this.#random.next() < 0.1) pod.restarts += 1;
    } else if (!this.#ensemble.isRunning(sid) && tick >= pod.untilTick) {
      this.#startMember(tick, sid, pod);
    }
    if (this.#random.next() < 0.6) pod.isReady = this.#ensemble.isServing(sid);
  }

  #startMember(tick: number, sid: number, { recovery, uid }: Pod): void {
    const claim = this.claims.get(sid);
    if (claim === undefined) return;
    const { disk } = claim;
    const order = this.orderForAll() ?? recovery;
    if (order !== null && !this.#obey(sid, disk, order)) return;
    const { founders } = this.recorded;
    const isEmpty = disk.log.length === 0 && disk.initialConfig === null && !disk.isForeign;
    if (isEmpty && tick < this.foundingUntilTick && founders.includes(sid)) {
      disk.isWhole = true;
      disk.uid = "ours";
      disk.initialConfig = { version: 0n, voters: founders, observers: [] };
      if (this.#ensemble.acknowledged.length > 0 && this.recorded.phase === "Running") {
        throw new Violation("an ensemble is formed once", `Member ${sid} formed it again`);
      }
    }
    this.#ensemble.start(sid, disk, uid);
  }

  /** Returns the order that also counts for older pods: one without a survivor. */
  orderForAll(): RecoveryOrder | null {
    const { recovery, isRecovering } = this.children;
    const hasSurvivor = isRecovering && recovery?.voters === null;
    return hasSurvivor ? null : recovery;
  }

  /** Applies a recovery order to a member's disk. Returns whether the member can start. */
  #obey(sid: number, disk: Disk, order: RecoveryOrder): boolean {
    const { survivor, lostUid, earlierUids, uid, isRestore } = order;
    const { voters } = order;
    const isOn = this.children.isRecovering && this.children.recovery?.uid === uid;
    if (isOn && voters?.includes(sid) && disk.staged === uid && !disk.isForeign) {
      this.#ensemble.switchTo(disk, uid, this.archived, voters);
      disk.staged = null;
    }
    const isFirst = sid === survivor && isOn && voters === null;
    // A member that gets archived data may have lost its own.
    const isBlank = isRestore && isFirst && disk.uid === null;
    const isFormer = disk.uid !== null && [lostUid, ...earlierUids].includes(disk.uid);
    if (disk.isForeign || (!isFormer && !isBlank)) return true;
    const unaware = [...this.pods].filter(([, { recovery }]) => recovery?.uid !== uid);
    if (isOn && voters === null && unaware.length > 0) {
      const others = unaware.map(([other]) => other).join();
      throw new Violation("one ensemble of a name", `${sid} begins, and ${others} have not ended`);
    }
    if (!isFirst || isRestore || disk.uid !== lostUid) disk.clear();
    if (isFirst && isRestore) {
      disk.log = [...this.archived];
      disk.acceptedEpoch = this.#ensemble.acknowledged.at(-1)?.epoch ?? 0;
      disk.isWhole = true;
    }
    if (isFirst && disk.isWhole) this.#ensemble.goOnAlone(sid, disk, uid);
    return disk.uid !== lostUid;
  }

  /** Creates a claim that already has its volume. */
  newClaim(size: number): Claim {
    return {
      uid: this.#newUid("claim"),
      disk: new Disk(),
      state: "bound",
      ensembleUid: null,
      renewal: null,
      firstSid: 1,
      request: size,
      capacity: size,
      growsMounted: this.#random.next() < 0.5,
      pendingSinceTick: null,
    };
  }

  #adopt(component: Component): void {
    for (const sid of this.orphans) if (componentOf(sid) === component) this.orphans.delete(sid);
  }

  /** Enlarges a volume, and its file system if possible. */
  #runResizer(tick: number, sid: number, claim: Claim): void {
    if (claim.request <= claim.capacity || this.#random.next() < 0.7) return;
    if (claim.growsMounted || !this.pods.has(sid)) claim.capacity = claim.request;
    else claim.pendingSinceTick ??= tick;
  }

  #mount(sid: number): void {
    const claim = this.claims.get(sid);
    if (claim === undefined || claim.pendingSinceTick === null) return;
    claim.capacity = claim.request;
    claim.pendingSinceTick = null;
  }

  #newUid(kind: string): string {
    this.#lastUid += 1;
    return `${kind}-${this.#lastUid}`;
  }

  #upTo(ticksMax: number): number {
    return 1 + Math.floor(this.#random.next() * ticksMax);
  }
}

/** Returns the StatefulSet that creates the pod of a member. */
function componentOf(sid: number): Component {
  return sid > 100 ? "observers" : "members";
}
