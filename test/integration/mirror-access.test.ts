/** Who may use the znodes that a mirror creates beside its copies: their parents, and its state. */
import { beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { digestAcl, type EnsembleClient } from "../../src/client/index.ts";
import { Perms, openAcl } from "../../src/wire/index.ts";
import { eventually } from "../support/eventually.ts";
import { Server, runMirror } from "./support/copy-tools.ts";

const STATES = "/ensemble-mirror";
const root = "/prod/eu/app";
const me = digestAcl("me", "secret");
const team = digestAcl("team", "secret");
const anyoneReads = { ...openAcl[0]!, perms: Perms.read };
const noAuth = { code: "noAuth" };

let source: Server;
let target: Server;

beforeEach(async () => {
  [source, target] = [await Server.start(), await Server.start()];
  await source.admin.create(root, "1", { parents: "persistent" });
});

function mirrorAs(user: string | null, path = root): Promise<void> {
  return runMirror({ source, target, root: path, user });
}

function clientOf(user: string | null): EnsembleClient {
  const client = target.connect(user);
  onTestFinished(() => client.close());
  return client;
}

async function aclAt(path: string) {
  return (await target.admin.getAcl(path)).acl;
}

async function expectNoPublicCreate(...parents: string[]): Promise<void> {
  const anyone = clientOf(null);
  for (const parent of parents) {
    await expect(anyone.create(`${parent}/new`), parent).rejects.toMatchObject(noAuth);
  }
}

describe("below an open root", () => {
  test.each([
    ["closed", "me", [me]],
    ["read-only", "me", [anyoneReads]],
    ["read-only", "super", [anyoneReads]],
  ])("others cannot replace a %s copy that '%s' has made", async (_, user, acl) => {
    await source.admin.setAcl(root, acl);
    await mirrorAs(user);
    expect(await aclAt(root)).toEqual(acl);
    await expect(clientOf(null).delete(root)).rejects.toMatchObject(noAuth);
    await expectNoPublicCreate("/prod", "/prod/eu");
  });

  test("the parents get the ACL of --acl", async () => {
    await runMirror({ source, target, root, user: "me" }, { acl: [me, team] });
    expect(await aclAt("/prod")).toEqual([me, team]);
  });

  test("an open copy has open parents, which another identity's mirror can use", async () => {
    await source.admin.create("/prod/eu/other");
    await mirrorAs("me");
    await mirrorAs("team", "/prod/eu/other");
    for (const path of ["/prod", "/prod/eu", STATES]) expect(await aclAt(path)).toEqual(openAcl);
  });

  test("others can neither read, change nor delete the state of a mirror with a login", async () => {
    await mirrorAs("me");
    const other = clientOf("team");
    const state = `${STATES}/${encodeURIComponent(root)}`;
    await expect(other.getData(`${state}/progress`)).rejects.toMatchObject(noAuth);
    await expect(other.setData(`${state}/switch`, "")).rejects.toMatchObject(noAuth);
    await expect(other.delete(`${state}/switch`)).rejects.toMatchObject(noAuth);
    await expect(other.delete(state)).rejects.toMatchObject({ code: "notEmpty" });
    await expectNoPublicCreate(`${state}/lock`, `${state}/receipts/0`);
  });
});

describe("below a restricted root", () => {
  test.each([
    ["all permissions", Perms.all],
    ["only CREATE", Perms.create],
    ["only CREATE and READ", Perms.create | Perms.read],
  ])("a mirror with %s there opens nothing but its copy", async (_, perms) => {
    await target.admin.setAcl("/", [{ ...me, perms }, team]);
    await mirrorAs("me");
    expect(await aclAt(root)).toEqual(openAcl);
    await expectNoPublicCreate("/prod", "/prod/eu", STATES);
  });

  test("the root's identities can add a mirror", async () => {
    await target.admin.setAcl("/", [me, team]);
    await source.admin.create("/prod/eu/other");
    await mirrorAs("me");
    await mirrorAs("team", "/prod/eu/other");
    await expectNoPublicCreate("/prod/eu", STATES);
  });

  test("the state of a mirror without a login is restricted too", async () => {
    const local = { perms: Perms.all, id: { scheme: "ip", id: "127.0.0.1" } };
    await target.admin.setAcl("/", [local]);
    await mirrorAs(null);
    expect(await aclAt(`${STATES}/${encodeURIComponent(root)}/switch`)).toEqual([local]);
  });

  test("a superuser's mirror does not undo closeRoot", async () => {
    const tenants = ["closeRoot=true", "shop.path=/shop", "shop.password=secret"];
    target = await Server.start([], tenants);
    await eventually("the tenant is ready", async () => !!(await target.admin.exists("/shop")));
    await mirrorAs("super");
    await expectNoPublicCreate("/prod", "/prod/eu", STATES);
  });

  test("the copy inherits a team's identity that is hidden from the mirror", async () => {
    target = await Server.start(["ensemble.acl.inherit=/prod"]);
    const acl = [{ ...me, perms: Perms.all & ~Perms.admin }, team];
    await target.admin.create("/prod", "", { acl });
    await mirrorAs("me");
    expect(await aclAt(root)).toEqual(acl);
  });

  test("a mirror goes on with the open znodes that it has", async () => {
    await mirrorAs(null);
    await target.admin.setAcl("/", [team]);
    await source.admin.setData(root, "2");
    await mirrorAs("me");
    await mirrorAs(null);
    expect((await target.admin.getText(root)).text).toBe("2");
    for (const path of ["/prod", STATES]) expect(await aclAt(path)).toEqual(openAcl);
  });
});
