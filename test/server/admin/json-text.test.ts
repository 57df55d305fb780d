import { describe, expect, test } from "vitest";
import { Double } from "../../../src/server/admin/java-text.ts";
import { formatJson, streamJson } from "../../../src/server/admin/json-text.ts";

describe("formatJson()", () => {
  test("formats JSON as ZooKeeper does, with all digits of 64-bit numbers", () => {
    const value = {
      id: -(2n ** 63n),
      mean: new Double(2),
      unknown: new Double(Number.NaN),
      list: [2n ** 63n - 1n, { a: "x" }],
      none: [],
      empty: {},
    };
    expect(formatJson({ ...value, error: null, absent: undefined })).toBe(
      `{
  "id" : -9223372036854775808,
  "mean" : 2.0,
  "unknown" : "NaN",
  "list" : [ 9223372036854775807, {
    "a" : "x"
  } ],
  "none" : [ ],
  "empty" : { },
  "error" : null
}`,
    );
  });

  test("escapes control characters", () => {
    expect(formatJson("a\u0000\u001b\n")).toBe(String.raw`"a\u0000\u001b\n"`);
  });
});

test("streamJson() yields one item at a time, and takes a Map for an object", () => {
  const ids = Array.from({ length: 1000 }, (_, index) => BigInt(index));
  const lists = new Map(ids.map((id) => [id, id === 0n ? ids : [{}, []]]));
  const parts = [...streamJson({ lists })].map((part) => part ?? "");
  expect(Math.max(...parts.map(({ length }) => length))).toBeLessThan(20);
  expect(parts.join("")).toBe(formatJson({ lists: Object.fromEntries(lists) as object }));
  expect(parts.join("")).toContain('999 ],\n    "1" : [ { }, [ ] ],\n');
});
