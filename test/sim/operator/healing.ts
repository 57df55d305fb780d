/**
 * Compares healing with waiting. Two equal ensembles get the same faults of nodes at the same ticks,
 * and only one has its lost members replaced. The faults are aimed at the steps of a replacement.
 * Whenever they pause, the healed one must serve if the other does.
 *
 * One case is excused: a member is on another node than its twin, and that node has failed too. It
 * is still away, or it failed before a new volume had the data, and the member is replaced in turn.
 */
import { randomInt, seededRandom } from "../../../src/base/index.ts";
import { planEnsemble } from "../../../src/operator/plan/index.ts";
import { Violation } from "../violation.ts";
import { ANSWER_TICKS, type Node } from "./node-model.ts";
import { nodeOptionsOf } from "./node-options.ts";
import { repairNodes } from "./node-troubles.ts";
import type { SimOptions } from "./options.ts";
import type { Action } from "./planner.ts";
import { openStage, type RunRequest, type Stage } from "./simulation.ts";

export const NO_WORSE = "healing never loses a quorum that waiting keeps";
export const NO_CROWD = "no voter is healed into a majority";

/** The faults of one tick: nodes die, are cut off, fill up, or recover from that. */
type Fault = readonly [node: number, kind: "dead" | "cut" | "full" | "well"];

const ROUNDS = 4;
const FAULT_TICKS = 70;
const PAUSE_TICKS = 110;
/** As with the defaults, Kubernetes evicts a pod before the operator replaces it. */
const REPLACE_AFTER_TICKS = 14;

const STEPS: readonly Action["kind"][] = ["fencePod", "deleteClaim", "abandonPod", "deletePod"];

/** Returns how often each action was taken, and how the comparisons ended. @throws Violation */
export function compareWithWaiting(request: RunRequest): Record<string, number> {
  const random = seededRandom(request.seed * 43 + 17);
  const healed = open(request, REPLACE_AFTER_TICKS);
  const waiting = open({ seed: request.seed }, null);
  const { nodes } = healed.kube;
  const voters = healed.ensemble.config?.voters ?? [];
  const homes = voters.map((sid) => nodes.homeOf(sid));
  const counts: Record<string, number> = {};
  const count = (what: string): number => (counts[what] = (counts[what] ?? 0) + 1);
  const roomTicks = new Map<number, number>();
  let tick = 0;
  const step = (faults: readonly Fault[]): Action | undefined => {
    if (faults.length > 0) request.print?.(`faults: ${JSON.stringify(faults)}`);
    for (const stage of [healed, waiting]) for (const fault of faults) strike(stage, fault);
    waiting.step();
    const action = healed.step();
    tick += 1;
    for (const sid of voters) if (hasSafeRoom(healed, sid, voters)) roomTicks.set(sid, tick);
    const isBeginning = action?.kind === "keepVolumes" && isUnasked(healed, action.sid);
    if (isBeginning && tick - (roomTicks.get(action.sid) ?? -Infinity) > ANSWER_TICKS + 1) {
      throw new Violation(NO_CROWD, `No node has room for ${action.sid}`);
    }
    if (action !== undefined) count(action.kind);
    return action;
  };
  const anyNode = (): number => randomInt(random, 0, nodes.all.length);
  const indexOf = (node: Node | undefined): number => Math.max(0, nodes.all.indexOf(node!));
  const anyHome = (): number => indexOf(nodes.homeOf(voters[randomInt(random, 0, voters.length)]!));
  const loss = (): Fault => [anyHome(), random.next() < 0.5 ? "dead" : "cut"];
  for (let round = 0; round < ROUNDS; round += 1) {
    let last = step([loss()]);
    for (let left = FAULT_TICKS; left > 0; left -= 1) {
      const faults: Fault[] = [];
      if (last !== undefined && STEPS.includes(last.kind) && random.next() < 0.3) {
        const down = nodes.all.filter(({ failure }) => failure !== null);
        faults.push(loss(), ...down.map((node): Fault => [indexOf(node), "well"]));
      }
      if (random.next() < 0.01) faults.push(loss());
      if (random.next() < 0.04) faults.push([anyNode(), "well"]);
      const spare = nodes.all[anyNode()];
      if (random.next() < 0.03 && !homes.includes(spare)) faults.push([indexOf(spare), "full"]);
      last = step(faults);
    }
    // A move that begins now gets no faults either.
    for (let left = PAUSE_TICKS; left > 0 || last !== undefined; left -= 1) last = step([]);
    const [serves, would] = [healed, waiting].map(({ ensemble }) => ensemble.leaderSid !== null);
    const isExcused = voters.some((sid, index) =>
      isExcusedMember({
        first: homes[index],
        home: nodes.homeOf(sid),
        twin: waiting.kube.nodes.homeOf(sid),
        hasData: healed.kube.claims.get(sid)?.disk.isWhole === true,
        kept: nodes.kept.get(sid),
      }),
    );
    if (would && !serves && !isExcused) throw new Violation(NO_WORSE, `in round ${round}`);
    count(serves === would ? "equal" : serves ? "better" : "excused");
  }
  const { apart } = nodes;
  repairNodes(healed.kube);
  nodes.apart = apart;
  healed.settle(() => voters.every((sid) => !isCrowded(healed, nodes.homeOf(sid), voters)));
  return counts;
}

type Place = Pick<Node, "name" | "failure" | "isFull">;

/** Where a member of the healed ensemble is. */
export interface Whereabouts {
  /** Its node before the first fault, its node now, and the node of its twin. */
  readonly first: Place | undefined;
  readonly home: Place | undefined;
  readonly twin: Place | undefined;
  /** Whether its present volume has the data. */
  readonly hasData: boolean;
  /** The volume that is kept while it is replaced. */
  readonly kept:
    | {
        readonly node: Place | undefined;
        readonly disk: { readonly isWhole: boolean };
        readonly isRolledBack?: boolean;
      }
    | undefined;
}

/** Whether a member has met a failure that its twin could not meet. */
export function isExcusedMember({ first, home, twin, hasData, kept }: Whereabouts): boolean {
  if (kept?.disk.isWhole === false) return true;
  if (home === first && kept?.isRolledBack === true) return false;
  // A volume that is not local also lets the twin leave its first node.
  const isApart = (node: Place | undefined): node is Place =>
    node !== undefined && node.name !== twin?.name;
  // Until a new volume has the data, it is on the kept one.
  const dataNode = hasData ? undefined : kept?.node;
  if (isApart(dataNode) && dataNode.failure !== null) return true;
  return isApart(home) && (home.failure !== null || home.isFull);
}

function open(request: RunRequest, replaceAfterTicks: number | null): Stage {
  const drawn = nodeOptionsOf(request.seed);
  const replicas = drawn.nodeCount >= 5 && request.seed % 2 === 0 ? 5 : 3;
  const zoneCount = request.seed % 3 === 0 ? 1 : replicas;
  const apart = drawn.apart === "zone" && zoneCount === 1 ? "node" : drawn.apart;
  const fixed = { zoneCount, apart, replaceAfterTicks, lastUnfitRevision: 0, canKeepVolumes: true };
  const nodes = { ...drawn, ...fixed };
  const override: Partial<SimOptions> = { replicas, observers: 0, oldServers: 0, nodes };
  const { planner = planEnsemble } = request;
  const stage = openStage({
    ...request,
    // A restart would often spread the voters before a move, which is the riskier step.
    planner: (wanted, observed) => planner(wanted, { ...observed, hasJustSpread: true }),
    override: { ...override, operatorChance: 0.8, delayChance: 0 },
  });
  stage.kube.nodes.apart = apart;
  return stage;
}

function strike({ kube: { nodes } }: Stage, [index, kind]: Fault): void {
  const node = nodes.all[index]!;
  if (kind === "full" || kind === "well") node.isFull = kind === "full";
  if (kind === "well" && node.failure !== null) nodes.repair(node);
  if ((kind === "dead" || kind === "cut") && node.failure === null) nodes.fail(node, kind);
}

function isUnasked({ kube }: Stage, sid: number): boolean {
  const claim = kube.claims.get(sid);
  return claim !== undefined && !kube.nodes.moving.has(claim);
}

function isCrowded({ kube }: Stage, node: Node | undefined, voters: readonly number[], more = 0) {
  const there = voters.filter((sid) => kube.nodes.homeOf(sid) === node);
  return (there.length + more) * 2 > voters.length;
}

function hasSafeRoom(stage: Stage, sid: number, voters: readonly number[]): boolean {
  const { nodes } = stage.kube;
  const others = nodes.roomFor(sid).filter((node) => node !== nodes.homeOf(sid));
  return others.some(
    (node) => nodes.options.allowsMajorityInOnePlace || !isCrowded(stage, node, voters, 1),
  );
}
