/**
 * Draws histories in which one session deletes subtrees while others write, and compares each undo
 * with a model that notes every znode at the moment of its deletion.
 */
import { expect, test } from "vitest";
import { ArchiveHistory, ArchiveReader, WHOLE } from "../../src/backup/index.ts";
import { exportDeletion, findDeletions, type Deletion } from "../../src/backup/index.ts";
import { DeletionFinder } from "../../src/backup/search/deletion-finder.ts";
import { pathAt, type SubtreeNode } from "../../src/subtree/index.ts";
import { OpCode, isInSubtree, joinPath, openAcl, parentPath } from "../../src/wire/index.ts";
import type { SingleTxn } from "../../src/wire/index.ts";
import { scaled } from "../support/scale.ts";
import { fc } from "../support/seeded-fast-check.ts";
import { ArchivedHistory, START_MS } from "./support/archived-history.ts";

const [ADMIN, APPLICATION, IMPORTER] = [1n, 2n, 3n];
const TOPS = ["/old", "/pay", "/svc/a", "/svc/b"];
const NAMES = ["a", "b", "c", "d", "e", "f", "g", ".n"];

type State = Omit<SubtreeNode, "subpath" | "kind"> & {
  readonly kind: SubtreeNode["kind"] | "ephemeral";
};

const write = fc.record({
  act: fc.oneof(
    { weight: 4, arbitrary: fc.constant("create") },
    { weight: 6, arbitrary: fc.constantFrom("set", "ownSet", "setAcl", "delete", "raise", "fail") },
    { weight: 1, arbitrary: fc.constantFrom("segment", "base", "failover") },
  ),
  /** Chooses among the znodes that exist then. */
  pick: fc.nat(1000),
  name: fc.constantFrom(...NAMES),
  kind: fc.constantFrom("persistent", "persistent", "container", "ttl", "ephemeral"),
});
type Write = typeof write extends fc.Arbitrary<infer Value> ? Value : never;
const writes = (maxLength: number) => fc.array(write, { maxLength, size: "max" });

const job = fc.record({
  root: fc.constantFrom(...TOPS),
  isByLevel: fc.boolean(),
  batch: fc.constantFrom(1, 1, 3, 1000),
  before: writes(6),
  /** What happens after each of the first transactions. */
  during: fc.array(writes(4), { maxLength: 12, size: "max" }),
});
type Job = typeof job extends fc.Arbitrary<infer Value> ? Value : never;

const histories = fc.record({
  first: writes(120),
  jobs: fc.uniqueArray(job, { selector: ({ root }) => root, minLength: 1, maxLength: 3 }),
  last: writes(10),
});
type Drawn = typeof histories extends fc.Arbitrary<infer Value> ? Value : never;

class World {
  readonly archive = new ArchivedHistory();
  readonly nodes = new Map<string, State>();
  /** By session and path: the last version that it has deleted. */
  readonly deleted = new Map([ADMIN, APPLICATION].map((id) => [id, new Map<string, State>()]));
  #archived = 0;
  #isNewEpoch = false;

  static async of({ first, jobs, last }: Drawn): Promise<World> {
    const world = new World();
    await world.archive.addBase();
    for (const id of [ADMIN, APPLICATION])
      world.#commit(id, { type: OpCode.createSession, timeoutMs: 30_000 });
    for (const path of ["/svc", ...TOPS]) world.#create(path, "persistent");
    for (const each of first) await world.#write(each);
    for (const each of jobs) await world.#deleteAll(each);
    for (const each of last) await world.#write(each);
    await world.#flush();
    return world;
  }

  async #deleteAll({ root, isByLevel, batch, before, during }: Job): Promise<void> {
    for (const each of before) await this.#write(each);
    const depthOf = (path: string): number => (isByLevel ? path.split("/").length : 0);
    for (let step = 0; this.nodes.has(root); step++) {
      const paths = [...this.nodes.keys()].filter((path) => isInSubtree(path, root)).sort();
      paths.sort((left, right) => depthOf(left) - depthOf(right)).reverse();
      this.#delete(ADMIN, paths.slice(0, batch));
      for (const each of during[step] ?? []) await this.#write(each);
    }
  }

  async #write({ act, pick, name, kind }: Write): Promise<void> {
    const path = [...this.nodes.keys()][pick % this.nodes.size]!;
    const node = this.nodes.get(path)!;
    const child = joinPath(path, name);
    const isFree = node.kind !== "ephemeral" && !this.nodes.has(child);
    const data = Buffer.from(`v${this.archive.zxid}`);
    const isLeaf = this.archive.tree.getNode(path)!.childCount === 0;
    const { version, aversion } = this.archive.tree.getNode(path)!;
    if (act === "create" && isFree && !TOPS.includes(child)) {
      // An ephemeral znode with this name would be the tools' own.
      this.#create(child, name === ".n" ? "persistent" : kind);
    } else if (act === "set" || act === "ownSet") {
      const txn = { type: OpCode.setData, path, data, version: version + 1 };
      this.#commit(act === "set" ? APPLICATION : ADMIN, txn);
      this.nodes.set(path, { ...node, data });
    } else if (act === "setAcl") {
      const acl = [{ perms: 31, id: { scheme: "digest", id: `user${pick}:hash` } }];
      this.#commit(APPLICATION, { type: OpCode.setACL, path, acl, version: aversion + 1 });
      this.nodes.set(path, { ...node, acl });
    } else if (act === "delete" && isLeaf && !["/svc", ...TOPS].includes(path)) {
      this.#delete(APPLICATION, [path]);
    } else if (act === "raise" && node.kind !== "ephemeral" && !this.nodes.has(`${path}/.n`)) {
      const creation = this.#creationOf(`${path}/.n`, "persistent", null);
      this.#commit(IMPORTER, creation, { type: OpCode.delete, path: `${path}/.n` });
    } else if (act === "fail") {
      this.#commit(ADMIN, { type: OpCode.delete, path }, { type: OpCode.error, err: -101 });
    } else if (act === "segment" || act === "base" || act === "failover") {
      const hasWritten = await this.#flush();
      if (act === "base" && hasWritten) await this.archive.addBase();
      if (act === "failover") this.#isNewEpoch = true;
    }
  }

  #create(path: string, kind: State["kind"]): void {
    const data = Buffer.from(`v${this.archive.zxid}`);
    this.#commit(APPLICATION, this.#creationOf(path, kind, data));
    const ttlMs = kind === "ttl" ? 5000 : null;
    this.nodes.set(path, { data, acl: openAcl, kind, ttlMs, counter: 0 });
  }

  /** Also advances the parent's counter. */
  #creationOf(path: string, kind: State["kind"], data: Buffer | null): SingleTxn {
    const parent = this.nodes.get(parentPath(path));
    const parentCVersion = this.archive.tree.getNode(parentPath(path))!.cversion + 1;
    if (parent) this.nodes.set(parentPath(path), { ...parent, counter: parent.counter + 1 });
    const node = { path, data, acl: openAcl, parentCVersion };
    if (kind === "container") return { type: OpCode.createContainer, ...node };
    if (kind === "ttl") return { type: OpCode.createTTL, ...node, ttlMs: 5000 };
    return { type: OpCode.create, ...node, ephemeral: kind === "ephemeral" };
  }

  #delete(session: bigint, paths: readonly string[]): void {
    this.#commit(session, ...paths.map((path) => ({ type: OpCode.delete, path })));
    for (const path of paths) {
      const node = this.nodes.get(path)!;
      if (node.kind !== "ephemeral") this.deleted.get(session)!.set(path, node);
      this.nodes.delete(path);
    }
  }

  /** One transaction a second. */
  #commit(session: bigint, ...txns: SingleTxn[]): void {
    if (this.#isNewEpoch) this.archive.zxid = ((this.archive.zxid >> 32n) + 1n) << 32n;
    this.#isNewEpoch = false;
    this.archive.skewMs -= 59_000;
    this.archive.commit(txns.length === 1 ? txns[0]! : { type: OpCode.multi, txns }, session);
  }

  /** Returns whether there was anything to archive. */
  async #flush(): Promise<boolean> {
    const [from, to] = [this.#archived + 1, this.archive.payloads.length - 1];
    if (from > to) return false;
    await this.archive.addSegment(from, to);
    this.#archived = to;
    return true;
  }

  async open(): Promise<ArchiveHistory> {
    return new ArchiveHistory(await ArchiveReader.open(this.archive.store, "demo"));
  }
}

async function undoOf(history: ArchiveHistory, deletion: Deletion): Promise<Map<string, State>> {
  const { root, first, last } = deletion.whole ?? deletion.tally;
  const { nodes } = await exportDeletion(history, root, { first: first.zxid, last: last.zxid });
  return new Map(Array.from(nodes, ({ subpath, ...state }) => [pathAt(root, subpath), state]));
}

test("an undo returns the znodes of its deletion, each as it was when it was deleted", async () => {
  const property = fc.asyncProperty(histories, fc.nat(), async (drawn, pick) => {
    const world = await World.of(drawn);
    const history = await world.open();
    const all = await findDeletions(history, "/", { limit: 1000 });
    expect(all.deletions.filter(({ session }) => session.id === IMPORTER)).toEqual([]);
    const own = all.deletions.filter(({ session }) => session.id === ADMIN);
    const roots = drawn.jobs.map(({ root }) => root);
    expect(own.map(({ tally }) => tally.root).sort()).toEqual(roots.toSorted());
    for (const deletion of own) {
      const { root } = deletion.tally;
      const lost = [...world.deleted.get(ADMIN)!].filter(([path]) => isInSubtree(path, root));
      const undo = await undoOf(history, deletion);
      expect(lost.map(([path]) => [path, undo.get(path)])).toEqual(lost);
      // Besides them it has only the parents that they need, which the application has deleted.
      for (const path of undo.keys()) {
        expect(lost.some(([each]) => isInSubtree(each, path))).toBe(true);
      }
      const [asked] = lost[pick % lost.length]!;
      const found = await findDeletions(history, asked, { limit: 1, session: ADMIN });
      expect(await undoOf(history, found.deletions[0]!)).toEqual(undo);
    }
  });
  await fc.assert(property, { numRuns: scaled(40) });
});

test("a search of a time range finds what a read of the whole history finds", async () => {
  const seconds = fc.tuple(fc.nat(150), fc.nat(150));
  const property = fc.asyncProperty(histories, seconds, async (drawn, [start, length]) => {
    const history = await (await World.of(drawn)).open();
    const since = START_MS + start * 1000;
    const query = { since, until: since + length * 1000, limit: 1000 };
    const finder = new DeletionFinder("/", query);
    await history.read(WHOLE, (decoded) => {
      finder.add(decoded);
      return true;
    });
    const { deletions, count } = await findDeletions(history, "/", query);
    expect({ deletions, count }).toEqual(finder.end());
  });
  await fc.assert(property, { numRuns: scaled(20) });
});
