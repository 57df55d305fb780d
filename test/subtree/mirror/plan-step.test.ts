/** The steps by which a copy gets other data and another ACL. */
import { expect, test } from "vitest";
import { planStep, type SeenNode } from "../../../src/subtree/mirror/plan-step.ts";
import { Identity } from "../../../src/subtree/rules/index.ts";
import { Perms, isSameAcl, type Acl, type Stat } from "../../../src/wire/index.ts";
import { scaled } from "../../support/scale.ts";
import { fc } from "../../support/seeded-fast-check.ts";

const users = ["ann", "bob", "anyone"];
const ids = users.map((id) => ({ scheme: id === "anyone" ? "world" : "sasl", id }));
const entries = fc.record({
  perms: fc.constantFrom(Perms.read, Perms.write, Perms.all),
  id: fc.constantFrom(...ids),
});
const acls = fc.array(entries, { minLength: 1, maxLength: 3 });
const stat = { ephemeralOwner: 0n, mzxid: 1n, aversion: 0 } as Stat;
const writer = new Identity([{ scheme: "super", id: "" }]);
const conditions = { policy: "keep", writer, fills: false } as const;
const receipt = { value: { mzxid: null, aversion: 0 }, stat };

function readers(acl: readonly Acl[]): string[] {
  const names = acl
    .filter(({ perms, id }) => (perms & Perms.read) !== 0 && id.scheme !== "auth")
    .map(({ id }) => id.id);
  return names.includes("anyone") ? users : names;
}

test("three steps suffice, and none empties the value or shows it to somebody who may not read it", () => {
  const property = fc.property(acls, acls, (before, after) => {
    const original = { data: Buffer.from("new"), acl: after, stat, storedOwner: 0n };
    const allowed = new Map([
      ["old", readers(before)],
      ["new", readers(after)],
    ]);
    let copy: SeenNode = { data: Buffer.from("old"), acl: before, stat, storedOwner: 0n };
    for (let count = 0; count < 3; count++) {
      const { step } = planStep({ original, copy, receipt }, conditions);
      if (step?.type === "setData") copy = { ...copy, data: step.data };
      if (step?.type === "setAcl") copy = { ...copy, acl: step.acl };
      expect(allowed.get(String(copy.data))).toEqual(expect.arrayContaining(readers(copy.acl)));
    }
    expect(String(copy.data)).toBe("new");
    expect(isSameAcl(copy.acl, after)).toBe(true);
  });
  fc.assert(property, { numRuns: scaled(2000) });
});
