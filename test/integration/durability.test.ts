/**
 * No acknowledged write is lost and none is applied twice, whichever servers die. Writers pipeline
 * writes to all servers while servers are killed without warning, most often the leader. In the end
 * the writers' histories must agree with the trees of all servers.
 * @module-tag slow
 */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { randomInt, seededRandom } from "../../src/base/index.ts";
import { OpCode } from "../../src/wire/index.ts";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { RawClient, body, request } from "./support/raw-client.ts";
import { dumpTree, formatDump } from "../support/checks/tree-dump.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { findViolations } from "./support/write-history.ts";
import { Workload } from "./support/workload.ts";

/** Checks the writers' histories against all trees, and expects no errors in the logs. */
async function finish(load: Workload, ensemble: TestEnsemble): Promise<void> {
  const history = await load.finish();
  const [first, ...others] = await Promise.all(
    ensemble.ids.map((id) => dumpTree(ensemble.connectString([id]))),
  );
  expect(findViolations(history, first!)).toEqual([]);
  for (const other of others) expect(formatDump(other)).toEqual(formatDump(first!));
  for (const id of ensemble.ids) {
    const errors = ensemble.log(id).filter(({ level }) => level === "error");
    expect(errors).toEqual([]);
  }
}

describe("An ensemble of three under load", () => {
  let ensemble: TestEnsemble;

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(3, FAILOVER);
  });

  afterAll(() => ensemble.dispose());

  test("keeps all acknowledged writes while one server after the other is killed", async () => {
    const random = seededRandom(20_261_121);
    const load = await Workload.start(ensemble.connectString(), "/kills");
    for (let round = 0; round < 5; round++) {
      await sleep(randomInt(random, 300, 900));
      const leader = await ensemble.whenLed();
      const victim = round % 2 === 0 ? leader : randomInt(random, 1, 4);
      await ensemble.kill(victim);
      await sleep(500);
      await ensemble.startServer(victim);
      // Every third round does not wait: the next server may die before this one is back, which
      // leaves no quorum for a while.
      if (round % 3 !== 2) await ensemble.whenServing([victim]);
    }
    await ensemble.whenServing();
    await load.progress(20);
    await finish(load, ensemble);
  });

  test("keeps all acknowledged writes when all servers are killed at once", async () => {
    const load = await Workload.start(ensemble.connectString(), "/blackout");
    await load.progress(60);
    await ensemble.kill(ensemble.ids);
    for (const id of ensemble.ids) await ensemble.startServer(id);
    await ensemble.whenServing();
    await load.progress(20);
    await finish(load, ensemble);
  });

  test("does not acknowledge a write that only the leader has logged", async () => {
    const leader = await ensemble.whenLed();
    const followers = await ensemble.followers();
    const { client } = await RawClient.open(ensemble.clientPort(leader));
    await ensemble.pause(followers);
    // The server answers closeSession by ending the connection. It must not send the earlier
    // replies when it does so.
    client.write(
      Buffer.concat([
        request(1, OpCode.create, body.create("/undecided")),
        request(2, OpCode.getData, body.read("/undecided")),
        request(3, OpCode.closeSession),
      ]),
    );
    await client.closed;
    expect(client.unreadCount).toBe(0);
    for (const id of followers) ensemble.resume(id);
    await ensemble.whenServing();
  });
});
