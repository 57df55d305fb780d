/** All recipes end by one rule, and leave no node, watch or timer behind. */
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Election, Lock, MultiLock, Queue, Semaphore, connect } from "../../../src/index.ts";
import { whenAborted } from "../../../src/recipes/lifetime.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { eventually } from "../../support/eventually.ts";
import { runCommand } from "../../support/processes/run-command.ts";

const PROGRAM = fileURLToPath(new URL("../support/ending-program.ts", import.meta.url));

let ensemble: TestEnsemble;

beforeAll(async () => {
  ensemble = await TestEnsemble.start(1);
});

afterAll(() => ensemble.dispose());

// "ends" is without an error. Work that is told to stop decides on the outcome of its `run`.
test.for([
  { end: "abort", call: "stopped", run: "ends", loop: "stopped", reported: [] },
  { end: "close", call: "clientClosed", run: "sessionExpired", loop: "ends", reported: [] },
  {
    end: "expiry",
    call: "sessionExpired",
    run: "sessionExpired",
    loop: "sessionExpired",
    reported: ["sessionExpired"],
  },
])("at $end, all recipes end alike, and the process exits", async ({ end, reported, ...kinds }) => {
  const args = [PROGRAM, String(ensemble.clientPort(1)), end];
  const { stdout, stderr } = await runCommand(process.execPath, args);
  const result = JSON.parse(stdout) as { ended: Record<string, string> };
  const byKind: Record<string, string> = { ...kinds, pass: kinds.loop, term: "ends" };
  const names = Object.keys(result.ended);
  expect(names.length).toBeGreaterThan(25);
  expect({ ...result, stderr }).toEqual({
    ended: Object.fromEntries(names.map((name) => [name, byKind[name.split(" ")[0]!]])),
    left: { nodes: [], watches: 0, timers: 0 },
    reported,
    stderr: "",
  });
});

test("holds that were in doubt make way, though their session lives; a latch returns", async () => {
  await using client = await connect(ensemble.connectString(), { sessionTimeoutMs: 6000 });
  const queue = new Queue(client, "/doubt/queue");
  await queue.put("job");
  const holds = [
    await new Lock(client, "/doubt/lock").acquire(),
    await new MultiLock(client, ["/doubt/a", "/doubt/b"]).acquire(),
    await new Semaphore(client, "/doubt/semaphore", 1).acquire(),
    await new Election(client, "/doubt/election").lead(),
    await queue.take(),
  ];
  await using latch = new Election(client, "/doubt/latch").latch();
  const first = await latch.whenLeading();
  const finish = Promise.withResolvers<null>();
  const working = Promise.withResolvers<string>();
  const running = new Lock(client, "/doubt/run").run(({ path }) => {
    working.resolve(path);
    return finish.promise;
  });
  const runNode = await working.promise;
  const { sessionId } = client;

  // A server that starts gives each session its whole timeout.
  await ensemble.kill(1);
  await Promise.all(holds.map(({ signal }) => whenAborted(signal)));
  expect(latch.isLeader).toBe(false);
  await ensemble.startServer(1);
  const second = await latch.whenLeading();
  expect(second.token).toBeGreaterThan(first.token);
  // Work that goes on keeps others away for as long as its session lives.
  const kept = client.sessionId === sessionId ? [runNode, second.path] : [second.path];
  const own = async () => (await client.getEphemerals()).sort().join();
  await eventually("only these are left", async () => (await own()) === kept.sort().join());
  finish.resolve(null);
  await expect(running).rejects.toMatchObject({ code: "sessionExpired" });
  await latch.close();
  expect(await own()).toBe("");
  await expect(latch.whenLeading()).rejects.toMatchObject({ code: "clientClosed" });
});

test("run fails when its node was deleted, but not when its work released the hold", async () => {
  await using client = await connect(ensemble.connectString());
  const lock = new Lock(client, "/deleted");
  const lost = lock.run(({ path, signal }) => client.delete(path).then(() => whenAborted(signal)));
  await expect(lost).rejects.toMatchObject({ code: "noNode" });
  expect(await lock.run((hold) => hold.release().then(() => "early"))).toBe("early");
});

test("a time limit of run limits only the wait", async () => {
  await using client = await connect(ensemble.connectString());
  const limit = new AbortController();
  const isHeld = new Lock(client, "/limited").run(
    (hold) => {
      limit.abort(new DOMException("late", "TimeoutError"));
      return hold.isHeld;
    },
    { signal: limit.signal },
  );
  expect(await isHeld).toBe(true);
});
