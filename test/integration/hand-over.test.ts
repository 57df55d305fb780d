/**
 * Hand-overs of the leadership among real servers under load. No acknowledged write is lost and
 * none is applied twice, and clients keep their connections. `bench/failover.ts` times the pause.
 */
import { appendFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { describeWithSmallDisks, smallDisk } from "../support/small-disk.ts";
import { askAdmin } from "../support/clients/admin-client.ts";
import { connect } from "../support/strict-client.ts";
import { dumpTree, formatDump } from "../support/checks/tree-dump.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { Workload } from "./support/workload.ts";
import { findViolations } from "./support/write-history.ts";

const ROUNDS = 20;

/** Ends the load, checks its history against all trees, and expects no errors in the logs. */
async function finish(load: Workload, ensemble: TestEnsemble): Promise<void> {
  const history = await load.finish();
  const [first, ...others] = await Promise.all(
    ensemble.ids.map((id) => dumpTree(ensemble.connectString([id]))),
  );
  expect(findViolations(history, first!)).toEqual([]);
  for (const other of others) expect(formatDump(other)).toEqual(formatDump(first!));
  for (const id of ensemble.ids) {
    expect(ensemble.log(id).filter(({ level }) => level === "error")).toEqual([]);
  }
}

const WITH_ADMIN = {
  "admin.enableServer": true,
  "admin.serverAddress": "127.0.0.1",
  "admin.serverPort": 0,
};

async function askToTransfer(
  ensemble: TestEnsemble,
  id: number,
  query = "",
  headers = { Authorization: "ip" },
) {
  const records = ensemble.log(id);
  const record = records.findLast(({ message }) => message === "Admin server is listening");
  const path = `/commands/transfer_leadership${query}`;
  const answer = await askAdmin(Number(record?.["port"]), path, { method: "POST", headers });
  const data = JSON.parse(answer.body.toString()) as Record<string, unknown>;
  return { ...data, status: answer.statusCode } as Record<string, unknown>;
}

describeWithSmallDisks("The leadership beside a full disk", () => {
  test("passes that server over, although it has not tried to write yet", async () => {
    const disk = smallDisk(20 * 1024 * 1024);
    const ensemble = await TestEnsemble.layOut(3, { ...WITH_ADMIN, preAllocSize: 64 });
    onTestFinished(() => ensemble.dispose());
    appendFileSync(
      ensemble.member(3).zooCfgPath,
      `dataLogDir=${disk.folder}
`,
    );
    for (const id of [1, 2]) await ensemble.startServer(id);
    const leader = await ensemble.whenLed([1, 2]);
    await ensemble.startServer(3);
    await ensemble.whenServing();
    disk.fill();
    const answer = await askToTransfer(ensemble, leader, "?target=3");
    expect(answer).toMatchObject({ status: 503, reason: "disk-full", leader_id: leader });
    const other = leader === 1 ? 2 : 1;
    expect(await askToTransfer(ensemble, leader)).toMatchObject({ status: 200, leader_id: other });
  });
});

describe("The leadership of three servers", () => {
  let ensemble: TestEnsemble;

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(3, { ...FAILOVER, ...WITH_ADMIN });
  });

  afterAll(() => ensemble.dispose());

  const transfer = (id: number, query?: string, headers?: { Authorization: string }) =>
    askToTransfer(ensemble, id, query, headers);

  test("moves under load to a requested server, or to any other one", async () => {
    const load = await Workload.start(ensemble.connectString(), "/moving");
    for (let round = 0; round < 6; round++) {
      await load.progress(20);
      const leader = await ensemble.whenLed();
      const [target = 0] = ensemble.ids.filter((id) => id !== leader);
      const isNamed = round % 2 === 0;
      const answer = await transfer(leader, isNamed ? `?target=${target}` : "");
      expect(answer).toMatchObject({ status: 200, error: null, previous_leader_id: leader });
      if (isNamed) expect(answer["leader_id"]).toBe(target);
      await ensemble.whenServing();
      expect(await ensemble.whenLed()).toBe(answer["leader_id"]);
    }
    await load.progress(20);
    await finish(load, ensemble);
  });

  test(`moves ${ROUNDS} times while writes wait and do not fail`, async () => {
    const clients = await Promise.all(
      ensemble.ids.map((id) => connect(ensemble.connectString([id]))),
    );
    await clients[0]?.create("/paused");
    let isOver = false;
    const counts = clients.map(() => 0);
    let lost = 0;
    const writers = clients.map(async (client, index) => {
      while (!isOver) {
        await client.setData("/paused", "x").then(
          () => (counts[index]! += 1),
          () => (lost += 1),
        );
      }
    });
    for (let round = 0; round < ROUNDS; round++) {
      await ensemble.whenServing();
      const leader = await ensemble.whenLed();
      expect(await transfer(leader)).toMatchObject({ status: 200 });
      await ensemble.whenServing();
      counts.fill(0);
      await eventually("each client writes again", () => counts.every((count) => count > 10));
    }
    isOver = true;
    await Promise.all(writers);
    for (const client of clients) await client.close();
    // A learner that was too slow to hold its clients' requests had to close their connections.
    const slow = ensemble.ids.flatMap((id) =>
      ensemble.log(id).filter(({ message }) => message.startsWith("Learner timed out in")),
    );
    expect(lost).toBeLessThanOrEqual(slow.length);
  });

  test("stays with the leader when the target cannot take over, and the answer has the reason", async () => {
    await ensemble.whenServing();
    const leader = await ensemble.whenLed();
    const [down = 0, other = 0] = await ensemble.followers();
    const refusals: [id: number, query: string, status: number, reason: string | undefined][] = [
      [other, "", 409, "not-leading"],
      [leader, `?target=${leader}`, 409, "leads-already"],
      [leader, "?target=9", 404, "unknown-server"],
      [leader, "?target=x", 400, undefined],
    ];
    for (const [id, query, status, reason] of refusals) {
      const answer = await transfer(id, query);
      expect([answer["status"], answer["reason"]]).toEqual([status, reason]);
    }
    expect(await transfer(other)).toMatchObject({ leader_id: leader });
    expect(await transfer(leader, "", { Authorization: "" })).toMatchObject({ status: 401 });
    await ensemble.kill(down);
    const answer = await transfer(leader, `?target=${down}`);
    expect(answer).toMatchObject({ status: 409, reason: "not-in-sync" });
    expect(await transfer(leader, `?target=${other}`)).toMatchObject({ status: 200 });
    await ensemble.startServer(down);
    await ensemble.whenServing();
    expect(await ensemble.whenLed()).toBe(other);
  });

  test("is not given to a frozen server", async () => {
    const leader = await ensemble.whenLed();
    const [frozen = 0] = await ensemble.followers();
    await ensemble.pause(frozen);
    const answer = await transfer(leader, `?target=${frozen}`);
    ensemble.resume(frozen);
    // On a busy machine, the leader may have dropped it already.
    expect(answer["reason"]).toMatch(/^not-(ready|in-sync)$/u);
    expect(answer).toMatchObject({ leader_id: leader });
    await ensemble.whenServing();
  });

  test("moves only once when two requests arrive at the same time", async () => {
    const leader = await ensemble.whenLed();
    const answers = await Promise.all([transfer(leader), transfer(leader)]);
    const [first, second] = answers.sort((a, b) => Number(a["status"]) - Number(b["status"]));
    expect(first).toMatchObject({ status: 200 });
    // The other request may also arrive while this server serves nobody and has no new leader yet.
    if (second?.["status"] === 409) expect(second["reason"]).toMatch(/^(under-way|not-leading)$/u);
    else expect(second).toMatchObject({ status: 503 });
    await ensemble.whenServing();
  });

  test("survives a kill of the target during the hand-over", async () => {
    const load = await Workload.start(ensemble.connectString(), "/dying");
    await load.progress(10);
    const leader = await ensemble.whenLed();
    const [target = 0] = await ensemble.followers();
    const answer = transfer(leader, `?target=${target}`);
    await ensemble.kill(target);
    expect([200, 409, 503]).toContain((await answer)["status"]);
    await load.progress(10);
    await ensemble.startServer(target);
    await ensemble.whenServing();
    await finish(load, ensemble);
  });

  test("is handed over by a leader that is asked to stop", async () => {
    const load = await Workload.start(ensemble.connectString(), "/stopping");
    await load.progress(10);
    const leader = await ensemble.whenLed();
    const others = await ensemble.followers();
    const clients = await Promise.all(others.map((id) => connect(ensemble.connectString([id]))));
    const stopped = ensemble.process(leader).stop();
    await stopped;
    expect(others).toContain(await ensemble.whenLed(others));
    const messages = ensemble.log(leader).map(({ message }) => message);
    expect(messages).toContain("Leadership transfer completed");
    for (const client of clients) {
      expect(client.state).toBe("connected");
      await client.close();
    }
    await load.progress(10);
    await ensemble.startServer(leader);
    await ensemble.whenServing();
    await finish(load, ensemble);
  });
});
