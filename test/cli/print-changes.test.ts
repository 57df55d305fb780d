/** `changes --json` formats its lines by hand, and writes them in blocks. */
import { Writable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { printSnapshot, printTransaction } from "../../src/cli/changes/print-changes.ts";
import { timeText } from "../../src/cli/shared/history/format-txn.ts";
import { formatJsonLine } from "../../src/cli/shared/output/json-line.ts";
import { Output } from "../../src/cli/shared/output/output.ts";
import type { ChangeSet } from "../../src/client/index.ts";
import type { Change } from "../../src/wire/index.ts";
import { fc } from "../support/seeded-fast-check.ts";
import { commandDeps } from "./support/command-deps.ts";

const special = fc.constantFrom('"', "\\", "\n", "\x7f", "\x85", "é", "\u202e", "❤\ufe0f", "[]");
const text = fc.oneof(fc.string(), fc.string({ unit: fc.oneof(special, fc.constant("a")) }));
const bytes = fc.uint8Array().map((array) => Buffer.from(array));
const data = fc.option(
  fc.oneof(
    bytes,
    text.map((each) => Buffer.from(each)),
  ),
);
const long = fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n);
const acl = fc.array(fc.record({ perms: fc.nat(31), id: fc.record({ scheme: text, id: text }) }), {
  maxLength: 2,
});
const typed = <Type extends string>(type: Type) => ({ type: fc.constant(type), path: text });
const change: fc.Arbitrary<Change> = fc.oneof(
  fc.record({ ...typed("create"), data, version: fc.integer(), acl, ephemeralOwner: long }),
  fc.record({ ...typed("setData"), data, version: fc.integer() }),
  fc.record({ ...typed("setAcl"), acl }),
  fc.record(typed("delete")),
);
const changeSet: fc.Arbitrary<ChangeSet> = fc.record({
  zxid: long,
  history: fc.option(text),
  timeMs: fc.oneof(fc.constant(0), fc.integer()),
  isSnapshot: fc.constant(false),
  hasHidden: fc.boolean(),
  changes: fc.array(change, { maxLength: 3 }),
});

const deletion = (zxid: number): ChangeSet => ({
  zxid: BigInt(zxid),
  history: null,
  timeMs: 1,
  isSnapshot: false,
  hasHidden: false,
  changes: [{ type: "delete", path: "/a" }],
});

/** Returns an output whose two streams record their writes in one list. */
function recordWrites(): { output: Output; writes: string[] } {
  const writes: string[] = [];
  const stream = new Writable({
    write(chunk: Buffer, _encoding, done) {
      writes.push(chunk.toString());
      done();
    },
  });
  const deps = commandDeps({ stdout: stream, stderr: stream });
  return { output: new Output({ json: true }, deps), writes };
}

test("a transaction and a snapshot are printed as any other JSON result", async () => {
  await fc.assert(
    fc.asyncProperty(changeSet, async (set) => {
      const { zxid, history, timeMs, hasHidden, changes } = set;
      const { output, writes } = recordWrites();
      printTransaction(set, output);
      await printSnapshot({ ...set, isSnapshot: true }, changes.values(), output);
      const time = timeMs === 0 ? null : new Date(timeMs).toISOString();
      const results = [
        { zxid, history, time, changes, isSnapshot: false, hasHidden },
        { zxid, history, time: null, isSnapshot: true, hasHidden, changes },
      ];
      expect(writes.join("")).toBe(results.map((each) => `${formatJsonLine(each)}\n`).join(""));
    }),
  );
});

test("a transaction takes no field from a similar one before it", async () => {
  const entries = ["a", "b"].map((id) => ({ perms: 1, id: { scheme: "ip", id } }));
  const first = {
    ...deletion(1),
    changes: [{ type: "setAcl", path: "/a", acl: entries } as const],
  };
  const sets: ChangeSet[] = [
    first,
    first,
    { ...first, history: "other" },
    { ...first, history: "other", timeMs: 2 },
    { ...first, changes: [{ type: "setAcl", path: "/a", acl: entries.toReversed() }] },
  ];
  const { output, writes } = recordWrites();
  for (const set of sets) printTransaction(set, output);
  await nextTurn();
  const lines = writes.join("").trimEnd().split("\n");
  expect(lines.map((line): unknown => JSON.parse(line))).toMatchObject(
    sets.map(({ history, timeMs, changes }) => ({ history, time: timeText(timeMs), changes })),
  );
});

test("timeText() agrees with Date within a second, across seconds and at the ends of the range", () => {
  for (const timeMs of [
    0,
    7,
    999,
    1000,
    1.5,
    -0.5,
    -1,
    -1000,
    -1001,
    8.64e15 - 1,
    8.64e15,
    -8.64e15,
  ]) {
    expect(timeText(timeMs)).toBe(new Date(timeMs).toISOString());
  }
  expect([8.64e15 + 1, NaN].map(timeText)).toEqual(["8640000000000001", "NaN"]);
});

test("transactions that are ready together share a few writes of whole lines", async () => {
  const { output, writes } = recordWrites();
  for (let zxid = 1; zxid <= 1000; zxid++)
    printTransaction(await Promise.resolve(deletion(zxid)), output);
  await nextTurn();
  expect(writes.map((block) => block.at(-1))).toEqual(["\n", "\n", "\n"]);
  expect(writes.join("").match(/\n/gu)).toHaveLength(1000);
});

test("a single transaction is written before the process waits, and before a remark", async () => {
  const { output, writes } = recordWrites();
  const seen = nextTurn().then(() => writes.length);
  printTransaction(deletion(1), output);
  expect(await seen).toBe(1);
  printTransaction(deletion(2), output);
  output.remark("The connection is lost");
  expect(writes.slice(1)).toEqual([expect.stringContaining('"0x2"'), "The connection is lost\n"]);
});

test("a single result follows the waiting transactions, as text that holds no pool", () => {
  const chunks: unknown[] = [];
  const stdout = new Writable({
    decodeStrings: false,
    write(chunk, _encoding, done) {
      chunks.push(chunk);
      done();
    },
  });
  const output = new Output({ json: true }, commandDeps({ stdout }));
  printTransaction(deletion(1), output);
  output.result({ done: true }, () => []);
  expect(chunks).toEqual([expect.any(Buffer), '{"done":true}\n']);
});
