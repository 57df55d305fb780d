/** Which unanswered reads hold back a write of an exactly-once client. */
import { expect, onTestFinished, test, vi } from "vitest";
import type { EnsembleClient } from "../../src/client/index.ts";
import { ReadIndex } from "../../src/client/session/overtaken-reads.ts";
import { ErrorCode } from "../../src/wire/index.ts";
import { openClient } from "./support/fake-client.ts";
import { acceptedWithKey, reply } from "./support/server-bytes.ts";

const ignore = () => undefined;
const calls: Record<string, (client: EnsembleClient, path: string) => Promise<unknown>> = {
  get: (client, path) => client.getData(path),
  list: (client, path) => client.getChildren(path),
  count: (client, path) => client.countDescendants(path),
  ephemerals: (client, path) => client.getEphemerals(path),
  watch: (client, path) => client.addWatch(path, ignore),
  watchTree: (client, path) => client.addWatch(path, ignore, { recursive: true }),
  config: (client) => client.getConfig(),
  set: (client, path) => client.setData(path, ""),
  delete: (client, path) => client.delete(path),
  append: (client, path) => client.create(path, "", { mode: "ephemeralSequential" }),
  multiCheck: (client, path) => client.transaction().check(path).setData("/x", "").commit(),
  multiSet: (client, path) => client.transaction().check("/x").setData(path, "").commit(),
  multiDelete: (client, path) => client.transaction().check("/x").delete(path).commit(),
  reconfig: (client) => client.reconfigure({ remove: [3] }),
};

/** Makes the calls, and returns how many leave at once, and then after each reply. */
async function batchesOf(...lines: string[]): Promise<number[]> {
  const { client, transport, timers } = await openClient("a", { exactlyOnce: true });
  transport.last.accept(acceptedWithKey());
  for (const [name, path] of lines.map((line) => line.split(" ")))
    calls[name!]!(client, path!).catch(ignore);
  const batches = [];
  for (let xid = 1; xid <= lines.length; xid++) {
    await timers.settle();
    batches.push(transport.last.takeRequests().length);
    transport.last.handlers.received(reply(xid, { err: ErrorCode.noNode }));
  }
  return batches;
}

test.each([
  ["get /a", "set /a"],
  ["get /a", "delete /a/b"],
  ["get /a", "multiSet /a"],
  ["list /a", "multiDelete /a/b"],
  ["list /a", "append /a/"],
  ["get /a/n-0000000007", "append /a/n-"],
  ["get /zookeeper/quota/a/zookeeper_stats", "set /a/b"],
  ["count /", "delete /a/b/c"],
  ["count /a", "delete /a"],
  ["ephemerals /a/n", "append /a/n-"],
  ["ephemerals /a/n-00", "append /a/n-"],
  ["watch /a", "delete /a/b"],
  ["watchTree /a", "set /a/b/c"],
  ["config", "reconfig"],
])("'%s' holds back '%s'", async (...lines) => {
  expect(await batchesOf(...lines)).toEqual([1, 1]);
});

test.each([
  ["get /a", "set /b"],
  ["get /a", "delete /b"],
  ["list /a", "set /a/b"],
  ["list /a", "multiSet /a/b"],
  ["get /a", "multiCheck /a"],
  ["count /a", "delete /ab/c"],
  ["watch /a", "delete /a/b/c"],
  ["watchTree /a", "set /ab"],
])("'%s' does not hold back '%s'", async (...lines) => {
  expect(await batchesOf(...lines)).toEqual([2, 0]);
});

test("a write leaves with the last reply that it could change, and nothing overtakes it", async () => {
  const lines = ["get /a", "set /b", "get /a", "get /c", "set /a", "get /d", "set /c"];
  expect(await batchesOf(...lines)).toEqual([4, 0, 0, 2, 1, 0, 0]);
});

test("a write is looked up once, however many replies it waits for", async () => {
  const lookUp = vi.spyOn(ReadIndex.prototype, "lastChangedBy");
  onTestFinished(() => lookUp.mockRestore());
  expect(await batchesOf("get /b", "get /c", "get /a", "multiSet /a")).toEqual([3, 0, 0, 1]);
  expect(lookUp).toHaveBeenCalledOnce();
});
