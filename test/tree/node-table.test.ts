import { describe, expect, test } from "vitest";
import { randomInt, seededRandom } from "../../src/base/index.ts";
import { NodeTable } from "../../src/tree/nodes/node-table.ts";
import { JuteReader, JuteWriter, baseName, encodeData, parentPath } from "../../src/wire/index.ts";
import { SLOW } from "../support/scale.ts";

/** A table and a map that get the same random changes. */
class Twins {
  readonly table = new NodeTable();
  readonly model = new Map<string, { data: Buffer | null }>();
  readonly pick: (count: number) => number;

  constructor(seed: number) {
    const random = seededRandom(seed);
    this.pick = (count) => randomInt(random, 0, count);
    this.table.add("/", null, null);
  }

  childrenOf(parent: string): string[] {
    return [...this.model.keys()].filter((path) => parentPath(path) === parent);
  }

  /** Creates a node if its parent exists, or removes it with everything below it. */
  toggle(path: string): void {
    const parent = this.table.get(parentPath(path));
    if (parent === undefined) return;
    if (this.model.delete(path)) {
      for (const child of this.table.get(path)!.children.map((it) => it.path)) this.toggle(child);
      this.table.remove(parent, this.table.get(path)!);
    } else {
      const data = this.someData();
      this.table.add(path, parent, data);
      this.model.set(path, { data });
    }
  }

  someData(): Buffer | null {
    const length = this.pick([3, 40, 40, 600, 20_000][this.pick(5)]!) - 1;
    return length < 0 ? null : Buffer.alloc(length, String(this.pick(1e9)));
  }

  somePath(width: number): string {
    return `/é${this.pick(width)}${["", "", "/a", "/bb", "/a/日"][this.pick(5)]}`;
  }
}

function namesIn(bytes: Buffer): string[] {
  const reader = new JuteReader(bytes);
  const names: string[] = [];
  while (reader.remaining > 0) names.push(reader.readRequiredString("name"));
  return names;
}

describe.each([1, 2, 3])("NodeTable, seed %i,", (seed) => {
  test("behaves like a map", SLOW, () => {
    const twins = new Twins(seed);
    const { table, model } = twins;
    const [actual, expected] = [new JuteWriter(), new JuteWriter()];
    for (let step = 0; step < 3000; step++) {
      const path = twins.somePath(70);
      const [node, entry] = [table.get(path), model.get(path)];
      expect(node?.path).toBe(entry && path);
      expect(node?.data?.toString()).toBe(entry?.data?.toString());
      if (node === undefined || entry === undefined || twins.pick(2) === 0) twins.toggle(path);
      else {
        entry.data = twins.someData();
        table.setData(node.row, encodeData(entry.data));
        node.writeData(actual);
        expected.writeBuffer(entry.data);
      }
      const parent = table.get(parentPath(path));
      if (parent !== undefined) table.listings.write(parent.row, actual);
      for (const child of twins.childrenOf(parentPath(path))) expected.writeString(baseName(child));
      expect(actual.takeCopy().equals(expected.takeCopy())).toBe(true);
    }
    expect(table.size).toBe(model.size + 1);
  });

  test("walks through the children that a node had at its visit, and that are still there", () => {
    const twins = new Twins(seed);
    function* walkModel(path: string): Generator<string> {
      const children = twins
        .childrenOf(path || "/")
        .map((child) => [child, twins.model.get(child)] as const);
      yield path;
      for (const [child, entry] of children)
        if (twins.model.get(child) === entry) yield* walkModel(child);
    }
    for (let round = 0; round < 200; round++) {
      const walk = twins.table.walk("/");
      for (const path of walkModel("")) {
        expect(walk.next().value?.path).toBe(path);
        for (let left = twins.pick(12); left > 0; left--) twins.toggle(twins.somePath(12));
      }
      expect(walk.next().done).toBe(true);
    }
  });

  test("lists the children of one moment in pieces, whatever happens between them", SLOW, () => {
    const twins = new Twins(seed);
    const change = (count: number): void => {
      for (let left = count; left > 0; left--)
        twins.toggle(`/d/${twins.pick(60)}-`.padEnd(12_000, "x"));
    };
    const open = () => {
      change(40);
      const rest = twins.table.listings.open(twins.table.get("/d")!.row, Buffer.from("end"));
      return {
        rest,
        names: twins.table.get("/d")!.children.map((it) => baseName(it.path)),
        pieces: [] as Buffer[],
      };
    };
    twins.toggle("/d");
    for (let round = 0; round < 8; round++) {
      const listings = [open(), open(), open()];
      open().rest.cancel();
      for (let turn = 0; turn < 12; turn++) {
        for (const { rest, pieces } of listings) pieces.push(rest.next() ?? Buffer.alloc(0));
        change(twins.pick(8));
        if (round % 4 === 3 && turn === 1) for (const path of ["/d", "/d"]) twins.toggle(path);
      }
      for (const { rest, names, pieces } of listings) {
        const bytes = Buffer.concat(pieces);
        expect([bytes.length, bytes.subarray(-3).toString()]).toEqual([rest.bytes, "end"]);
        expect(namesIn(bytes.subarray(0, -3)).sort()).toEqual(names.sort());
      }
    }
  });
});
