/** Watches and states as iterators, transactions and renewed sessions, on real servers. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { connect, type EnsembleClient, type WatchEvent } from "../../src/index.ts";
import { Cable } from "./support/cable.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";

let ensemble: TestEnsemble;
let admin: EnsembleClient;

beforeAll(async () => {
  ensemble = await TestEnsemble.start(3);
  await ensemble.whenLed();
  admin = await connect(ensemble.connectString());
});

afterAll(async () => {
  await admin.close();
  await ensemble.dispose();
});

test("watch() yields changes, merged, and says when to read again", async () => {
  const cable = new Cable();
  const client = await connect(ensemble.connectString(), { transport: cable });
  await client.create("/watched");
  const events: WatchEvent[] = [];
  const seen = (...types: WatchEvent["type"][]): Promise<void> =>
    eventually(types.join(), () => types.join() === events.map(({ type }) => type).join());
  const stop = new AbortController();
  const reading = (async () => {
    for await (const event of client.watch("/watched", { recursive: true, signal: stop.signal })) {
      events.push(event);
    }
  })();
  await seen("watchSet");
  await client.create("/watched/a");
  await client.delete("/watched/a");
  await seen("watchSet", "nodeCreated", "nodeDeleted");
  cable.pullOut();
  await admin.create("/watched/b");
  cable.plugIn();
  await seen("watchSet", "nodeCreated", "nodeDeleted", "watchSet");
  stop.abort();
  await expect(reading).rejects.toThrow(/aborted/u);
  // The server has no watch any more.
  await expect(client.removeWatches("/watched")).rejects.toMatchObject({ code: "noWatcher" });
  await client.close();
});

test("an expired session is followed by a new one, which keeps the watches", async () => {
  const cable = new Cable();
  const options = { sessionTimeoutMs: 3000, transport: cable };
  const client = await connect(ensemble.connectString(), options);
  const { sessionId, sessionSignal } = client;
  const states: string[] = [];
  client.onState((state) => states.push(state));
  await client.create("/short", "", { mode: "ephemeral" });
  await client.create("/kept", "old");
  const fired: WatchEvent[] = [];
  await client.getData("/kept", { watch: (event) => fired.push(event) });
  cable.pullOut();
  const refused = expect(client.setData("/kept", "late")).rejects.toMatchObject({
    outcomeUnknown: false,
  });
  await admin.sync();
  await eventually("the session ends", async () => (await admin.exists("/short")) === null, 15_000);
  expect(sessionSignal.aborted).toBe(true);
  await admin.setData("/kept", "new");
  cable.plugIn();
  await refused;
  await eventually("a new session", () => client.state === "connected");
  expect(states).toEqual(["disconnected", "expired", "connected"]);
  expect(client.sessionId).not.toBe(sessionId);
  expect(client.sessionSignal.aborted).toBe(false);
  await eventually("the watch fires", () => fired.length > 0);
  expect(fired).toEqual([{ type: "nodeDataChanged", path: "/kept" }]);
  await client.close();
});

test("a transaction is built with typed results", async () => {
  const [made, changed] = await admin
    .transaction()
    .create("/typed", "1")
    .setData("/typed", "2")
    .check("/typed", 1)
    .commit();
  expect([made.path, changed.stat.version]).toEqual(["/typed", 1]);
  const failed = admin.transaction().delete("/typed").check("/missing").commit();
  await expect(failed).rejects.toMatchObject({ failedIndex: 1, code: "noNode" });
});
