/** The comparison of facts lets additions pass, and finds removals and changes. */
import { expect, test } from "vitest";
import { keepsWord } from "./offers/commands.ts";
import { keepsField } from "./offers/schemas.ts";
import { findBreaks, typesOf, valuesOf } from "./support/facts.ts";

test("additions pass, and removals and changes are named", () => {
  const recorded = { kept: 1, changed: 1, removed: 1, declined: null };
  expect(findBreaks(recorded, { kept: 1, changed: 2, added: 1 })).toEqual([
    "changed was 1, and is 2",
    "removed is gone",
  ]);
});

test("a field of JSON may be null, but keeps its name and its type", () => {
  const recorded = typesOf("x", { list: [{ id: 1, lag: 0, name: "a" }] });
  const later = typesOf("x", { list: [{ id: "1", lag: null, more: true }] });
  expect(findBreaks(recorded, later)).toEqual([
    'x.list[].id was "(number)", and is "(string)"',
    "x.list[].name is gone",
  ]);
});

test("a result keeps its values, except those that differ between runs", () => {
  const recorded = valuesOf("x", { perms: 31, ctimeMs: 1 });
  const later = valuesOf("x", { perms: 1, ctimeMs: 2 });
  expect(findBreaks(recorded, later)).toEqual(["x.perms was 31, and is 1"]);
});

test.for([
  [{ type: "string" }, { type: ["string", "integer"] }],
  [{ enum: ["a"] }, { enum: ["a", "b"] }],
  [{ enum: ["a"] }, {}],
  [{ required: ["a"] }, {}],
  [{ minimum: 1 }, { minimum: 0 }],
  [{ maxLength: 9 }, {}],
  [{}, { default: 3 }],
])("a field may go from %j to %j, and not back", ([narrow, wide]) => {
  expect([keepsField(narrow, wide), keepsField(wide, narrow)]).toEqual([true, false]);
});

test.for([{ wordsMin: 1 }, { wordsMax: 1 }, { mandatory: ["--token"] }])(
  "a command may lose the demand %j, and not get it",
  (demand) => {
    const wide = { wordsMin: 0, wordsMax: 2 };
    const narrow = { ...wide, ...demand };
    expect([keepsWord(narrow, wide), keepsWord(wide, narrow)]).toEqual([true, false]);
  },
);
