import { expect, test } from "vitest";
import { DataTree } from "../../src/tree/index.ts";
import { PathKey, hashSecret } from "../../src/tree/nodes/path-key.ts";
import { SnapshotBodyDecoder, WireError, encodeSnapshotBody } from "../../src/wire/index.ts";
import { scaled } from "../support/scale.ts";
import { describeTree } from "./support/leader-rig.ts";
import { fc } from "../support/seeded-fast-check.ts";

const paths = [
  "",
  "/zookeeper",
  "/zookeeper/x",
  "/a",
  "/a/b",
  "/a/b/c",
  "/a/é",
  "/a/é/d",
  "/a/e",
  "/b",
];

function snapshotOf(order: readonly string[], timeMs = 4): Buffer {
  const nodes = order.map((path, at) => ({
    path,
    data: at % 4 === 1 ? null : Buffer.alloc(at, path),
    aclIndex: at % 3 === 0 ? 5 : -1,
    stat: {
      ...{ czxid: 1n, mzxid: 2n, pzxid: 3n, ctimeMs: timeMs, mtimeMs: timeMs * 5 },
      ...{ version: 6, cversion: 7, aversion: 8, ephemeralOwner: at > 7 ? 9n : 0n },
    },
  }));
  return Buffer.concat([
    ...encodeSnapshotBody({ sessions: () => [], acls: () => [], nodes: () => nodes }),
  ]);
}

/** Returns the tree's description, or the reason why there is none. */
function load(bytes: Buffer, chunkBytes: number, isDecoded = false): unknown {
  const restoring = DataTree.restore();
  const { sink } = restoring;
  const decoder = new SnapshotBodyDecoder(
    isDecoded ? { ...sink, takeEncoded: () => undefined } : sink,
  );
  try {
    for (let at = 0; at < bytes.length; at += chunkBytes) {
      if (decoder.push(bytes.subarray(at, at + chunkBytes)) !== null)
        return describeTree(restoring.finish(1n));
    }
    return "no end";
  } catch (error) {
    if (error instanceof WireError) return error.message;
    throw error;
  }
}

test("encoded nodes give the same tree as decoded ones, or the same error", () => {
  expect(load(snapshotOf(paths), 1000)).toMatchObject({ nodeCount: 11, ephemeralCount: 2 });
  expect(load(snapshotOf(paths), 1000)).toEqual(load(snapshotOf(paths), 1000, true));
  fc.assert(
    fc.property(fc.nat(), fc.constantFrom(0, 1, 0x2f, 0xff), fc.nat(900), (at, byte, size) => {
      // Decoding rounds times above 2^53, unless all their other bytes are 0.
      const bytes = snapshotOf(paths, 0);
      bytes[at % bytes.length] = byte;
      expect(load(bytes, size + 20)).toEqual(load(bytes, size + 20, true));
    }),
    { numRuns: scaled(200) },
  );
});

test("encoded nodes must form a tree", () => {
  expect(load(snapshotOf(["", "/a", "/a"]), 1000)).toMatch('"/a" occurs twice');
  expect(load(snapshotOf(["", "/a", "/b/c"]), 1000)).toMatch('"/b/c" comes before its parent');
});

test("two paths with one hash are two nodes", () => {
  const key = new PathKey();
  const byHash = new Map<number, string>();
  let twins: string[] = [];
  for (let count = 0; twins.length === 0; count++) {
    const path = `/n${count}`;
    const hash = key.setText(path).hash(hashSecret());
    if (byHash.has(hash)) twins = [byHash.get(hash)!, path];
    byHash.set(hash, path);
  }
  const bytes = snapshotOf(["", ...twins]);
  expect(load(bytes, 1000)).toMatchObject({ nodeCount: 4 });
  expect(load(bytes, 1000)).toEqual(load(bytes, 1000, true));
});
