import { expect, test } from "vitest";
import { isSameAcl } from "../../src/wire/index.ts";

const ann = { perms: 1, id: { scheme: "sasl", id: "ann" } };
const bob = { perms: 1, id: { scheme: "sasl", id: "bob" } };

test.each([
  ["the same entries", [ann, bob], true, true],
  ["another order", [bob, ann], true, false],
  ["a repeated entry", [ann, bob, ann], true, false],
  ["fewer entries", [ann], false, false],
  ["other permissions", [ann, { ...bob, perms: 3 }], false, false],
])("compares ACLs with %s", (_, other, inAnyOrder, inOrder) => {
  expect(isSameAcl([ann, bob], other)).toBe(inAnyOrder);
  expect(isSameAcl([ann, bob], other, { ordered: true })).toBe(inOrder);
});
