/** Wrong arguments, as plain JavaScript may pass them, are refused by name and send nothing. */
import { once } from "node:events";
import { expect, test } from "vitest";
import { EnsembleClient, connect, digestAcl, is, toJson } from "../../src/client/index.ts";
import { OpCode } from "../../src/wire/index.ts";
import { connectClient } from "./support/fake-client.ts";
import { FakeTransport } from "./support/fake-transport.ts";
import { int } from "./support/server-bytes.ts";

type Untyped = Record<string, (...values: unknown[]) => unknown>;

const { signal } = new AbortController();
const watcher = (): void => undefined;

test.each<[string, unknown[], string]>([
  ["create", ["/a", "", { mode: "EPHEMERAL" }], "(did you mean 'ephemeral'?)"],
  ["create", ["/a", "", { ephemeral: true }], "'ephemeral' is unknown"],
  ["create", ["/a", { mode: "ephemeral" }], "'data' is an object"],
  ["create", ["/a", "", { mode: "ephemeral", sequence: true }], "'sequence' is unknown"],
  ["create", ["/a", "", { colour: "red" }], "'colour' is unknown"],
  ["create", ["/a", ["a", "b"]], "'data' is an array"],
  ["create", [undefined, "", { protected: true }], "'path' is undefined"],
  ["create", ["/a", "", { parents: true }], "'parents' is true"],
  ["create", ["/a", "", { acl: [{ perms: "r", id: {} }] }], `'acl[0].perms' is "r"`],
  ["createWithStat", ["/a", "", "ephemeral"], "'options' is a string"],
  ["createOrSet", ["/a", "", { mode: "ephemeral" }], "'mode' is unknown"],
  ["ensurePath", [7], "'path' is 7"],
  ["setData", ["/a"], "'data' is undefined"],
  ["setData", ["/a", "", "3"], `'version' is "3"`],
  ["setData", ["/a", "", NaN], "'version' is NaN"],
  ["setJson", ["/a", undefined], "'value' is not JSON-serializable"],
  ["delete", ["/a", { recursive: true }], "'recursive' is unknown"],
  ["delete", ["/a", 2 ** 32], "'version' is 4294967296"],
  ["deleteSubtree", ["/"], "is reserved"],
  ["deleteSubtree", ["/zookeeper", { keepRoot: true }], "is reserved"],
  ["deleteSubtree", ["/a", { keeproot: true }], "(did you mean 'keepRoot'?)"],
  ["getData", ["/a", signal], "'options' is an AbortSignal"],
  ["getData", ["/a", { watch: true }], "'watch' is true"],
  ["getChildren", ["/a", watcher], "'options' is a function"],
  ["exists", [null], "'path' is null"],
  ["sync", ["/", { signal: 500 }], "'signal' is 500"],
  ["setAcl", ["/a", "world:anyone:r"], "'acl' is a string"],
  ["addWatch", ["/a"], "'watcher' is undefined"],
  ["watch", ["/a", { recursive: "yes" }], `'recursive' is "yes"`],
  ["removeWatcher", ["/a"], "'watcher' is undefined"],
  ["removeWatches", ["/a", "child"], `'which' is "child"`],
  ["multi", [[{ type: "remove", path: "/a" }]], `'ops[0].type' is "remove"`],
  ["multi", [[{ type: "delete", path: "/a", versoin: 1 }]], "'ops[0].versoin' is unknown"],
  ["multi", [[{ type: "setData", path: "/a" }]], "'ops[0].data' is missing"],
  ["reconfigure", [{ members: ["a"], add: ["b"] }], "'change.add' is an array"],
  ["reconfigure", [{ remove: [1] }, { fromVersion: 3 }], "'fromVersion' is 3"],
  ["addAuth", ["digest"], "'auth' is undefined"],
  ["onState", ["connected"], "'listener' is a string"],
  ["whoAmI", [{ timeout: 1 }], "'timeout' is unknown"],
])("%s(%j) is refused: %s", async (method, values, text) => {
  const { client, transport, timers } = await connectClient();
  const call = async (): Promise<unknown> => (client as unknown as Untyped)[method]!(...values);
  const expected = { code: "badArguments", message: expect.stringContaining(text) };
  await expect(call()).rejects.toMatchObject(expected);
  await timers.settle();
  expect(transport.last.takeRequests()).toEqual([]);
});

test.each<[unknown, object, string]>([
  [["zk1", "zk2"], {}, "'connectString' is an array"],
  [undefined, {}, "'connectString' is undefined"],
  ["zk1", { sessionTimeoutMs: NaN }, "'sessionTimeoutMs' is NaN"],
  ["zk1", { sessionTimeoutMs: "5000" }, `'sessionTimeoutMs' is "5000"`],
  ["zk1", { sessionTimeout: 5000 }, "(did you mean 'sessionTimeoutMs'?)"],
  ["zk1", { renewSession: "false" }, `'renewSession' is "false"`],
  ["zk1", { auth: "alice:hunter2" }, "'auth' is a string: expected an array"],
  ["zk1", { logger: {} }, "'logger.debug' is undefined"],
  ["zk1", { sasl: { mechanism: "kerberos", keyTab: "k" } }, "'sasl.keyTab' is unknown"],
  ["zk1", { tls: { key: "no key" } }, "'tls' cannot be used"],
  ["zk1", { tls: { ca: "ca.pem" } }, "must be PEM text"],
])("connect(%j, %j) is refused: %s", async (target, options, text) => {
  const transport = new FakeTransport();
  const all = { ...options, transport };
  const expected = { code: "badArguments", message: expect.stringContaining(text) };
  await expect(connect(target as string, all)).rejects.toMatchObject(expected);
  expect(() => new EnsembleClient(target as string, all)).toThrow(text);
});

test("options may take the place of a version, and undefined is the default", async () => {
  const { client, transport, timers } = await connectClient();
  void client.setData("/a", "", { signal });
  void client.delete("/a", { signal });
  void client.setAcl("/a", [], { signal });
  void client.create("/a", undefined, { mode: undefined } as object);
  await timers.settle();
  expect(transport.last.takeRequests().map(({ op, body }) => [op, body.subarray(-4)])).toEqual([
    [OpCode.setData, int(-1)],
    [OpCode.delete, int(-1)],
    [OpCode.setACL, int(-1)],
    [OpCode.create, int(0)],
  ]);
});

test("an object that has options among other things is taken, with a warning", async () => {
  const { client, transport, timers } = await connectClient();
  const warned = once(process, "warning");
  const job = { invoice: 7, mode: "ephemeral" } as const;
  void client.create("/a", "", job);
  await timers.settle();
  expect(transport.last.takeRequests()[0]?.body.subarray(-4)).toEqual(int(1));
  expect(String(await warned)).toContain("Ignoring unknown option 'invoice'");
});

test.each(["", "a/b", ".", "..", "a\0", undefined, 3])("%j is no name of a node", (name) => {
  expect(is.name(name, "id")).toMatch(/^'id' is .*: expected a znode name, but it/u);
  expect(is.name("api-0.shop", "id")).toBeUndefined();
});

test("toJson writes a bigint as digits, and refuses what JSON would lose", () => {
  expect(toJson({ token: 2n ** 60n })).toBe('{"token":"1152921504606846976"}');
  for (const value of [watcher, { n: NaN }, [new Map([[1, 2]])]]) {
    expect(() => toJson(value)).toThrow("'value' is not JSON-serializable");
  }
});

test("digestAcl has ZooKeeper's hash", () => {
  const id = { scheme: "digest", id: "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" };
  expect(digestAcl("super", "test")).toEqual({ perms: 31, id });
  expect(() => digestAcl("a:b", "c")).toThrow("'user'");
});
