/** The arithmetic of the tree's rows, and the way of a value through the editor. */
import { expect, test } from "vitest";
import { auditName } from "../../src/admin/actions/admin-context.ts";
import { ROW_PX, Scrolling } from "../../src/console/page/tree/scrolling.ts";
import { previewOf, toBytes, toValue } from "../../src/console/tree/node-value.ts";
import { ExpandedTree } from "../../src/console/tree/expanded-tree.ts";
import { joinPath } from "../../src/wire/index.ts";
import { fc } from "../support/seeded-fast-check.ts";

const name = fc.constantFrom("a", "a-", "b", "B", "ä");
const path = fc.array(name, { maxLength: 3 }).map((names) => `/${names.join("/")}`);
const listing = fc.uniqueArray(name).map((names) => names.toSorted());

test("the rows are those of a plain walk through the open nodes", () => {
  const property = fc.property(
    fc.array(fc.tuple(path, listing), { maxLength: 60, size: "max" }),
    (entries) => {
      const listings = new Map(entries);
      const walk = (from: string): string[] => [
        from,
        ...(listings.get(from) ?? []).flatMap((child) => walk(joinPath(from, child))),
      ];
      const expected = walk("/");
      const unfolded = new ExpandedTree(listings);
      expect(unfolded.total).toBe(expected.length);
      expect(expected.map((_, index) => unfolded.at(index).path)).toEqual(expected);
      for (const each of [...expected, ...listings.keys(), "/c"]) {
        expect(unfolded.indexOf(each) ?? -1).toBe(expected.indexOf(each));
      }
    },
  );
  fc.assert(property);
});

test.each([10, 100_000, 1_000_000, 10_000_000])("each of %i rows can be shown", (total) => {
  const viewPx = 615;
  const scrolling = new Scrolling(total, viewPx);
  // Firefox cannot lay out more.
  expect(scrolling.heightPx).toBeLessThan(17_000_000);
  for (const row of [0, 1, total / 2, total - 1]) {
    const scrollPx = Math.max(0, Math.min(scrolling.reveal(row, 0), scrolling.heightPx - viewPx));
    const topPx = (row - scrolling.rowAt(scrollPx)) * ROW_PX;
    expect(topPx).toBeGreaterThanOrEqual(0);
    expect(Math.round(topPx) + ROW_PX).toBeLessThanOrEqual(viewPx);
  }
});

test("an editor that changes nothing saves the same bytes", () => {
  const text = fc.string({ unit: fc.constantFrom("a", "\r", "\n", "\r\n", "\ufeff", "é", "\0") });
  const bytes = fc.oneof(fc.uint8Array(), text).map((each) => Buffer.from(each));
  const property = fc.property(bytes, (stored) => {
    const { encoding, content } = toValue(stored);
    // A text field of a browser does this.
    const edited = content.replace(/\r\n?/gu, "\n");
    expect(toBytes({ encoding, content: edited })).toEqual(stored);
  });
  fc.assert(property, { numRuns: 500 });
  expect(toValue(Buffer.from("a\r\nb"))).toEqual({ encoding: "crlf", content: "a\nb" });
});

test.each(["aGk", "aGk=!", "hello world"])("'%s' is refused as Base64", (content) => {
  expect(() => toBytes({ encoding: "base64", content })).toThrow("not Base64");
});

test("a preview is one short line, and only of text", () => {
  expect(previewOf(Buffer.from("{\n  a\n}"))).toBe("{ a }");
  expect(previewOf(Buffer.alloc(500, "x"))).toHaveLength(120);
  expect(previewOf(Buffer.from([0xff]))).toBeNull();
});

test("a user's name stays one name in the audit log", () => {
  expect(auditName("system:serviceaccount:a,b")).toBe("console/system%3Aserviceaccount%3Aa%2Cb");
});
