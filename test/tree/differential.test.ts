/**
 * The tree prepares and applies bytes. `reference/` does the same with decoded objects, which is
 * slower and plainer. Both get the same random requests, and must agree on everything.
 */
import { describe, expect, test } from "vitest";
import { findPlainCreates } from "../../src/server/clients/multi-stats.ts";
import { DataTree, Preparer, TxnReply } from "../../src/tree/index.ts";
import type { PrepareOptions, TreeListener, WaitingRequest } from "../../src/tree/index.ts";
import { JuteWriter, OpCode, SnapshotBodyDecoder, TxnView } from "../../src/wire/index.ts";
import { WireError, decodeTxn, encodeSnapshotBody, writeTxn } from "../../src/wire/index.ts";
import { isKeeperWrite } from "../../src/wire/index.ts";
import { addBusyParent } from "../support/busy-parent.ts";
import { numberIn } from "../support/number-in.ts";
import { scaled } from "../support/scale.ts";
import { DataTree as ReferenceTree } from "./reference/data-tree.ts";
import { Preparer as ReferencePreparer } from "./reference/prepare.ts";
import { replyError, writeTxnReply } from "./reference/txn-reply.ts";
import { digestFromScratch } from "./support/digest-from-scratch.ts";
import { describeTree } from "./support/leader-rig.ts";
import { RandomRequests } from "./support/random-requests.ts";
import { bodyOfReply } from "./support/results.ts";

const STEPS = numberIn("ENSEMBLE_TREE_STEPS", 800);
/** The reference has no reply for an operation of ClickHouse Keeper that a replay finds done. */
const REMOVAL = Buffer.from("8000fffe", "hex");
const writer = new JuteWriter();

interface Logged extends WaitingRequest {
  readonly payload: Buffer;
}

/** Everything that one side reports, as text. */
class Reports implements TreeListener {
  readonly lines: string[] = [];

  readonly note = (...values: unknown[]): void => {
    const asText = (_: string, one: unknown): unknown => (typeof one === "bigint" ? `${one}` : one);
    this.lines.push(JSON.stringify(values, asText));
  };

  readonly changed = this.note;

  options(seed: number): PrepareOptions {
    const has = (bit: number): boolean => ((seed >> bit) & 1) === 1;
    const limits = {
      enforceQuota: has(0),
      ephemeralBytesMax: 150,
      txnBytesMax: has(1) ? 900 : Infinity,
      quotaExceeded: this.note,
      ephemeralsExceeded: this.note,
    };
    return {
      skipAcl: seed % 7 === 6,
      extendedTypesEnabled: seed % 5 !== 4,
      clickHouse: seed % 3 !== 2,
      listsClosedNodes: !has(2),
      multiCreate2: has(3),
      limits,
      memory: { footprintBytesMax: has(2) ? 20_000 : Infinity, refused: this.note },
    };
  }
}

/** Two trees that get the same transactions. */
class Trees {
  readonly tree: DataTree;
  readonly reference: ReferenceTree;
  readonly reports = [new Reports(), new Reports()] as const;
  readonly #view = new TxnView();
  readonly #reply = new TxnReply();

  constructor(snapshot: Iterable<Buffer>, zxid: bigint) {
    const [ours, theirs] = [DataTree.restore(), ReferenceTree.restore()];
    const decoders = [ours, theirs].map(({ sink }) => new SnapshotBodyDecoder(sink));
    for (const chunk of snapshot) for (const decoder of decoders) decoder.push(chunk);
    this.tree = ours.finish(zxid);
    this.reference = theirs.finish(zxid);
    this.tree.setListener(this.reports[0]);
    this.reference.setListener(this.reports[1]);
  }

  /** @param padding bytes around the payload, as in a run of log records. */
  apply(logged: Logged, padding: number, comparesReply = true): void {
    const { payload } = logged;
    const bytes = Buffer.alloc(payload.length + 2 * padding, 0xee);
    payload.copy(bytes, padding);
    const txn = this.#view.read(bytes, padding, padding + payload.length);
    const err = this.tree.applyView(txn, this.#reply.begin(logged));
    bytes.fill(0xdd);
    const decoded = decodeTxn(payload);
    const result = this.reference.apply(decoded.header, decoded.txn, logged.plainCreates !== null);
    const hasFailed = result.err !== 0 || result.results?.some(({ type }) => type === OpCode.error);
    this.#report(0, this.tree);
    this.#report(1, this.reference);
    if (comparesReply) {
      this.reports[0].note(err !== 0);
      this.reports[1].note(hasFailed === true);
      this.reports[0].note(this.#reply.err, bodyOfReply(this.#reply).toString("hex"));
      writeTxnReply(writer, logged, result);
      this.reports[1].note(replyError(logged.type, result), writer.takeCopy().toString("hex"));
    }
    const [ours, theirs] = this.reports.map(({ lines }) => lines.splice(0).join("\n"));
    if (ours !== theirs) expect(ours, `after ${payload.toString("hex")}`).toBe(theirs);
  }

  expectSame(): void {
    expect(describeTree(this.tree)).toEqual(describeTree(this.reference as unknown as DataTree));
    expect(this.tree.busyParents).toEqual(this.reference.busyParents);
    expect(this.tree.pastAcls.after(2n ** 62n)).toEqual(this.reference.pastAcls.after(2n ** 62n));
    expect(digestFromScratch(this.tree)).toBe(this.tree.digest);
  }

  #report(side: 0 | 1, tree: DataTree | ReferenceTree): void {
    this.reports[side].note(tree.digest, tree.footprintBytes, tree.lastProcessedZxid);
  }
}

/** Two leaders that get the same requests. */
class Leaders {
  readonly trees: Trees;
  readonly random: RandomRequests;
  readonly log: Logged[] = [];
  appliedCount = 0;
  readonly #preparer: Preparer;
  readonly #reference: ReferencePreparer;
  #paths = ["/a"];

  constructor(seed: number) {
    const first = new DataTree();
    addBusyParent(first, "/b", 2 ** 31 - 4, 1n);
    this.trees = new Trees(encodeSnapshotBody(first), 1n);
    const { tree, reference, reports } = this.trees;
    this.#preparer = new Preparer(tree, reports[0].options(seed));
    this.#reference = new ReferencePreparer(reference, reports[1].options(seed));
    this.random = new RandomRequests(seed, () => this.#paths);
  }

  step(): void {
    const { random, log } = this;
    const zxid = 0x1_0000_0001n + BigInt(log.length);
    const request = { ...random.next(), cxid: log.length, zxid, timeMs: 1.7e12 + 7 * log.length };
    const { type, body } = request;
    const { header, txn, digest } = this.#reference.prepare(request);
    writeTxn(writer, header, txn, digest);
    const payload = writer.takeCopy();
    writer.writeInt(7);
    this.#preparer.prepare(request, writer);
    const ours = writer.takeCopy().subarray(4);
    if (!ours.equals(payload)) {
      expect(ours.toString("hex"), `${type} ${body.toString("hex")}`).toBe(payload.toString("hex"));
    }
    log.push({
      payload,
      type,
      plainCreates: type === OpCode.multi ? findPlainCreates(body) : null,
    });
    if (random.oneIn(6)) this.applyUpTo(log.length - random.below(4));
  }

  applyUpTo(count: number): void {
    for (; this.appliedCount < count; this.appliedCount++) {
      this.trees.apply(this.log[this.appliedCount]!, this.random.pick([0, 12, 3000]));
      const { lastProcessedZxid } = this.trees.tree;
      this.#preparer.applied(lastProcessedZxid);
      this.#reference.applied(lastProcessedZxid);
    }
    expect(this.#preparer.pendingCount).toBe(this.#reference.pendingCount);
    this.#paths = Array.from(this.trees.tree.table.walk("/"), ({ path }) => path);
  }
}

function codeOfError(read: () => unknown): string | undefined {
  try {
    read();
    return undefined;
  } catch (error) {
    if (error instanceof WireError) return error.code;
    throw error;
  }
}

describe.each(Array.from({ length: scaled(16) }, (_, seed) => seed))("with seed %i", (seed) => {
  test("transactions, replies, events and digests are those of the reference", () => {
    const leaders = new Leaders(seed);
    for (let step = 0; step < STEPS; step++) leaders.step();
    leaders.applyUpTo(STEPS);
    leaders.trees.expectSame();
    const errors = leaders.log.filter(({ payload }) => payload.readInt32BE(28) === OpCode.error);
    expect(errors.length).toBeLessThan(0.8 * STEPS);
  });

  test("so is a replay over a fuzzy snapshot, and then one of damaged transactions", () => {
    const leaders = new Leaders(seed + 100);
    const { trees, log, random } = leaders;
    for (let step = 0; step < 200; step++) leaders.step();
    const [from, zxid] = [leaders.appliedCount, trees.tree.lastProcessedZxid];
    const chunks: Buffer[] = [];
    for (const chunk of encodeSnapshotBody(trees.tree, 300)) {
      chunks.push(Buffer.from(chunk));
      for (let step = 0; step < 15 && log.length < 600; step++) leaders.step();
    }
    leaders.applyUpTo(log.length);
    const copies = new Trees(chunks, zxid);
    for (const logged of log.slice(from)) {
      copies.apply(logged, 12, !isKeeperWrite(logged.type) && !logged.payload.includes(REMOVAL));
    }
    copies.expectSame();
    expect(copies.tree.digest).toBe(trees.tree.digest);

    for (const logged of log) {
      const payload = random.damaged(logged.payload);
      const code = codeOfError(() => decodeTxn(payload));
      expect(codeOfError(() => new TxnView().read(payload, 0, payload.length))).toBe(code);
      if (code === undefined) copies.apply({ ...logged, payload }, 12, false);
    }
    copies.expectSame();
  });
});
