/**
 * Runs the real reconciler on the fake API server. Invalid specs, rejected writes and restarts of
 * the operator arrive at any time while nodes are drained and lost. The ensemble must heal, and its
 * status must be true, as with the last valid spec.
 */
import { randomInt, seededRandom } from "../../../src/base/index.ts";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { INVALID_SPECS, rejectInvalid } from "../../operator/reconcile/support/invalid-specs.ts";
import { World } from "../../operator/reconcile/support/world.ts";
import { Violation } from "../violation.ts";

const RULE = "healing and status are as good as with the last valid spec";
const NODES = ["node-0", "node-1", "node-2"];
const VALID = { config: {}, podTemplate: {}, resources: {}, replicas: 3 };
/** Updates that no repair needs. */
const UPDATES = [/\/pods\//u, /\/statefulsets\//u, /\/services\//u, /\/configmaps\//u];
const DENIED = { code: 403, reason: "Forbidden", message: "denied by a policy" };
const ROUNDS = 3;
const STEPS_MAX = 3000;

/** Returns how often each trouble happened. @throws Violation */
export async function runRejections(seed: number): Promise<Record<string, number>> {
  const world = await World.open();
  try {
    return await new Story(world, seed).run();
  } finally {
    await world.close();
  }
}

class Story {
  readonly #world: World;
  readonly #random;
  readonly #counts: Record<string, number> = {};
  #nodes = NODES;
  #denied: RegExp | null = null;

  constructor(world: World, seed: number) {
    this.#world = world;
    this.#random = seededRandom(seed);
    for (const name of NODES) this.#putNode(name, "True");
    const loadOf = (node: string) => this.#podsOn(node).length;
    world.cluster.nodeOf = () => this.#nodes.toSorted((a, b) => loadOf(a) - loadOf(b))[0];
    world.cluster.volumeTopologyKey = null;
    world.server.refuses = (request) =>
      rejectInvalid(request) ??
      (request.verb === "PATCH" && this.#denied?.test(request.path) ? DENIED : null);
    world.server.onDelete = (plural, name) => {
      if (plural === "persistentvolumeclaims") world.members().forgetVolume(sidOf(name));
    };
  }

  async run(): Promise<Record<string, number>> {
    const world = this.#world;
    world.apply({ ...VALID, placement: { replaceAfterSeconds: 10 } });
    world.startOperator();
    await world.until(() => world.condition("Ready") === "True/AsWanted");
    const applied = () => JSON.stringify(world.server.all("statefulsets").map(({ spec }) => spec));
    const before = applied();
    for (let round = 0; round < ROUNDS; round += 1) {
      const node = this.#pick(this.#nodes);
      this.#nodes = this.#nodes.filter((one) => one !== node);
      await (this.#random.next() < 0.5 ? this.#drain(node) : this.#lose(node));
      await this.#expect("FaultTolerant", "True/SpreadOverNodes");
      await this.#expect("ScaleAllowed", "True/QuorumHealthy");
    }
    if (applied() !== before) throw new Violation(RULE, "A rejected spec was applied");
    return this.#counts;
  }

  async #drain(node: string): Promise<void> {
    const { cluster, server } = this.#world;
    this.#count("drain");
    cluster.hasRoom = false;
    for (const pod of this.#podsOn(node)) server.remove("pods", pod);
    await this.#expect("FaultTolerant", "False/MajorityOnNode");
    this.#nodes = [...this.#nodes, node];
    cluster.hasRoom = true;
  }

  async #lose(node: string): Promise<void> {
    this.#count("loss");
    this.#putNode(`${node}x`, "True");
    this.#nodes = [...this.#nodes, `${node}x`];
    this.#putNode(node, "Unknown");
    for (const pod of this.#podsOn(node)) this.#world.members().stop(sidOf(pod));
    await this.#expect("Degraded", "True/NodeLost");
  }

  async #expect(type: string, state: string): Promise<void> {
    const world = this.#world;
    for (let step = 0; world.condition(type) !== state; step += 1) {
      if (step === STEPS_MAX) throw new Violation(RULE, `${type} stays ${world.condition(type)}`);
      if (this.#random.next() < 0.03) {
        this.#count("invalidSpec");
        world.apply({ ...VALID, replicas: 5, ...this.#pick(INVALID_SPECS).spec });
      }
      if (this.#random.next() < 0.02) this.#denied = this.#pick(UPDATES);
      if (this.#random.next() < 0.005) {
        this.#count("restart");
        await world.stopOperators();
        world.startOperator();
      }
      await world.step();
    }
  }

  #putNode(name: string, status: string): void {
    const conditions = [{ type: "Ready", status, lastTransitionTime: this.#world.now() }];
    this.#world.server.put("nodes", name, { status: { conditions } }, "");
  }

  #podsOn(node: string): string[] {
    return this.#world.server
      .all("pods")
      .filter(({ spec }) => (spec as Json | undefined)?.["nodeName"] === node)
      .map(({ metadata }) => metadata.name);
  }

  #pick<T>(items: readonly T[]): T {
    return items[randomInt(this.#random, 0, items.length)]!;
  }

  #count(what: string): void {
    this.#counts[what] = (this.#counts[what] ?? 0) + 1;
  }
}

function sidOf(name: string): number {
  return Number(name.at(-1)) + 1;
}
