import { describe, expect, test } from "vitest";
import { DataTree, isDue, type TreeListener } from "../../src/tree/index.ts";
import { statOf } from "../../src/tree/nodes/znode.ts";
import { ErrorCode, OpCode, WireError, CONTAINER_OWNER, openAcl } from "../../src/wire/index.ts";
import type { SnapshotNode, Txn, TxnHeader } from "../../src/wire/index.ts";
import { copyTree, describeTree } from "./support/leader-rig.ts";
import { applyAndRead } from "./support/results.ts";

function header(zxid: number, type: number, clientId = 0x77n): TxnHeader {
  return { clientId, cxid: 1, zxid: BigInt(zxid), timeMs: zxid * 1000, type };
}

function create(path: string, parentCVersion: number, data = ""): Txn {
  return {
    type: OpCode.create,
    path,
    data: Buffer.from(data),
    acl: openAcl,
    ephemeral: false,
    parentCVersion,
  };
}

function apply(tree: DataTree, zxid: number, txn: Txn, clientId?: bigint): unknown {
  return applyAndRead(tree, header(zxid, txn.type, clientId), txn);
}

/** Returns a listener that records events as short texts. */
function recorder(): { events: string[]; listener: TreeListener } {
  const events: string[] = [];
  const listener: TreeListener = {
    changed: (type, path, zxid) => events.push(`${type} ${path} ${zxid}`),
  };
  return { events, listener };
}

describe("DataTree", () => {
  test("starts with ZooKeeper's own nodes", () => {
    const tree = new DataTree();
    expect(tree.nodeCount).toBe(5);
    expect(tree.approximateDataBytes).toBe(44);
    expect([...tree.nodes()].map(({ path }) => path)).toEqual([
      "",
      "/zookeeper",
      "/zookeeper/quota",
      "/zookeeper/config",
    ]);
    const config = tree.getNode("/zookeeper/config");
    expect(config?.aversion).toBe(-1);
    expect(config === undefined ? [] : tree.aclOf(config)).toEqual([
      { perms: 1, id: { scheme: "world", id: "anyone" } },
    ]);
    expect(tree.getNode("")).toBe(tree.getNode("/"));
  });

  test("answers create with the path, and create2 also with the stat", () => {
    const tree = new DataTree();
    expect(apply(tree, 1, create("/a", 1, "hello"))).toEqual({ err: 0, path: "/a" });
    const result = applyAndRead(tree, header(2, OpCode.create2), {
      type: OpCode.create2,
      path: "/a/b",
      data: null,
      acl: null,
      ephemeral: true,
      parentCVersion: 1,
    });
    expect(result).toEqual({
      err: 0,
      path: "/a/b",
      stat: {
        czxid: 2n,
        mzxid: 2n,
        ctimeMs: 2000,
        mtimeMs: 2000,
        version: 0,
        cversion: 0,
        aversion: 0,
        ephemeralOwner: 0x77n,
        dataLength: 0,
        numChildren: 0,
        pzxid: 2n,
      },
    });
    expect(tree.lastProcessedZxid).toBe(2n);
    expect(tree.ephemeralsOf(0x77n)).toEqual(["/a/b"]);
    expect(tree.ephemeralCount).toBe(1);
  });

  test("shows clients a cversion that counts creations and deletions", () => {
    const tree = new DataTree();
    apply(tree, 1, create("/a", 1));
    apply(tree, 2, create("/a/b", 1));
    apply(tree, 3, create("/a/c", 2));
    apply(tree, 4, { type: OpCode.delete, path: "/a/b" });
    const result = applyAndRead(tree, header(5, OpCode.setData), {
      type: OpCode.setData,
      path: "/a",
      data: Buffer.from("xyz"),
      version: 1,
    });
    expect(result.stat).toMatchObject({
      cversion: 3,
      numChildren: 1,
      pzxid: 4n,
      mzxid: 5n,
      mtimeMs: 5000,
      version: 1,
      dataLength: 3,
    });
  });

  test("hides the owner of containers and TTL nodes, and lists them for the leader", () => {
    const tree = new DataTree();
    const container = applyAndRead(tree, header(1, OpCode.createContainer), {
      type: OpCode.createContainer,
      path: "/c",
      data: null,
      acl: openAcl,
      parentCVersion: 1,
    });
    const ttl = applyAndRead(tree, header(2, OpCode.createTTL), {
      type: OpCode.createTTL,
      path: "/t",
      data: null,
      acl: openAcl,
      parentCVersion: 2,
      ttlMs: 5000,
    });
    expect(container.stat?.ephemeralOwner).toBe(0n);
    expect(ttl.stat?.ephemeralOwner).toBe(0n);
    expect(tree.getNode("/c")?.ephemeralOwner).toBe(CONTAINER_OWNER);
    expect([...tree.reapablePaths]).toEqual(["/c", "/t"]);
    expect(tree.ephemeralCount).toBe(0);
    apply(tree, 3, { type: OpCode.deleteContainer, path: "/c" });
    expect([...tree.reapablePaths]).toEqual(["/t"]);
  });

  test("fires events of the node first, then of its parent", () => {
    const { events, listener } = recorder();
    const tree = new DataTree(listener);
    apply(tree, 1, create("/a", 1));
    apply(tree, 2, create("/a/b", 1));
    apply(tree, 3, { type: OpCode.setData, path: "/a", data: null, version: 1 });
    apply(tree, 4, { type: OpCode.setACL, path: "/a", acl: openAcl, version: 1 });
    apply(tree, 5, { type: OpCode.delete, path: "/a/b" });
    apply(tree, 6, { type: OpCode.delete, path: "/a/b" });
    expect(events).toEqual([
      "1 /a 1",
      "4 / 1",
      "1 /a/b 2",
      "4 /a 2",
      "3 /a 3",
      "2 /a/b 5",
      "4 /a 5",
    ]);
    tree.setListener(undefined);
    apply(tree, 7, create("/c", 2));
    expect(events).toHaveLength(7);
  });

  test("deletes the listed nodes and all remaining ephemeral nodes when a session closes", () => {
    const tree = new DataTree();
    const ephemeral = (path: string, parentCVersion: number): Txn => ({
      ...(create(path, parentCVersion) as Extract<Txn, { ephemeral: boolean }>),
      ephemeral: true,
    });
    apply(tree, 1, { type: OpCode.createSession, timeoutMs: 4000 }, 5n);
    apply(tree, 2, ephemeral("/a", 1), 5n);
    apply(tree, 3, ephemeral("/b", 2), 5n);
    apply(tree, 4, ephemeral("/other", 3), 6n);
    expect([...tree.globalSessions]).toEqual([[5n, 4000]]);
    apply(tree, 5, { type: OpCode.closeSession, paths: ["/a", "/gone"] }, 5n);
    expect(tree.getNode("/a")).toBeUndefined();
    expect(tree.getNode("/b")).toBeUndefined();
    expect(tree.getNode("/other")).toBeDefined();
    expect(tree.globalSessions.size).toBe(0);
    expect(tree.getNode("/")?.pzxid).toBe(5n);
    apply(tree, 6, { type: OpCode.closeSession, paths: null }, 6n);
    expect(tree.getNode("/other")).toBeUndefined();
  });

  test("reports every part of a multi, and applies nothing of a failed one", () => {
    const tree = new DataTree();
    const parts = [create("/a", 1), create("/b", 2)] as Extract<Txn, { ephemeral: boolean }>[];
    const failed = applyAndRead(tree, header(1, OpCode.multi), {
      type: OpCode.multi,
      txns: [parts[0]!, { type: OpCode.error, err: ErrorCode.badVersion }, parts[1]!],
    });
    expect(failed).toEqual({
      err: 0,
      results: [
        { type: OpCode.error, err: 0 },
        { type: OpCode.error, err: ErrorCode.badVersion },
        { type: OpCode.error, err: ErrorCode.runtimeInconsistency },
      ],
    });
    expect(tree.nodeCount).toBe(5);
    expect(tree.lastProcessedZxid).toBe(1n);
    const worked = applyAndRead(tree, header(2, OpCode.multi), {
      type: OpCode.multi,
      txns: [
        parts[0]!,
        { type: OpCode.check, path: "/a", version: 1 },
        { type: OpCode.setData, path: "/a", data: Buffer.from("x"), version: 1 },
        { ...parts[1]!, type: OpCode.create2 },
        { type: OpCode.delete, path: "/b" },
      ],
    });
    expect(worked.results).toMatchObject([
      { type: OpCode.create, path: "/a" },
      { type: OpCode.check },
      { type: OpCode.setData, stat: { version: 1, mzxid: 2n } },
      { type: OpCode.create2, path: "/b", stat: { czxid: 2n } },
      { type: OpCode.delete },
    ]);
  });

  test("passes on the code of an error transaction", () => {
    const tree = new DataTree();
    expect(apply(tree, 9, { type: OpCode.error, err: -101 })).toEqual({ err: -101 });
    expect(tree.lastProcessedZxid).toBe(9n);
  });

  test("copies data out of the buffers that it receives", () => {
    const tree = new DataTree();
    const small = Buffer.from("small");
    const large = Buffer.alloc(4000, "l");
    const txn = create("/s", 1) as Extract<Txn, { ephemeral: boolean }>;
    apply(tree, 1, { ...txn, data: small });
    apply(tree, 2, { ...txn, path: "/l", data: large, parentCVersion: 2 });
    small.fill(0);
    large.fill(0);
    expect(tree.getNode("/s")?.data?.toString()).toBe("small");
    expect(tree.getNode("/l")?.data?.equals(Buffer.alloc(4000, "l"))).toBe(true);
  });

  test("counts descendants at any depth", () => {
    const tree = new DataTree();
    apply(tree, 1, create("/a", 1));
    apply(tree, 2, create("/a/b", 1));
    apply(tree, 3, create("/a/b/c", 1));
    apply(tree, 4, create("/ab", 2));
    expect(tree.descendantCount("/a")).toBe(2);
    expect(tree.descendantCount("/")).toBe(tree.nodeCount - 2);
    expect(tree.descendantCount("/none")).toBe(0);
  });

  test("writes the configuration without a transaction and without a change to the digest", () => {
    const tree = new DataTree();
    tree.setConfig(Buffer.from("version=100000000"), { zxid: 0x1_0000_0000n, timeMs: 5 });
    const config = tree.getNode("/zookeeper/config");
    expect(config?.data?.toString()).toBe("version=100000000");
    expect([config?.version, config?.mzxid, config?.mtimeMs]).toEqual([-1, 0x1_0000_0000n, 5]);
    expect(tree.digest).toBe(0x51c6d660n);
    expect(tree.lastProcessedZxid).toBe(0n);
  });

  test("compares digests of its own version only", () => {
    const tree = new DataTree();
    expect(tree.matchesDigest(null)).toBe(true);
    expect(tree.matchesDigest({ version: 2, treeDigest: 0x51c6d660n })).toBe(true);
    expect(tree.matchesDigest({ version: 2, treeDigest: 1n })).toBe(false);
    expect(tree.matchesDigest({ version: 3, treeDigest: 1n })).toBe(true);
  });
});

describe("DataTree.apply() over a fuzzy snapshot", () => {
  test("gives the same tree when transactions are applied twice", () => {
    const txns = [
      create("/a", 1, "1"),
      create("/a/b", 1),
      { type: OpCode.setData, path: "/a", data: Buffer.from("2"), version: 1 },
      { type: OpCode.setACL, path: "/a", acl: null, version: 1 },
      create("/a/c", 2),
      { type: OpCode.delete, path: "/a/b" },
    ] satisfies Txn[];
    const once = new DataTree();
    const twice = new DataTree();
    for (const tree of [once, twice, twice]) {
      for (const [index, txn] of txns.entries()) apply(tree, index + 1, txn);
    }
    expect(describeTree(twice)).toEqual(describeTree(once));
  });

  test("returns noNode and nodeExists as results", () => {
    const tree = new DataTree();
    apply(tree, 1, create("/a", 1));
    expect(apply(tree, 2, create("/a", 2))).toEqual({ err: ErrorCode.nodeExists });
    expect(tree.getNode("/")?.cversion).toBe(2);
    expect(tree.getNode("/")?.pzxid).toBe(2n);
    const missing: Txn[] = [
      create("/x/y", 1),
      { type: OpCode.delete, path: "/x/y" },
      { type: OpCode.delete, path: "/x" },
      { type: OpCode.delete, path: "/" },
      { type: OpCode.setData, path: "/x", data: null, version: 1 },
      { type: OpCode.setACL, path: "/x", acl: null, version: 1 },
    ];
    for (const txn of missing) expect(apply(tree, 3, txn)).toMatchObject({ err: ErrorCode.noNode });
  });

  test("replays the deletion and creation of a node that the snapshot has in a later state", () => {
    const tree = new DataTree();
    // The state in a snapshot that visited /a after /a had been created for the second time.
    apply(tree, 30, create("/a", 2));
    apply(tree, 40, create("/a/b", 1));
    apply(tree, 20, { type: OpCode.delete, path: "/a" });
    expect(tree.getNode("/a/b")).toBeUndefined();
    apply(tree, 30, create("/a", 2));
    apply(tree, 40, create("/a/b", 1));
    expect(tree.getNode("/a")?.children.map((it) => it.path)).toEqual(["/a/b"]);
    expect(tree.nodeCount).toBe(7);
  });
});

describe("DataTree.nodes()", () => {
  test("yields only children that their parent had when it was visited", () => {
    const tree = new DataTree();
    apply(tree, 1, create("/a", 1));
    apply(tree, 2, create("/a/b", 1));
    apply(tree, 3, create("/c", 2));
    const seen: string[] = [];
    for (const { path } of tree.nodes()) {
      seen.push(path);
      if (path !== "/a") continue;
      apply(tree, 4, create("/a/late", 2));
      apply(tree, 5, create("/late", 3));
      apply(tree, 6, create("/c/in-time", 1));
      apply(tree, 7, { type: OpCode.delete, path: "/a/b" });
    }
    expect(seen.filter((path) => !path.startsWith("/zookeeper"))).toEqual([
      "",
      "/a",
      "/c",
      "/c/in-time",
    ]);
  });
});

describe("DataTree.restore()", () => {
  const root: SnapshotNode = {
    path: "",
    data: null,
    aclIndex: -1,
    stat: {
      czxid: 0n,
      mzxid: 0n,
      pzxid: 0n,
      ctimeMs: 0,
      mtimeMs: 0,
      version: 0,
      cversion: 0,
      aversion: 0,
      ephemeralOwner: 0n,
    },
  };

  test("gives an equal tree", () => {
    const tree = new DataTree();
    apply(tree, 1, { type: OpCode.createSession, timeoutMs: 4000 }, 5n);
    apply(tree, 2, create("/a", 1, "data"), 5n);
    apply(tree, 3, {
      type: OpCode.setACL,
      path: "/a",
      acl: [{ perms: 1, id: { scheme: "digest", id: "u:h" } }],
      version: 1,
    });
    const copy = copyTree(tree);
    expect(describeTree(copy)).toEqual(describeTree(tree));
    expect(copy.lastProcessedZxid).toBe(3n);
  });

  test("recognises TTL nodes of ZooKeeper 3.5.3 only if the option is set", () => {
    const ephemeralOwner = BigInt.asIntN(64, 0x8000_0000_0000_0032n);
    for (const reads353 of [false, true]) {
      const restoring = DataTree.restore(reads353);
      restoring.sink.node(root);
      restoring.sink.node({ ...root, path: "/ttl", stat: { ...root.stat, ephemeralOwner } });
      const tree = restoring.finish(7n);
      const node = tree.getNode("/ttl")!;
      expect([...tree.reapablePaths]).toEqual(reads353 ? ["/ttl"] : []);
      expect(tree.ephemeralsOf(ephemeralOwner)).toEqual(reads353 ? [] : ["/ttl"]);
      expect(node.ephemeralOwner).toBe(ephemeralOwner);
      expect(statOf(node).ephemeralOwner).toBe(reads353 ? 0n : ephemeralOwner);
      expect([isDue(node, 50, 0), isDue(node, 51, 0)]).toEqual([false, reads353]);
    }
  });

  test("refuses nodes that do not form a tree", () => {
    expect(() => DataTree.restore().finish(1n)).toThrow(WireError);
    const orphan = DataTree.restore();
    orphan.sink.node(root);
    expect(() => {
      orphan.sink.node({ ...root, path: "/a/b" });
    }).toThrow(/"\/a\/b" comes before its parent/);
    expect(() => {
      orphan.sink.node(root);
    }).toThrow(WireError);
  });

  test("lets setConfig() add the configuration node that old snapshots lack", () => {
    const restoring = DataTree.restore();
    restoring.sink.node(root);
    restoring.sink.node({ ...root, path: "/zookeeper" });
    const tree = restoring.finish(7n);
    expect(tree.getNode("/zookeeper/config")).toBeUndefined();
    tree.setConfig(Buffer.from("x"), { zxid: 1n, timeMs: 1 });
    expect(tree.getNode("/zookeeper/config")?.aversion).toBe(-1);
  });
});
