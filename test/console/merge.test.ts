/** The merge of an edit with what somebody else has saved. */
import { expect, test } from "vitest";
import type { Value } from "../../src/console/api/tree.ts";
import { mergeAcls, mergeValues } from "../../src/console/page/tree/merge.ts";
import { fc } from "../support/seeded-fast-check.ts";

type Case = [name: string, base: string, mine: string, theirs: string, merged: string | null];

const text = (content: string): Value => ({ encoding: "text", content });
const merge = (base: string, mine: string, theirs: string): string | null =>
  mergeValues({ base: text(base), mine: text(mine), theirs: text(theirs) })?.content ?? null;

test.for<Case>([
  ["neighbouring lines", "a=1\nb=1", "a=2\nb=1", "a=1\nb=2", "a=2\nb=2"],
  ["an insertion and a deletion", "a\nb\nc\n", "x\na\nb\nc\n", "a\nb\n", "x\na\nb\n"],
  ["a change that both made", "a\nb\nc", "x\nb\nc", "x\nb\ny", "x\nb\ny"],
  ["members of JSON", '{"a":1, "b":1}', '{"a":2, "b":1}', '{"a":1, "b":2}', '{"a":2, "b":2}'],
  ["an untouched edit", "a", "a", "b", "b"],
  ["the same value written again", "a", "b", "a", "b"],
  ["one line", "a=1 b=1", "a=2 b=1", "a=1 b=2", null],
  ["a change and a deletion", "a\nb\nc", "a\nx\nc", "a\nc", null],
  ["two insertions at one place", "a\n", "a\nb\n", "a\nc\n", null],
  ["two values for an empty one", "", "a", "b", null],
  ["a result that is not JSON", "[\n \n\n \n]", "[1\n \n\n \n]", "[\n \n\n \n2]", null],
])("%s", ([, base, mine, theirs, merged]) => {
  expect(merge(base, mine, theirs)).toBe(merged);
  expect(merge(base, theirs, mine)).toBe(merged);
});

test("a merge has every change of both sides, and fails if they changed a line differently", () => {
  const edit = fc.constantFrom("keep", "keep", "keep", "keep", "one", "two", "delete");
  const property = fc.property(fc.array(fc.tuple(edit, edit)), (edits) => {
    const write = (kinds: readonly string[]): string =>
      kinds.map((kind, at) => `${kind === "delete" ? "" : `${at}=${kind}\n`}# ${at}\n`).join("");
    const collides = edits.some((pair) => !pair.includes("keep") && pair[0] !== pair[1]);
    const both = write(edits.map(([mine, theirs]) => (mine === "keep" ? theirs : mine)));
    const base = write(edits.map(() => "keep"));
    const merged = merge(
      base,
      write(edits.map(([one]) => one)),
      write(edits.map(([, one]) => one)),
    );
    expect(merged).toBe(collides ? null : both);
  });
  fc.assert(property, { numRuns: 500 });
});

test("a long value merges, unless one side's changes are too far apart to compare", () => {
  const lines = Array.from({ length: 50_000 }, (_, at) => `${at}\n`);
  const change = (...places: number[]) => {
    return lines.map((line, at) => (places.includes(at) ? "x\n" : line)).join("");
  };
  expect(merge(change(), change(1), change(40_000))).toBe(change(1, 40_000));
  expect(merge(change(), change(1, 49_000), change(40_000))).toBeNull();
});

test("binary values are not merged, and new line endings are kept", () => {
  const [base, mine] = [text("a\nb\nc"), text("x\nb\nc")];
  const content = "a\nb\ny";
  expect(mergeValues({ base, mine, theirs: { encoding: "base64", content } })).toBeNull();
  expect(mergeValues({ base, mine, theirs: { encoding: "crlf", content } })).toEqual({
    encoding: "crlf",
    content: "x\nb\ny",
  });
});

test.for<Case>([
  ["two additions", "a:r", "a:r b:r", "a:r c:w", "a:r c:w b:r"],
  ["a revocation and another change", "a:r b:r", "a:rw b:r", "a:r", "a:rw"],
  ["the same permissions in another order", "a:r", "a:wr", "a:rw", "a:rw"],
  ["a change to a revoked identity", "a:r b:r", "a:r b:rw", "a:r", null],
  ["two changes to one identity", "a:r", "a:rw", "a:r a:d", null],
])("ACLs: %s", ([, base, mine, theirs, merged]) => {
  const parse = (acl: string) =>
    acl.split(" ").map((entry) => ({ scheme: "sasl", id: entry[0]!, perms: entry.slice(2) }));
  const found = mergeAcls({ base: parse(base), mine: parse(mine), theirs: parse(theirs) });
  expect(found).toEqual(merged && parse(merged));
});
