/**
 * Locks of several clients while leaders die and sessions expire.
 * @module-tag slow
 */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { connect, type EnsembleClient } from "../../../src/client/index.ts";
import { Lock, type Hold } from "../../../src/recipes/index.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { FAILOVER } from "../../support/ensemble/timing.ts";
import { eventually } from "../../support/eventually.ts";

const CONTENDERS = 5;

let ensemble: TestEnsemble;
let clients: EnsembleClient[];

beforeAll(async () => {
  ensemble = await TestEnsemble.start(3, FAILOVER);
  await ensemble.whenLed();
  const options = { sessionTimeoutMs: 10_000 };
  const all = Array.from({ length: CONTENDERS }, () => connect(ensemble.connectString(), options));
  clients = await Promise.all(all);
});

afterAll(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await ensemble.dispose();
});

test("one client at a time holds a lock while leaders are killed, and tokens grow", async () => {
  const tokens: bigint[] = [];
  let holders = 0;
  const contend = async (client: EnsembleClient): Promise<void> => {
    const lock = new Lock(client, "/locks/leaders");
    for (let turn = 0; turn < 20; turn++) {
      await lock.run(async (hold) => {
        holders += 1;
        expect(holders).toBe(1);
        tokens.push(hold.token);
        await sleep(20);
        expect(hold.isHeld).toBe(true);
        holders -= 1;
      });
    }
  };
  const contending = Promise.all(clients.map(contend));
  for (let killed = 0; killed < 2; killed++) {
    await sleep(500);
    const leader = await ensemble.whenLed();
    await ensemble.kill(leader);
    await ensemble.whenLed();
    await ensemble.startServer(leader);
    await ensemble.whenServing();
  }
  await contending;
  expect(tokens).toHaveLength(CONTENDERS * 20);
  expect(tokens).toEqual([...new Set(tokens)].toSorted((a, b) => (a < b ? -1 : 1)));
  await eventually("no node is left", async () => {
    const left = await clients[0]!.exists("/locks/leaders");
    return (left?.numChildren ?? 0) === 0;
  });
});

test("a contender that gives up leaves nothing behind", async () => {
  const [holder, other] = clients as [EnsembleClient, EnsembleClient];
  const hold = await new Lock(holder, "/locks/given-up").acquire();
  const lock = new Lock(other, "/locks/given-up");
  expect(await lock.tryAcquire()).toBeNull();
  await expect(lock.acquire({ signal: AbortSignal.timeout(50) })).rejects.toThrow(/timeout/u);
  await eventually("only the holder's node is left", async () => {
    const { children } = await other.getChildren("/locks/given-up");
    return children.join() === hold.path.split("/").at(-1);
  });
  await hold.release();
  const next = await lock.tryAcquire();
  expect(next?.isHeld).toBe(true);
  await next?.release();
});

test("a holder learns that its node was deleted, and its transaction fails", async () => {
  const [holder, other] = clients as [EnsembleClient, EnsembleClient];
  const hold: Hold = await new Lock(holder, "/locks/deleted").acquire();
  await hold.transaction().create("/made-with-lock").commit();
  await other.delete(hold.path);
  await eventually("the holder knows", () => hold.signal.aborted);
  const late = hold.transaction().setData("/made-with-lock", "late").commit();
  await expect(late).rejects.toMatchObject({ code: "noNode", failedIndex: 0 });
  await hold.release();
});

test("a hold ends while its follower answers but does not reach the leader", async () => {
  const patient = await TestEnsemble.start(3, { syncLimit: 120, "ensemble.election.timeout": 0 });
  onTestFinished(() => patient.dispose());
  const [follower] = await patient.followers();
  await using client = await connect(patient.connectString([follower!]), {
    sessionTimeoutMs: 3000,
  });
  const hold = await new Lock(client, "/cut-off").acquire();
  await patient.pause(await patient.whenLed());
  await sleep(3000);
  expect(hold.isHeld).toBe(false);
});
