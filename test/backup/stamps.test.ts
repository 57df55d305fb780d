/** Manifests store stamps, so both ways of reading znodes must give those of earlier releases. */
import { crc32 } from "node:zlib";
import { expect, test } from "vitest";
import { StampReader, type EarlierSnapshot } from "../../src/backup/archive/stamps.ts";
import { SnapshotBodyDecoder, encodeSnapshotBody, makeZxid } from "../../src/wire/index.ts";
import type { SnapshotNode } from "../../src/wire/index.ts";

const FIRST_PATHS = ["", "/zookeeper", "/zookeeper/config", "/zoo", "/z"];
const zxidOf = (index: number): bigint => makeZxid(index % 5, (index * 0x9e3779b1) >>> 0);

const NODES = Array.from({ length: 2000 }, (_, index): SnapshotNode => {
  const stat = {
    ...{ czxid: zxidOf(index), mzxid: zxidOf(index % 700), pzxid: zxidOf(index * 3) },
    ...{ ctimeMs: 1.7e12 + index * 1e7, mtimeMs: (index - 100) * 1e9 },
    ...{ version: 1, cversion: 2, aversion: 3, ephemeralOwner: index % 11 === 7 ? 1n << 40n : 0n },
  };
  return { path: FIRST_PATHS[index] ?? `/n${index}`, data: null, aclIndex: -1, stat };
});

test.each(["decoded", "encoded"])("%s znodes have the stamps of 0.3.0", (form) => {
  const read = (nodes: SnapshotNode[], earlier: EarlierSnapshot | null): StampReader => {
    const reader = new StampReader(earlier);
    const decoder = new SnapshotBodyDecoder({
      session: () => undefined,
      acl: () => undefined,
      node: (node) => reader.node(node),
      takeEncoded: (encoded) => {
        while (form === "encoded" && encoded.read() && reader.tryEncoded(encoded)) encoded.skip();
      },
    });
    const source = { sessions: () => [], acls: () => [], nodes: () => nodes };
    const body = Buffer.concat([...encodeSnapshotBody(source)]);
    for (let at = 0; at < body.length; at += 1000) decoder.push(body.subarray(at, at + 1000));
    return reader;
  };
  const end = { zxid: makeZxid(3, 0), timeMs: 1.71e12 };
  const first = read(NODES.slice(0, 1000), null).stamps;
  const { stamps, counts } = read(NODES, {
    zxid: end.zxid,
    stamps: first,
    end,
    latestMs: end.timeMs,
  });
  expect(stamps.restoredAt).toBe(zxidOf(1));
  expect({ ...counts, sum: crc32([...stamps.sample, ...stamps.oldest].join()) }).toEqual({
    shared: 314,
    foreign: 331,
    misdated: 1836,
    sum: 1492659728,
  });
});
