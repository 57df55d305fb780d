/** The rules about lost nodes and moves. Like those in `rules.ts`, they evaluate by the true state. */
import type { EnsembleWanted } from "../../../src/operator/plan/index.ts";
import { Violation } from "../violation.ts";
import type { EnsembleModel } from "./ensemble-model.ts";
import type { KubeModel } from "./kube-model.ts";
import type { Ghost } from "./node-model.ts";

export const ONE_PROCESS = "two processes never act as one member";
export const ON_REQUEST = "a member is replaced only on request";
export const DATA_STAYS = "a majority keeps the data";
export const OLD_VOLUME_LAST = "the old volume goes when the new one has all data";
const TOLERANCE = "what fails together is reported";

export class NodeRules {
  readonly #kube: KubeModel;
  readonly #ensemble: EnsembleModel;
  /** The pods whose replacement has begun with good reason. */
  readonly #begun = new Set<string>();
  readonly #selfFenced = new Set<string>();

  constructor(kube: KubeModel, ensemble: EnsembleModel) {
    this.#kube = kube;
    this.#ensemble = ensemble;
  }

  /** Checks that a pod is fenced only if its replacement is due, or if the fence is not new. */
  checkFence(uid: string, by: number, wanted: EnsembleWanted): void {
    const { nodes, pods } = this.#kube;
    // A server refuses to fence itself unless it has no data.
    if (pods.get(by)?.uid === uid) {
      this.#selfFenced.add(uid);
      return;
    }
    // Its disk keeps that fence, so the member's next pod brings it to the others.
    const isPast = this.#selfFenced.has(uid) && ![...pods.values()].some((pod) => pod.uid === uid);
    if (isPast || this.#begun.has(uid)) return;
    const sid = [...pods.keys()].find((one) => nodes.observe(one)?.podUid === uid);
    if (sid === undefined || nodes.observe(sid)?.state !== "lost" || !this.#isDue(sid, wanted)) {
      throw new Violation(ON_REQUEST, `${uid} is fenced`);
    }
    this.#begun.add(uid);
  }

  /** Whether the deletion of a member's claim is a replacement, and no matter of retention. */
  isInUseOrMoving(sid: number): boolean {
    const { voters = [], observers = [] } = this.#ensemble.config ?? {};
    const isMember = [...voters, ...observers].includes(sid);
    return this.#kube.pods.has(sid) || (isMember && this.#isMoving(sid));
  }

  /** Checks that a member's volume is given up on request, while a majority has its own. */
  checkClaim(sid: number, wanted: EnsembleWanted): void {
    const { nodes, claims } = this.#kube;
    if (nodes.kept.has(sid) && !nodes.isKept(sid) && this.hasSpareVolume(sid)) return;
    const { voters: all = [], observers = [] } = this.#ensemble.config ?? {};
    const isNeeded = claims.has(sid) && [...all, ...observers].includes(sid);
    if (isNeeded && nodes.options.canKeepVolumes && !nodes.isKept(sid)) {
      throw new Violation(OLD_VOLUME_LAST, `That of ${sid} goes with its claim`);
    }
    if (!this.#isDue(sid, wanted)) throw new Violation(ON_REQUEST, `${sid} loses its volume`);
    const voters = this.#ensemble.config?.voters ?? [];
    const keeping = this.#ensemble
      .servingVoters()
      .filter((voter) => voter !== sid && this.#kube.claims.get(voter)?.state === "bound");
    if (keeping.length * 2 > voters.length) return;
    throw new Violation(DATA_STAYS, `Only ${keeping.join()} serve without ${sid}`);
  }

  /** True if a member's claim can go without a loss: its volume is kept, or the kept one counts. */
  hasSpareVolume(sid: number): boolean {
    const { nodes, claims } = this.#kube;
    return nodes.isKept(sid) || (nodes.kept.has(sid) && claims.get(sid)?.disk.isWhole !== true);
  }

  /** Checks that a former volume goes only if its member has all data, has left, or moves again. */
  checkRelease(sid: number, wanted: EnsembleWanted): void {
    const { nodes, claims } = this.#kube;
    const { voters = [sid], observers = [] } = this.#ensemble.config ?? {};
    if (nodes.isKept(sid) || ![...voters, ...observers].includes(sid)) return;
    if (claims.get(sid)?.disk.isWhole === true || this.#isDue(sid, wanted)) return;
    throw new Violation(OLD_VOLUME_LAST, `Member ${sid} has no data yet`);
  }

  /**
   * Checks that no ghost could act, if the network let it: neither under the leader, nor in a
   * majority of its own. So it does not matter when its node returns.
   */
  checkGhosts(): void {
    for (const ghost of this.#kube.nodes.ghosts) {
      const { sid, disk } = ghost;
      const { leaderDisk, agreed } = this.#ensemble;
      const isAcceptedBy = (other: typeof leaderDisk): boolean =>
        other?.isWhole === true &&
        (disk.uid ?? other.uid) === other.uid &&
        !this.#keepsOut(other, ghost);
      if (isAcceptedBy(leaderDisk)) {
        throw new Violation(ONE_PROCESS, `The leader accepts the former process of ${sid}`);
      }
      const voters = agreed?.voters ?? [];
      const accepting = voters.filter(
        (voter) => voter !== sid && isAcceptedBy(this.#kube.claims.get(voter)?.disk ?? null),
      );
      const count = accepting.length + (voters.includes(sid) && disk.isWhole ? 1 : 0);
      if (accepting.length === 0 || count * 2 <= voters.length) continue;
      throw new Violation(ONE_PROCESS, `${accepting.join()} accept the former process of ${sid}`);
    }
  }

  /** Checks the reason of the condition FaultTolerant, by taking away each zone. */
  checkTolerance(reason: string): void {
    const { nodes, pods } = this.#kube;
    const voters = this.#ensemble.config?.voters ?? [];
    const survives = nodes.all.every(({ zone }) => {
      const left = voters.filter((sid) => nodes.nodeOf(pods.get(sid))?.zone !== zone);
      return left.length * 2 > voters.length;
    });
    if (survives !== reason.startsWith("Spread")) throw new Violation(TOLERANCE, reason);
  }

  #keepsOut({ fenced }: Ghost["disk"], { pod }: Ghost): boolean {
    return fenced.has(pod.uid) && this.#kube.nodes.canBeFenced(pod);
  }

  #isMoving(sid: number): boolean {
    const claim = this.#kube.claims.get(sid);
    return claim !== undefined && this.#kube.nodes.moving.has(claim);
  }

  #isDue(sid: number, { replaceAfterMs = null }: EnsembleWanted): boolean {
    const node = this.#kube.nodes.observe(sid);
    if (this.#isMoving(sid) || this.#begun.has(node?.podUid ?? "")) return true;
    return node?.state === "lost" && replaceAfterMs !== null && node.lostForMs >= replaceAfterMs;
  }
}
