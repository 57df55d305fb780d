/** What a reader of changes may miss once the ACL history has dropped entries. */
import { expect, test } from "vitest";
import { FormerAcls } from "../../src/tree/access/former-acls.ts";
import type { Acl } from "../../src/wire/index.ts";

const aclOf = (id: string): readonly Acl[] => [{ perms: 31, id: { scheme: "sasl", id } }];
const SHOP = aclOf("shop");
const BANK = aclOf("bank");

function deleteMany(history: FormerAcls, top: string, acl: (index: number) => readonly Acl[]) {
  for (let index = 0; index < 25_000; index++) {
    const untilZxid = BigInt(index + 10);
    history.add({ path: `${top}/n${index}`, czxid: 1n, acl: acl(index), untilZxid, isLast: true });
  }
}

test.each(["", "/teams", "/a/b/c/d"])("deletions in %s/shop concern no neighbour", (top) => {
  const history = new FormerAcls();
  history.add({ path: `${top}/bank/a`, czxid: 1n, acl: BANK, untilZxid: 9n, isLast: true });
  deleteMany(history, `${top}/shop`, () => SHOP);
  expect(history.missedFrom(`${top}/bank`, 5n)).toEqual([BANK]);
  expect(history.missedFrom(`${top}/shop`, 5n)).toEqual([SHOP]);
  expect(history.missedFrom(`${top}/shop/n7`, 5n)).toEqual([SHOP]);
  expect(history.missedFrom(top || "/", 5n)).toEqual([BANK, SHOP]);
});

test("an ACL that two subtrees had counts for both", () => {
  const history = new FormerAcls();
  history.summarise("/teams/shop/a", SHOP, 9n);
  history.summarise("/teams/bank/a", SHOP, 7n);
  for (const team of ["shop", "bank"])
    expect(history.missedFrom(`/teams/${team}`, 5n)).toEqual([SHOP]);
});

test("a team with too many ACLs loses only its own history", () => {
  const history = new FormerAcls();
  history.summarise("/teams/bank/a", BANK, 9n);
  deleteMany(history, "/teams/shop", (index) => aclOf(`user${index}`));
  expect(history.missedFrom("/teams/bank", 5n)).toEqual([BANK]);
  expect(history.missedFrom("/teams/shop/n0", 5n)).toEqual([null]);
  expect(history.missedFrom("/", 5n).length).toBeLessThan(2500);
});

test("too many ACLs all over the tree end the whole history", () => {
  const history = new FormerAcls();
  deleteMany(history, "", (index) => aclOf(`user${index}`));
  expect(history.missedFrom("/n0", 5n)).toEqual([null]);
  expect(history.missedFrom("/", 25_010n)).toEqual([]);
});
