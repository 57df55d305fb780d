/**
 * Requests, streams and files at two sizes: ten times the input may not take much more than ten
 * times the processor time. `fuzz/slow-inputs.test.ts` does the same for random shapes of text.
 */
import { describe, expect, test } from "vitest";
import { assert } from "../src/base/index.ts";
import { readTextLines } from "../src/cli/shared/read-text-lines.ts";
import { findRevocations, parseServerConfig, parseTenancy } from "../src/config/index.ts";
import { jsonLines } from "../src/kube/json-lines.ts";
import { parseEnsemble } from "../src/operator/api/parse-ensemble.ts";
import { succeed } from "../src/server/tenants/rules-record.ts";
import { parseKeys } from "../src/storage/index.ts";
import * as snappy from "../src/storage/snapshots/snappy-stream-format.ts";
import { SubtreeParser } from "../src/subtree/index.ts";
import { DataTree } from "../src/tree/index.ts";
import { WatchTable } from "../src/tree/reads/watches.ts";
import {
  EventType,
  FrameDecoder,
  JuteWriter,
  KeeperOpCode,
  OpCode,
  SnapshotBodyDecoder,
} from "../src/wire/index.ts";
import { encodeSnapshotBody, writeSetWatches } from "../src/wire/index.ts";
import type { Acl, MultiOp } from "../src/wire/index.ts";
import { findSteepCost, type Subject } from "./fuzz/support/cost.ts";
import { framed } from "./integration/support/raw-client.ts";
import { ScriptedServer } from "./server/requests/scripted-server.ts";
import {
  LeaderRig,
  createBody,
  createOp,
  deleteBody,
  multiBody,
  noBody,
  setDataBody,
} from "./tree/support/leader-rig.ts";

type Case = [name: string, size: number, subject: Subject];

const PIECE_BYTES = 16 * 1024;
const ignore = (): void => undefined;

function many<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index));
}

function piecesOf(bytes: Buffer): Buffer[] {
  const count = Math.ceil(bytes.length / PIECE_BYTES);
  return many(count, (index) => bytes.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES));
}

async function* streamOf(bytes: Buffer): AsyncGenerator<Buffer> {
  yield* piecesOf(bytes);
}

/** Returns the work of a write that succeeds, after nodes at `paths` have been created. */
function write(type: number, body: Buffer, paths: readonly string[] = []) {
  const rig = new LeaderRig();
  for (const path of paths) rig.run(OpCode.create, createBody(path));
  return () => {
    const { prepared, result } = rig.run(type, body);
    const parts = "txns" in prepared.txn ? prepared.txn.txns : [prepared.txn];
    expect([result.err, parts[0]?.type === OpCode.error]).toEqual([0, false]);
  };
}

function multi(ops: readonly MultiOp[], paths?: readonly string[]) {
  return write(OpCode.multi, multiBody(ops), paths);
}

function request(type: number, body: (writer: JuteWriter) => void) {
  const client = new ScriptedServer().clientWithSession();
  return () => {
    client.request(1, type, body);
    expect(client.received.at(-1)).toBe("reply 1");
  };
}

/** Returns the work of `count` steps, none of whose transactions is applied. */
function pending(count: number, step: (rig: LeaderRig, index: number) => void) {
  const rig = new LeaderRig({ windowMax: Infinity, clickHouse: true });
  return () => many(count, (index) => step(rig, index));
}

const aclOf = (size: number): Acl[] =>
  many(size, (index) => ({ perms: 31, id: { scheme: "digest", id: `user${index}:hash` } }));
const setOp = (path: string): MultiOp => ({
  type: OpCode.setData,
  request: { path, data: null, version: -1 },
});
const QUOTA = ["", "/zookeeper_limits", "/zookeeper_stats"].map(
  (end) => `/zookeeper/quota/q${end}`,
);

const REQUESTS: Case[] = [
  [
    "bytes of a value",
    100_000,
    (n) => write(OpCode.setData, setDataBody("/a", "x".repeat(n)), ["/a"]),
  ],
  ["bytes of a name", 100_000, (n) => write(OpCode.create, createBody(`/${"x".repeat(n)}`))],
  ["entries of an ACL", 3000, (n) => write(OpCode.create, createBody("/a", { acl: aclOf(n) }))],
  ["creations in a multi", 2000, (n) => multi(many(n, (index) => createOp(`/${index}`)))],
  ["ephemeral and sequential ones", 2000, (n) => multi(many(n, () => createOp("/a", "", 2)))],
  [
    "pending sessions that create a node and close",
    1500,
    (n) =>
      pending(n, (rig, index) => {
        const caller = { sessionId: BigInt(index + 1) };
        rig.propose(OpCode.create, createBody(`/${index}`, { flags: 1 }), caller);
        const { txn } = rig.propose(OpCode.closeSession, noBody, caller);
        assert("paths" in txn && txn.paths?.length === 1, "the close lists the node");
      }),
  ],
  [
    "pending subtrees that are removed",
    500,
    (n) =>
      pending(n, (rig, index) => {
        rig.propose(OpCode.multi, multiBody([createOp(`/${index}`), createOp(`/${index}/a`)]));
        const { txn } = rig.propose(KeeperOpCode.removeRecursive, deleteBody(`/${index}`, 2));
        assert("txns" in txn && txn.txns.length === 4, "two deletions lie between two marks");
      }),
  ],
  [
    "changes of one node in a multi",
    4000,
    (n) =>
      multi(
        many(n, () => setOp("/a")),
        ["/a"],
      ),
  ],
  [
    "the same below a quota",
    1000,
    (n) =>
      multi(
        many(n, () => setOp("/q")),
        ["/q", ...QUOTA],
      ),
  ],
  [
    "levels of a path, beside a quota and a recursive watch",
    200,
    (n) => {
      const [rig, watches, path] = [new LeaderRig(), new WatchTable(), "/abc".repeat(n)];
      for (const each of QUOTA) rig.run(OpCode.create, createBody(each));
      watches.addRecursive("/other", { process: ignore });
      return () =>
        many(100, () => {
          watches.trigger(EventType.nodeDataChanged, path, 1n);
          return rig.tree.quotas.innermost(path);
        });
    },
  ],
  [
    "watches that a client restores",
    5000,
    (n) => {
      const paths = many(n, (index) => `/${index}`);
      const lists = { dataWatches: [], childWatches: [], existWatches: paths };
      const all = { ...lists, persistentWatches: [], persistentRecursiveWatches: paths };
      return request(OpCode.setWatches2, (writer) => {
        writeSetWatches(writer, { relativeZxid: 0n, ...all }, true);
      });
    },
  ],
];

const drain = (source: AsyncIterable<unknown>) => () => Array.fromAsync(source);

const STREAMS: Case[] = [
  [
    "bytes of a frame",
    2_000_000,
    (n) => {
      const [pieces, decoder] = [piecesOf(framed(Buffer.alloc(n))), new FrameDecoder(n)];
      return () => pieces.forEach((piece) => decoder.push(piece, ignore));
    },
  ],
  [
    "bytes of a node in a snapshot",
    2_000_000,
    (n) => {
      const [root] = new LeaderRig().tree.nodes();
      const nodes = () => [{ path: "", data: Buffer.alloc(n), aclIndex: -1, stat: root!.stat }];
      const chunks = encodeSnapshotBody({ sessions: () => [], acls: () => [], nodes });
      const pieces = piecesOf(Buffer.concat([...chunks]));
      const decoder = new SnapshotBodyDecoder({ session: ignore, acl: ignore, node: ignore });
      return () => expect(pieces.map((piece) => decoder.push(piece)).at(-1)).not.toBeNull();
    },
  ],
  [
    "bytes of a Snappy block",
    2_000_000,
    (n) => {
      const parts = [snappy.encodeSnappyHeader(), snappy.encodeSnappyChunk(Buffer.alloc(n))];
      const [pieces, decoder] = [piecesOf(Buffer.concat(parts)), new snappy.SnappyStreamDecoder()];
      return () => expect(pieces.flatMap((piece) => decoder.push(piece))).toHaveLength(1);
    },
  ],
  ["bytes of a line", 1_000_000, (n) => drain(readTextLines(streamOf(Buffer.alloc(n, "x")), "f"))],
  [
    "lines in UTF-16",
    50_000,
    (n) =>
      drain(readTextLines(streamOf(Buffer.from(`\uFEFF${"ls /a\n".repeat(n)}`, "utf16le")), "f")),
  ],
  [
    "bytes of an event of Kubernetes",
    1_000_000,
    (n) => drain(jsonLines(streamOf(Buffer.from(`"${"x".repeat(n)}"\n`)), ignore)),
  ],
];

const linesOf = (count: number, line: (index: number) => string) => many(count, line).join("\n");
const zooCfg = (lines: string) => () =>
  parseServerConfig(`dataDir=/d\nclientPort=1\n${lines}`, "f", () => null);

const FILES: Case[] = [
  ["unknown keys in zoo.cfg", 100, (n) => zooCfg(linesOf(n, (index) => `key${index}=1`))],
  ["continued lines", 20_000, (n) => zooCfg(`a=${"b\\\n".repeat(n)}`)],
  [
    "rules with limits",
    500,
    (n) => zooCfg(linesOf(n, (i) => `ensemble.limits.r${i}.identity=sasl:u${i}`)),
  ],
  [
    "tenants",
    500,
    (n) => {
      const text = linesOf(n, (i) => `t${i}.path=/teams/t${i}\nt${i}.identity=x509:CN=t${i}, O=a`);
      return () => parseTenancy(text, "f");
    },
  ],
  [
    "tenants of a reload",
    300,
    (n) => {
      const read = (password: string) => {
        const text = linesOf(n, (i) => `t${i}.path=/t${i}\nt${i}.password=${password}`);
        const settings = "dataDir=/data\nclientPort=2181\nensemble.tenants.file=/tenants";
        return parseServerConfig(settings, "f", (file) => (file === "/tenants" ? text : null));
      };
      const before = read("old").auth.tenancy;
      return () => {
        const next = read("new").auth.tenancy!;
        expect(findRevocations(before, next)).toHaveLength(n);
        return succeed(before, next, new DataTree());
      };
    },
  ],
  [
    "levels of a tenant's path",
    5000,
    (n) => () => parseTenancy(`a.acl=Open\na.path=${"/a".repeat(n)}`, "f"),
  ],
  [
    "disk keys",
    1000,
    (n) => {
      const text = linesOf(n, (index) => String(index).padStart(64, "a"));
      return () => parseKeys(text, "f");
    },
  ],
  [
    "annotations of an Ensemble",
    2000,
    (n) => {
      const head =
        "apiVersion: ensemble.dev/v1\nkind: Ensemble\nmetadata:\n name: a\n annotations:";
      const text = `${head}\n${linesOf(n, (index) => `  a${index}: b`)}`;
      return () => parseEnsemble(text, "f");
    },
  ],
  [
    "nodes of an import",
    3000,
    (n) => {
      const header = { type: "ensemble-subtree", format: 1, path: "/", nodes: n, zxid: "0x1" };
      const nodes = many(n, (index) => ({ path: index === 0 ? "/" : `/${index}`, data: "x" }));
      const lines = [{ ...header, time: "2026", ephemeralsLeftOut: 0 }, ...nodes];
      const parser = new SubtreeParser("f");
      return () => lines.forEach((line) => parser.push(JSON.stringify(line)));
    },
  ],
];

describe.each(Object.entries({ REQUESTS, STREAMS, FILES }))("%s", (_, cases) => {
  test.each(cases)("%s, from %d on", async (_name, size, subject) => {
    expect(await findSteepCost(subject, size)).toBeNull();
  });
});
