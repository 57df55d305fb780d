/** The client's calls of several requests, and failures that only a real server shows. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { Perms, connect, digestAcl, openAcl, toJson } from "../../src/index.ts";
import type { ClientOptions, EnsembleClient } from "../../src/index.ts";
import { reportsOf } from "../client/support/fake-client.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { Cable } from "./support/cable.ts";

const REQUEST_BYTES_MAX = 20_000;

let ensemble: TestEnsemble;
let admin: EnsembleClient;

beforeAll(async () => {
  ensemble = await TestEnsemble.start(1, { "jute.maxbuffer": REQUEST_BYTES_MAX });
  admin = await connect(ensemble.connectString());
});

afterAll(async () => {
  await admin.close();
  await ensemble.dispose();
});

async function open(options: ClientOptions = {}, chroot = ""): Promise<EnsembleClient> {
  const client = await connect(ensemble.connectString() + chroot, options);
  onTestFinished(() => client.close());
  return client;
}

/** Creates 400 nodes with long names, and a deep branch. */
async function plant(root: string): Promise<string[]> {
  await admin.ensurePath(`${root}/a/b/c/d/e`);
  const paths = Array.from({ length: 400 }, (_, at) => `${root}/a/${at}${"x".repeat(200)}`);
  await Promise.all(paths.map((path) => admin.create(path)));
  return paths;
}

describe("deleteSubtree", () => {
  test.each([{}, { requestBytesMax: 2000 }, { outstandingMax: 20 }])(
    "keeps within the limits of the server and of %j",
    async (options) => {
      const client = await open(options);
      await plant("/wide");
      await client.deleteSubtree("/wide");
      expect(await client.exists("/wide")).toBeNull();
      await client.deleteSubtree("/wide");
    },
  );

  test("ends while others create and delete", async () => {
    const [one, other] = [await open({ requestBytesMax: 9000 }), await open()];
    const paths = await plant("/busy");
    const create = async (): Promise<void> => {
      for (let count = 0; count < 20; count++) await admin.create(`/busy/a/b/new-${count}`);
    };
    await Promise.all([
      one.deleteSubtree("/busy"),
      Promise.allSettled([create(), ...paths.slice(-50).map((path) => other.delete(path))]),
    ]);
    expect(await one.exists("/busy")).toBeNull();
  });

  test("goes on after a lost reply, and can keep the root", async () => {
    const cable = new Cable();
    const client = await open({ transport: cable, exactlyOnce: false }, "/kept");
    await admin.ensurePath("/kept/a/leaf");
    void cable.loseReplyTo("leaf").then(() => cable.plugIn());
    await client.deleteSubtree("/", { keepRoot: true });
    expect((await client.getChildren("/")).children).toEqual([]);
  });

  test("names a node that it may not delete", async () => {
    const acl = [{ perms: Perms.read | Perms.create, id: { scheme: "world", id: "anyone" } }];
    await admin.create("/guarded/a", "", { parents: "persistent", parentAcl: acl });
    const expected = { code: "noAuth", path: "/guarded/a" };
    await expect(admin.deleteSubtree("/guarded")).rejects.toMatchObject(expected);
  });
});

test("createOrSet and ensurePath may race, and values come back as text or JSON", async () => {
  const values = [1, 2, 3, 4].map((count) => toJson({ count }));
  const options = { parents: "persistent" } as const;
  await Promise.all(values.map((data) => admin.createOrSet("/set/a/b", data, options)));
  await Promise.all([
    admin.ensurePath("/set/a/b"),
    admin.ensurePath("/"),
    admin.ensurePath("/set"),
  ]);
  const { text, stat } = await admin.getText("/set/a/b");
  expect([values.includes(text), stat.version]).toEqual([true, 3]);
  await admin.setJson("/set/a/b", { token: 5n }, stat.version);
  expect((await admin.getJson("/set/a/b")).value).toEqual({ token: "5" });
  await expect(admin.getJson("/set")).rejects.toThrow("'/set': it has no data");
  await admin.setData("/set", Uint8Array.of(0xff));
  await expect(admin.getText("/set")).rejects.toThrow("its data is not UTF-8");
});

test("parents get the node's ACL only if the node can then be created", async () => {
  const client = await open({ auth: [{ scheme: "digest", auth: "alice:secret" }] });
  const parentAclWith = async (root: string, acl: typeof openAcl): Promise<unknown> => {
    await client.create(`${root}/a/b`, "", { acl, parents: "persistent" });
    return (await client.getAcl(root)).acl;
  };
  const mine = [digestAcl("alice", "secret")];
  expect(await parentAclWith("/mine", mine)).toEqual(mine);
  expect(await parentAclWith("/read", [digestAcl("alice", "secret", Perms.read)])).toEqual(openAcl);
  expect(await parentAclWith("/bobs", [digestAcl("bob", "secret")])).toEqual(openAcl);
  expect((await client.getChildren("/mine")).children).toEqual(["a"]);
  await expect(admin.getData("/mine/a/b")).rejects.toMatchObject({ code: "noAuth" });
});

test("a chroot that does not exist is named", async () => {
  const client = await open({}, "/team/app");
  const message = "the chroot '/team/app' does not exist";
  await expect(client.create("/a")).rejects.toThrow(message);
  await expect(client.ensurePath("/a/b")).rejects.toThrow(message);
  await expect(client.getData("/a")).rejects.toThrow("below the chroot '/team/app'");
});

test("a request above the server's limit fails for good, and the session goes on", async () => {
  const client = await open();
  const { sessionId } = client;
  const data = "x".repeat(REQUEST_BYTES_MAX);
  const expected = { retriable: false, message: expect.stringContaining("jute.maxbuffer") };
  await expect(client.create("/large", data)).rejects.toMatchObject(expected);
  const again = client.create("/large", data, { protected: true });
  await expect(again).rejects.toMatchObject({ ...expected, outcomeUnknown: false });
  await client.create("/large", data.slice(100));
  expect(client.sessionId).toBe(sessionId);
});

test("more watches than fit into one request of the server's are set again", async () => {
  const cable = new Cable();
  const client = await open({ transport: cable });
  const paths = await plant("/watched");
  let events = 0;
  await Promise.all(paths.map((path) => client.getData(path, { watch: () => (events += 1) })));
  cable.pullOut();
  await Promise.all(paths.map((path) => admin.delete(path)));
  cable.plugIn();
  await eventually("all watches fire", () => events === paths.length);
});

test("clients of a server that has lost its data begin anew or end, and say why", async () => {
  const options = { sessionTimeoutMs: 3000, firstConnectTimeoutMs: 30_000 };
  const [client, fixed] = [await open(options), await open({ ...options, renewSession: false })];
  const reports = [reportsOf(client), reportsOf(fixed)];
  const events: string[] = [];
  await plant("/former");
  await client.getData("/former", { watch: ({ type }) => events.push(type) });
  await fixed.sync();
  await admin.close();
  await ensemble.kill();
  await ensemble.wipe(1);
  await ensemble.start("ensemble");
  await eventually("both have noticed", () => events.length > 0 && fixed.hasEnded);
  const loss = { code: "dataInconsistency", message: expect.stringContaining("have lost data") };
  expect([events, ...reports]).toMatchObject([["nodeDeleted"], [loss], [loss]]);
  await client.create("/former");
  await expect(fixed.getData("/")).rejects.toMatchObject({ code: "sessionExpired", cause: loss });
});
