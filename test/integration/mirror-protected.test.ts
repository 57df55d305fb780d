/** `import` and `mirror` at a target with `ensemble.acl.inherit`. */
import { beforeEach, expect, test } from "vitest";
import { registerSubtree } from "../../src/cli/index.ts";
import { Perms, openAcl, type Acl } from "../../src/wire/index.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { startLeader } from "./support/in-process-server.ts";
import { Site, mirrorOnce, soon, startMirror } from "./support/mirror-site.ts";

const closed = [{ perms: Perms.all, id: { scheme: "ip", id: "127.0.0.1" } }];
const readable = [...closed, { perms: Perms.read, id: { scheme: "world", id: "anyone" } }];
const writable = [{ perms: Perms.all & ~Perms.admin, id: { scheme: "world", id: "anyone" } }];

let source: Site;
let target: Site;

beforeEach(async () => {
  source = await Site.start({ "/app/a": "1", "/app/a/b": "2" });
  const port = await startLeader("ensemble.acl.inherit=/shop\nadmin.enableServer=false");
  target = await Site.at(`127.0.0.1:${port}`);
  await target.client.setAcl("/", readable);
  for (const path of ["/shop", "/shop2"]) await target.client.create(path, "", { acl: closed });
});

async function tryImport(chroot: string, ...words: string[]) {
  const file = `${temporaryFolder()}/app.jsonl`;
  await runCommands([registerSubtree], ["export", "/app", "-s", source.servers, "-o", file]);
  const line = ["import", file, "-s", target.servers + chroot, ...words];
  return runCommands([registerSubtree], line);
}

async function importApp(chroot: string, ...words: string[]) {
  const result = await tryImport(chroot, ...words);
  expect(result.error).toBeUndefined();
  return result;
}

async function expectAcls(root: string, acl: readonly Acl[]): Promise<void> {
  for (const place of ["", "/a", "/a/b"]) expect(await target.acl(root + place)).toEqual(acl);
}

test.each([
  ["", "/shop"],
  ["", "/shop/app"],
  ["/shop", "/app"],
])("an import with chroot '%s' to %s opens nothing, and warns", async (chroot, to) => {
  await importApp(chroot, "--to", to);
  const { lines, remarks } = await importApp(chroot, "--to", to);
  expect(lines).toEqual(["Imported: 0 created, 0 changed, 0 deleted, 3 unchanged"]);
  expect(remarks).toEqual([expect.stringMatching(/^warning: .* 3 znodes.*--allow-open/u)]);
  await expectAcls(chroot + to, closed);
});

test("an import keeps the ACL of an ancestor, and grants no public read access", async () => {
  await importApp("", "--to", "/");
  expect(await target.acl("/")).toEqual(readable);
  await source.client.setAcl("/app", readable);
  await importApp("", "--to", "/shop");
  await expectAcls("/shop", closed);
});

test("an import opens other paths, and protected ones in one run with --allow-open", async () => {
  await importApp("", "--to", "/shop2");
  await expectAcls("/shop2", openAcl);
  await importApp("", "--to", "/shop", "--allow-open");
  await expectAcls("/shop", openAcl);
});

test("a mirror copies data and restrictive ACLs, opens nothing, and warns once", async () => {
  const options = { target: target.end("/shop/app"), rescanMs: 50 };
  await mirrorOnce(source, target, options);
  const { status, events } = await mirrorOnce(source, target, options);
  expect(status.report()).toMatchObject({ created: 0, changed: 0, problemCount: 0 });
  expect(events.filter(({ event }) => event === "protected")).toHaveLength(1);
  await startMirror(source, target, options).reaches("following");
  await source.client.setData("/app/a", "new");
  await soon(() => target.nodes("/shop/app")).toMatchObject({ "/shop/app/a": "new" });
  await expectAcls("/shop/app", closed);
  const other = [{ perms: Perms.all, id: { scheme: "ip", id: "127.0.0.0/8" } }];
  await source.client.setAcl("/app/a", other);
  await soon(() => target.acl("/shop/app/a")).toEqual(other);
});

test.each([{ allowsOpen: true }, { acl: openAcl }])("a mirror opens with %j", async (options) => {
  await mirrorOnce(source, target, { target: target.end("/shop/app"), ...options });
  await expectAcls("/shop/app", openAcl);
});

test("the mirrors' state directory gets the ACL of a restricted root", async () => {
  await mirrorOnce(source, target, { target: target.end("/shop/app") });
  expect(await target.acl("/ensemble-mirror")).toEqual(readable);
  expect(await target.acl("/ensemble-mirror/%2Fshop%2Fapp/switch")).toEqual(readable);
  await source.client.setAcl("/", readable);
  await mirrorOnce(source, source, { target: source.end("/copy") });
  expect(await source.acl("/ensemble-mirror")).toEqual(readable);
});

test.each(["--delete-extra", "--only-missing"])(
  "new public znodes inherit in import %s",
  async (flag) => {
    for (const path of ["/app", "/app/a/b"]) await source.client.setAcl(path, writable);
    const { remarks } = await importApp("", "--to", "/shop/app", flag);
    expect(remarks).toEqual([expect.stringMatching(/^warning: .* 3 znodes/u)]);
    await expectAcls("/shop/app", closed);
    const { lines } = await importApp("", "--to", "/shop/app", flag);
    expect(lines).toEqual(["Imported: 0 created, 0 changed, 0 deleted, 3 unchanged"]);
  },
);

test("new public znodes inherit in a mirror, which overwrites the team's root safely", async () => {
  await source.client.setAcl("/app/a", writable);
  await source.client.setData("/app", "differs");
  const options = { target: target.end("/shop"), onConflict: "overwrite" } as const;
  await mirrorOnce(source, target, options);
  await expectAcls("/shop", closed);
  const { status } = await mirrorOnce(source, target, options);
  expect(status.report()).toMatchObject({ created: 0, changed: 0, problemCount: 0 });
  await startMirror(source, target, options).reaches("following");
  const paths = ["/app/new", "/app/new/a", "/app/new/a/b"];
  await source.client.multi(
    paths.map((path) => ({ type: "create", path, data: "", acl: writable })),
  );
  await soon(() => target.nodes("/shop")).toHaveProperty(["/shop/new/a/b"]);
  await expectAcls("/shop/new", closed);
});

test("an import does not let everybody write to a protected znode, even without READ", async () => {
  await source.client.setAcl("/app", [...closed, { ...openAcl[0]!, perms: Perms.write }]);
  await importApp("", "--to", "/shop");
  await expectAcls("/shop", closed);
});

test("an import that creates the listed znode warns that it is public", async () => {
  await target.client.delete("/shop");
  await target.client.setAcl("/", openAcl);
  const { remarks } = await importApp("", "--to", "/shop");
  expect(remarks).toEqual([expect.stringContaining("warning: the new znode '/shop' is public")]);
  expect((await importApp("", "--to", "/other")).remarks).toEqual([]);
});

test.each(["/shop", "/shop/x/app"])(
  "a mirror to %s warns if it creates the listed znode",
  async (to) => {
    await target.client.delete("/shop");
    await target.client.setAcl("/", openAcl);
    const { events } = await mirrorOnce(source, target, { target: target.end(to) });
    expect(events.filter((event) => "path" in event)).toEqual([
      { event: "exposed", path: "/shop" },
    ]);
  },
);

test("a listed znode that a mirror creates as a parent gets the ACL above it", async () => {
  await target.client.delete("/shop");
  await mirrorOnce(source, target, { target: target.end("/shop/x/app") });
  expect(await target.acl("/shop")).toEqual(readable);
  await expectAcls("/shop/x/app", readable);
});

test("an import names the missing ADMIN permission", async () => {
  await target.client.setAcl(
    "/shop",
    closed.map(({ id }) => ({ id, perms: Perms.all & ~Perms.admin })),
  );
  const { error } = await tryImport("", "--to", "/shop", "--allow-open");
  expect(String(error)).toContain("requires the ADMIN permission");
});
