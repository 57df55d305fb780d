/**
 * The logs of a leader that lets counters wrap around in its predictions, as ZooKeeper's does, are
 * accepted from any snapshot on. Other differences are still found.
 */
import { expect, test } from "vitest";
import { DIGEST_VERSION, DataTree, TreeRecovery } from "../../src/tree/index.ts";
import { STAT_ROW_BYTES, StatRow } from "../../src/tree/nodes/stat-row.ts";
import {
  CHILD_COUNTER_MAX,
  JuteWriter,
  OpCode,
  SnapshotBodyDecoder,
  encodeSnapshotBody,
  makeZxid,
  openAcl,
  parentPath,
  writeTxn,
} from "../../src/wire/index.ts";
import type { DecodedTxn, SingleTxn, Txn } from "../../src/wire/index.ts";
import { addBusyParent } from "../support/busy-parent.ts";
import { fc } from "../support/seeded-fast-check.ts";

const START = makeZxid(31_000_000, 2 ** 31);
const PARENTS = ["/a", "/b", "/calm"];

interface Step {
  readonly kind: "create" | "delete" | "setData" | "setAcl" | "multi";
  readonly parent: string;
  /** How many earlier proposals are not applied yet, at most. */
  readonly pending: number;
}

/** Keeps a record of each changed node until it is applied, and a running digest. */
class WrappingLeader {
  readonly tree = new DataTree();
  readonly log: DecodedTxn[] = [];
  /** The tree before each transaction, and after the last. */
  readonly snapshots: Buffer[] = [];
  readonly #records = new Map<string, { cversion: number; pzxid: bigint; zxid: bigint }>();
  #applied = START;
  #digest = 0n;
  #names = 0;

  constructor(steps: readonly Step[]) {
    addBusyParent(this.tree, "/a", CHILD_COUNTER_MAX - 1, START);
    addBusyParent(this.tree, "/b", CHILD_COUNTER_MAX, START);
    addBusyParent(this.tree, "/calm", 1, START);
    this.#snapshot();
    for (const step of steps) this.#take(step);
  }

  #take({ kind, parent, pending }: Step): void {
    const last = this.tree.lastProcessedZxid;
    if (last - BigInt(pending) > this.#applied) this.#applied = last - BigInt(pending);
    for (const [path, { zxid }] of this.#records) {
      if (zxid <= this.#applied) this.#records.delete(path);
    }
    if (this.#applied === last) this.#digest = this.tree.digest;
    const header = { clientId: 1n, cxid: 0, zxid: last + 1n, timeMs: 0 };
    const creates = kind === "multi" ? PARENTS.map((one) => ["create", one] as const) : [];
    const txns = [...creates, [kind, parent] as const].map(([what, path]) => {
      const { cversion, pzxid } = this.#records.get(path) ?? this.tree.getNode(path)!;
      const part = this.#partOf(what, path, cversion);
      const before = this.tree.digest + this.#errorOf(path);
      this.tree.apply({ ...header, type: part.type }, part);
      this.#records.set(path, {
        cversion: "parentCVersion" in part ? part.parentCVersion : cversion,
        pzxid: "path" in part && parentPath(part.path) === path ? header.zxid : pzxid,
        zxid: header.zxid,
      });
      this.#digest += this.tree.digest + this.#errorOf(path) - before;
      return part;
    });
    const txn: Txn = kind === "multi" ? { type: OpCode.multi, txns } : txns[0]!;
    const digest = { version: DIGEST_VERSION, treeDigest: BigInt.asUintN(64, this.#digest) };
    this.log.push({ header: { ...header, type: txn.type }, txn, digest });
    this.#snapshot();
  }

  #partOf(kind: Step["kind"], path: string, cversion: number): SingleTxn {
    const node = this.tree.getNode(path)!;
    const [child] = node.children.map((it) => it.path);
    if (kind === "delete" && child !== undefined) return { type: OpCode.delete, path: child };
    if (kind === "setData") {
      return { type: OpCode.setData, path, data: null, version: node.version + 1 };
    }
    if (kind === "setAcl") {
      return { type: OpCode.setACL, path, acl: openAcl, version: node.aversion + 1 };
    }
    const fields = {
      data: null,
      acl: openAcl,
      ephemeral: false,
      parentCVersion: (cversion + 1) | 0,
    };
    return { type: OpCode.create, path: `${path}/${this.#names++}`, ...fields };
  }

  #errorOf(path: string): bigint {
    const [node, record] = [this.tree.getNode(path)!, this.#records.get(path)];
    if (record === undefined) return 0n;
    const row = new StatRow(new DataView(new ArrayBuffer(STAT_ROW_BYTES)), 0);
    row.copyFrom(node);
    row.cversion = record.cversion;
    row.pzxid = record.pzxid;
    return BigInt(row.refreshDigest() - node.digest);
  }

  #snapshot(): void {
    this.snapshots.push(
      Buffer.concat(Array.from(encodeSnapshotBody(this.tree), (chunk) => Buffer.from(chunk))),
    );
  }
}

/**
 * Loads a snapshot that was begun after `from` transactions and has the tree after `to`, and
 * returns `mismatchCount` after each transaction from `to` on.
 */
function recover(
  leader: WrappingLeader,
  { from = 0, to = from, isEndKnown = true }: { from?: number; to?: number; isEndKnown?: boolean },
): number[] {
  const recovery = new TreeRecovery();
  const loading = recovery.beginSnapshot();
  new SnapshotBodyDecoder(loading.sink).push(leader.snapshots[to]!);
  loading.finish(START + BigInt(from), isEndKnown ? { zxid: START + BigInt(to) } : null);
  const counts = leader.log.slice(from).map(({ header, txn, digest }) => {
    const writer = new JuteWriter();
    writeTxn(writer, header, txn, digest);
    recovery.replay(writer.takeCopy());
    return recovery.mismatchCount;
  });
  return counts.slice(Math.max(0, to - from - 1));
}

const anySteps = fc.array(
  fc.record<Step>({
    kind: fc.constantFrom("create", "create", "delete", "setData", "setAcl", "multi"),
    parent: fc.constantFrom(...PARENTS),
    pending: fc.constantFrom(0, 1, 1, 2, 2, 5),
  }),
  { minLength: 8, maxLength: 20 },
);

const creation = { kind: "create", parent: "/b", pending: 5 } as const;
const elsewhere = { kind: "setData", parent: "/calm", pending: 5 } as const;

test("the leader of these tests has wrong digests, also for other nodes", () => {
  const { log, tree } = new WrappingLeader([creation, elsewhere]);
  expect(tree.matchesDigest(log[1]!.digest)).toBe(false);
});

test("wrong predictions are no mismatches, from whichever snapshot the replay begins", () => {
  fc.assert(
    fc.property(anySteps, fc.nat(5), fc.nat(3), fc.boolean(), (steps, from, more, isEndKnown) => {
      const counts = recover(new WrappingLeader(steps), { from, to: from + more, isEndKnown });
      expect(counts.filter((count) => count > 0)).toEqual([]);
    }),
  );
});

test("a digest that is off by one is a mismatch among wrong predictions", () => {
  fc.assert(
    fc.property(anySteps, fc.integer({ min: 1, max: 7 }), (steps, at) => {
      const leader = new WrappingLeader([{ ...elsewhere, pending: 0 }, ...steps]);
      const { digest, ...rest } = leader.log[at]!;
      leader.log[at] = { ...rest, digest: { ...digest!, treeDigest: digest!.treeDigest ^ 1n } };
      expect(recover(leader, {}).slice(0, at + 1)).toEqual([...Array<number>(at).fill(0), 1]);
    }),
  );
});

test("a tree with other data stays a mismatch, whatever follows", () => {
  fc.assert(
    fc.property(anySteps, (steps) => {
      const leader = new WrappingLeader([creation, creation, ...steps]);
      const { txn, ...rest } = leader.log[1]!;
      if (txn.type !== OpCode.create) throw new Error("The second step is a creation");
      leader.log[1] = { ...rest, txn: { ...txn, path: "/calm/other" } };
      expect(recover(leader, {}).at(-1)).toBe(steps.length + 1);
    }),
  );
});

test("a wrong snapshot is found when the leader begins its predictions anew", () => {
  const leader = new WrappingLeader([creation, elsewhere, creation, { ...elsewhere, pending: 0 }]);
  leader.snapshots[1] = leader.snapshots[0]!;
  expect(recover(leader, { from: 1 }).at(-1)).toBeGreaterThan(0);
});
