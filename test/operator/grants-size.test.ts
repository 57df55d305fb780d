/** Whatever the teams' passwords are, the grants that the operator accepts fit the members' Secret. */
import { expect, test } from "vitest";
import { findGrantsExcess } from "../../src/operator/reconcile/size-limits.ts";
import { textsOf } from "../../src/operator/tenants/member-secret.ts";
import { ownerWith } from "./desired/support/owner.ts";

function ownerOf(identityLength: number) {
  const tenants = Array.from({ length: 200 }, (_, index) => ({
    ...{ namespace: `${index}`.padEnd(63, "a"), name: "a".repeat(63), path: `/team${index}` },
    identities: ["a", "b", "c", "d"].map((one) => `sasl:${index}`.padEnd(identityLength, one)),
  }));
  return ownerWith({ tenancy: { tenants } });
}

test.each(["a", "'", "#"])("with passwords of %s", (character) => {
  let length = 512;
  expect(findGrantsExcess(ownerOf(length).ensemble)).toContain("at most 768 KiB");
  while (findGrantsExcess(ownerOf(length).ensemble) !== null && length > 32) length -= 32;
  const owner = ownerOf(length);
  expect(findGrantsExcess(owner.ensemble)).toBeNull();
  const password = character.repeat(128);
  const login = {
    ...{ uid: crypto.randomUUID(), generation: 2 ** 31, overlapFromMs: 2 ** 45 },
    ...{ password, previousPassword: password },
  };
  const users = owner.ensemble.spec.tenancy!.tenants!.map((one) => `${one.namespace}.${one.name}`);
  const logins = Object.fromEntries(users.map((user) => [user, login]));
  const records = { salt: "0".repeat(48), logins, revoked: Array(2000).fill("0".repeat(16)) };
  const texts = Object.values(textsOf({ owner, records }));
  expect(Buffer.byteLength(texts.join(""))).toBeLessThan(1024 * 1024);
});
