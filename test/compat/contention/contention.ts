/**
 * Two processes of this library contend with Curator and kazoo on three servers: for locks, read
 * and write locks, permits, terms, the values of counters and the items of queues. Faults strike
 * one after the other. Afterwards our processes must get all that they wait for, and leave no node.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom, type Random } from "../../../src/base/index.ts";
import { connect, type EnsembleClient } from "../../../src/index.ts";
import { catchUp, childrenOf } from "../../../src/recipes/nodes.ts";
import { queueLayouts } from "../../../src/recipes/queues/queue-layouts.ts";
import { inAnySession } from "../../../src/recipes/retry.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { eventually } from "../../support/eventually.ts";
import type { RecipePeer } from "../support/recipe-peer.ts";
import { Contender } from "./contender.ts";
import { drawFault, type Arena } from "./faults.ts";
import { Links } from "./links.ts";
import { Referee, type Claim } from "./referee.ts";

export interface ContentionOptions {
  readonly seed: number;
  /** The run ends after so many faults, or at its first violation. */
  readonly faults: number;
  /** For our processes. */
  readonly env?: Record<string, string>;
}

export interface Verdict {
  readonly violations: readonly string[];
  readonly faults: readonly string[];
  /** The number of holds of each contender. */
  readonly holds: Readonly<Record<string, number>>;
  readonly leaseEnds: number;
  readonly counts: number;
  readonly items: number;
}

const LAYOUTS = ["curator", "kazoo"] as const;

export async function runContention(options: ContentionOptions): Promise<Verdict> {
  const ensemble = await TestEnsemble.start(3, { syncLimit: 10 });
  const contenders: Contender[] = [];
  try {
    await ensemble.whenLed();
    const patient = { sessionTimeoutMs: 10_000, firstConnectTimeoutMs: DEADLINE_MS };
    await using client = await connect(ensemble.connectString(), patient);
    for (const name of ["one", "two", ...LAYOUTS] as const) {
      const links = await Links.open(ensemble.ids.map((id) => ensemble.clientPort(id)));
      const isOurs = name === "one" || name === "two";
      const env = isOurs ? (options.env ?? {}) : {};
      contenders.push(new Contender(name, isOurs ? "ours" : name, links, env));
    }
    const arena = { ensemble, contenders, referee: new Referee(client) };
    return await new Contention(arena, client, options).run();
  } finally {
    await Promise.all(contenders.map((contender) => contender.kill()));
    for (const { links } of contenders) links.close();
    await ensemble.dispose();
  }
}

class Contention {
  readonly #arena: Arena;
  readonly #client: EnsembleClient;
  readonly #options: ContentionOptions;
  readonly #violations: string[];
  /** Apart from that of the faults, which must not depend on the order of events. */
  readonly #pauses: Random;
  readonly #holds: Record<string, number> = {};
  /** Who got each value of each counter. */
  readonly #values = new Map<string, Contender>();
  readonly #itemsPut: string[] = [];
  #loops = 0;
  #isOver = false;

  constructor(arena: Arena, client: EnsembleClient, options: ContentionOptions) {
    this.#arena = arena;
    this.#client = client;
    this.#options = options;
    this.#violations = arena.referee.violations;
    this.#pauses = seededRandom(~options.seed);
  }

  async run(): Promise<Verdict> {
    const { contenders, referee } = this.#arena;
    const faults: string[] = [];
    try {
      await this.#ask(() => this.#client.ensurePath("/done"));
      // Any answer, also that to an unknown command, shows that a process has started.
      const started = contenders.map(async (one) => (await one.peer()).ask("/", "hello"));
      await Promise.allSettled(started);
      for (const contender of contenders) this.#start(contender);
      const allHeld = () => contenders.every(({ name }) => name in this.#holds);
      await this.#until("each contender has had a hold", allHeld);
      const random = seededRandom(this.#options.seed);
      while (faults.length < this.#options.faults && this.#violations.length === 0) {
        const { name, victim, strike } = drawFault(random, this.#arena, faults.length === 0);
        const end = Promise.withResolvers<null>();
        victim.fault = end.promise;
        // Later on, the holds of a process that was killed may be in the way for a while.
        if (faults.length === 0) await this.#until("it holds", () => referee.holds(victim.name));
        faults.push(name);
        console.log(
          `Fault ${faults.length}: ${name}; holds so far: ${JSON.stringify(this.#holds)}`,
        );
        await strike().finally(() => end.resolve(null));
        await sleep(random.next() * 1000);
      }
    } finally {
      this.#isOver = true;
    }
    if (this.#violations.length === 0) await this.#finish();
    return {
      violations: [...this.#violations],
      faults,
      holds: this.#holds,
      leaseEnds: referee.leaseEnds,
      counts: this.#values.size,
      items: this.#itemsPut.length,
    };
  }

  #start(contender: Contender): void {
    const { name, library } = contender;
    for (const layout of library === "ours" ? LAYOUTS : [library]) {
      for (const kind of ["lock", "election", "semaphore"]) {
        this.#repeat(contender, (peer) => this.#hold(contender, peer, `/${layout}/${kind}`, kind));
      }
      let turn = name === "one" ? 0 : 1;
      this.#repeat(contender, (peer) =>
        this.#hold(contender, peer, `/${layout}/rw`, turn++ % 2 === 0 ? "read" : "write"),
      );
      this.#repeat(contender, (peer) => this.#count(contender, peer, layout));
      this.#repeat(contender, (peer) => this.#useQueue(contender, peer, layout));
    }
  }

  /** Repeats a step until the end. Another library that fails gets a new process. */
  #repeat(contender: Contender, step: (peer: RecipePeer) => Promise<void>): void {
    const loop = async (): Promise<void> => {
      while (!this.#isOver) {
        const peer = await contender.peer();
        await step(peer).catch(async (error: unknown) => {
          if (contender.wasKilled(peer)) return;
          if (contender.library === "ours") this.#violations.push(String(error));
          else console.log(`Replaced after ${String(error).split("\n")[0]}`);
          await contender.kill();
        });
        await sleep(50 + this.#pauses.next() * 300);
      }
    };
    this.#loops += 1;
    void loop().finally(() => (this.#loops -= 1));
  }

  async #hold(contender: Contender, peer: RecipePeer, path: string, kind: string): Promise<void> {
    const { referee } = this.#arena;
    const { name: holder, library } = contender;
    const node = await peer.ask(path, "acquire", kind);
    // A process that was killed claims nothing. Another failure also fails the release.
    const isHeld = async () => (await peer.ask(node, "has-node").catch(() => "")) === "true";
    const claim: Claim = { holder, path, kind, node, isHeld: library === "ours" ? isHeld : null };
    this.#holds[holder] = (this.#holds[holder] ?? 0) + 1;
    try {
      await referee.acquired(claim);
      await sleep(this.#pauses.next() * 300);
      await contender.fault;
      await referee.releasing(claim);
      await peer.ask(path, "release");
    } finally {
      await referee.releasing(claim);
      referee.released(claim);
    }
  }

  async #count(contender: Contender, peer: RecipePeer, layout: string): Promise<void> {
    const value = await peer.ask(`/${layout}/count`, "add", layout === "kazoo" ? "text" : "int64");
    if (value === "unknown") return;
    const key = `the value ${value} of /${layout}/count`;
    const former = this.#values.get(key);
    this.#values.set(key, contender);
    if (former === undefined || (former.library !== "ours" && contender.library !== "ours")) return;
    this.#violations.push(`${former.name} and ${contender.name} both got ${key}`);
  }

  /** All put items; ours also take them. To finish an item twice fails. */
  async #useQueue(contender: Contender, peer: RecipePeer, layout: string): Promise<void> {
    const [path, text] = [`/${layout}/queue`, crypto.randomUUID()];
    if ((await peer.ask(path, "put", "fifo", text, 0)) !== "unknown") this.#itemsPut.push(text);
    if (contender.library === "ours") await peer.ask(path, "work");
  }

  async #finish(): Promise<void> {
    const client = this.#client;
    for (const rival of this.#arena.contenders) if (rival.library !== "ours") await rival.kill();
    await this.#until("our processes have got all that they wait for", () => this.#loops === 0);
    await this.#until("no ephemeral node is left", async () => {
      await catchUp(client, undefined);
      const has = (layout: string) => this.#ask(() => hasEphemerals(client, `/${layout}`));
      return !(await Promise.all(LAYOUTS.map(has))).includes(true);
    });
    const texts = await this.#ask(async () => {
      const { children } = await client.getChildren("/done");
      const reading = children.map(async (name) => (await client.getText(`/done/${name}`)).text);
      return new Set(await Promise.all(reading));
    });
    for (const layout of LAYOUTS) {
      const [items] = queueLayouts[layout].folders(`/${layout}/queue`);
      await this.#ask(async () => {
        for (const name of await childrenOf(client, items, {})) {
          const { data } = await client.getData(`${items}/${name}`);
          for (const text of queueLayouts[layout].decode(data!) ?? []) texts.add(String(text));
        }
      });
    }
    const lost = this.#itemsPut.filter((text) => !texts.has(text));
    if (lost.length > 0) this.#violations.push(`items are neither done nor queued: ${lost.join()}`);
  }

  #until(what: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
    return eventually(what, async () => this.#violations.length > 0 || isTrue());
  }

  #ask<T>(requests: () => Promise<T>): Promise<T> {
    return inAnySession(this.#client, undefined, requests);
  }
}

async function hasEphemerals(client: EnsembleClient, path: string): Promise<boolean> {
  const stat = await client.exists(path);
  if (stat === null || stat.numChildren === 0) return (stat?.ephemeralOwner ?? 0n) !== 0n;
  const names = await childrenOf(client, path, {});
  const below = names.map((name) => hasEphemerals(client, `${path}/${name}`));
  return (await Promise.all(below)).includes(true);
}
