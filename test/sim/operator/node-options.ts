/** The nodes that a seed determines. They have their own random numbers, so other troubles stay. */
import { seededRandom } from "../../../src/base/index.ts";

/** The nodes of a simulation. Chances are per tick. */
export interface NodeOptions {
  readonly seed: number;
  readonly nodeCount: number;
  readonly zoneCount: number;
  /** Whether a volume can only be used on the node that it was made for. */
  readonly areVolumesLocal: boolean;
  /** A node dies, is cut off, or loses its kubelet. `returnChance` is the chance that it ends. */
  readonly failureChance: number;
  readonly returnChance: number;
  /** A user asks to move a member. */
  readonly moveChance: number;
  /** The ticks after which the spec wants a member on a lost node replaced; null for never. */
  readonly replaceAfterTicks: number | null;
  /** The pods up to this revision cannot be fenced. */
  readonly lastUnfitRevision: number;
  /** Whether a node stays away after the troubles, until its members are replaced. */
  readonly losesNodeLast: boolean;
  /**
   * The place that no two voters may share, by a required anti-affinity; null if they only prefer
   * not to.
   */
  readonly apart: "node" | "zone" | null;
  /** A node has no room for another pod, or has it again. */
  readonly fullChance: number;
  readonly allowsMajorityInOnePlace: boolean;
  /** True if the operator has the right to change volumes. */
  readonly canKeepVolumes: boolean;
  /** A node is drained, or a policy changes. */
  readonly maintenanceChance: number;
}

export function nodeOptionsOf(seed: number): NodeOptions {
  const random = seededRandom(seed * 37 + 11);
  const upTo = (max: number): number => random.next() * max;
  const isTroubled = random.next() < 0.5;
  return {
    seed: seed * 41 + 13,
    nodeCount: 3 + Math.floor(upTo(4)),
    zoneCount: 1 + Math.floor(upTo(4)),
    areVolumesLocal: random.next() < 0.7,
    failureChance: isTroubled ? upTo(0.04) : 0,
    returnChance: 0.005 + upTo(0.03),
    moveChance: isTroubled && random.next() < 0.5 ? upTo(0.03) : 0,
    replaceAfterTicks: random.next() < 0.2 ? null : Math.floor(upTo(20)),
    lastUnfitRevision: random.next() < 0.2 ? 1 : 0,
    losesNodeLast: random.next() < 0.4,
    apart: ([null, null, "node", "zone"] as const)[Math.floor(upTo(4))] ?? null,
    fullChance: isTroubled && random.next() < 0.5 ? upTo(0.05) : 0,
    allowsMajorityInOnePlace: random.next() < 0.5,
    canKeepVolumes: random.next() < 0.85,
    maintenanceChance: random.next() < 0.3 ? upTo(0.04) : 0,
  };
}
