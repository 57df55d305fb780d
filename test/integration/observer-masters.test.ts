/**
 * Two observers that learn from the followers of three voters, as real processes. Each server has
 * its own address, because all use the same port for observers. The observers are servers 4 and 5,
 * and the clients of the load connect only to them.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { connectStringOf } from "../support/ensemble/member-layout.ts";
import { connectTo, expectSameTrees, moveSession } from "../support/checks/mixed-use.ts";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { dumpTree } from "../support/checks/tree-dump.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { connect } from "../support/strict-client.ts";
import { Workload } from "./support/workload.ts";
import { findViolations } from "./support/write-history.ts";

const VOTERS = [1, 2, 3];
const OBSERVERS = [4, 5];

describe("Observers of three voters", () => {
  let group: TestEnsemble;

  beforeAll(async () => {
    const [observerMasterPort = 0] = await findFreePorts(1);
    group = await layOutSteady(
      5,
      { observerMasterPort, ...FAILOVER, globalOutstandingLimit: 1000 },
      { observers: OBSERVERS, hasOwnAddresses: true },
    );
    await group.start("ensemble");
  });

  afterAll(() => group.dispose());

  const observersAddress = (): string => connectStringOf(OBSERVERS.map((id) => group.member(id)));

  /** Returns how many observers learn from a server. */
  async function observersOf(id: number): Promise<number> {
    const text = await askFourLetterWord("127.0.0.1", group.member(id).ports.client, "mntr");
    return Number(/^zk_synced_observers\s+(\d+)$/mu.exec(text)?.[1]);
  }

  /** Returns the followers that are running. */
  async function followers(): Promise<number[]> {
    const leader = await group.whenLed();
    return VOTERS.filter((id) => id !== leader && group.isRunning(id));
  }

  /** Returns a follower from which an observer learns. */
  async function busyFollower(): Promise<number> {
    for (const id of await followers()) if ((await observersOf(id)) > 0) return id;
    throw new Error("No follower has an observer");
  }

  async function untilWithFollowers(): Promise<void> {
    await eventually("both observers learn from followers", async () => {
      const counts = await Promise.all((await followers()).map(observersOf));
      return counts.reduce((sum, count) => sum + count, 0) === OBSERVERS.length;
    });
  }

  test("learn from the followers, not from the leader", async () => {
    await untilWithFollowers();
    expect(await observersOf(await group.whenLed())).toBe(0);
  });

  test("serve clients whose sessions move among all servers", async () => {
    const [follower = 0] = await followers();
    const leader = await group.whenLed();
    for (const [from, to] of [
      [4, 5],
      [5, 4],
      [4, follower],
      [follower, 4],
      [5, leader],
      [leader, 5],
    ] as const) {
      await moveSession(group, from, to);
    }
  });

  test("show all earlier writes after a sync", async () => {
    const writer = await connectTo(group, await group.whenLed());
    const readers = await Promise.all(OBSERVERS.map((id) => connectTo(group, id)));
    await writer.create("/counter", "0");
    for (let count = 1; count <= 100; count++) {
      await writer.setData("/counter", String(count));
      for (const reader of readers) {
        await reader.sync("/counter");
        expect((await reader.getData("/counter")).data?.toString()).toBe(String(count));
      }
    }
    await Promise.all([writer, ...readers].map((client) => client.close()));
  });

  test("keep idle sessions alive for longer than their timeout", async () => {
    const options = { sessionTimeoutMs: 3000 };
    const clients = await Promise.all(
      OBSERVERS.map((id) => connect(group.connectString(id), options)),
    );
    for (const client of clients)
      await client.create(`/idle-${client.sessionId}`, "", { mode: "ephemeral" });
    await sleep(5000);
    for (const client of clients) {
      expect(await client.exists(`/idle-${client.sessionId}`)).not.toBeNull();
      await client.close();
    }
  });

  /** Runs `hurt` under load. The observers' clients must lose neither writes nor sessions. */
  async function liveThrough(root: string, hurt: () => Promise<void>): Promise<void> {
    const options = { sessionTimeoutMs: 10_000 };
    const owners = await Promise.all(
      OBSERVERS.map((id) => connect(group.connectString(id), options)),
    );
    const ids = owners.map(({ sessionId }) => sessionId);
    for (const owner of owners)
      await owner.create(`${root}-${owner.sessionId}`, "", { mode: "ephemeral" });
    const load = await Workload.start(observersAddress(), root);
    await load.progress(20);
    await hurt();
    await load.progress(40);
    const history = await load.finish();
    expect(
      findViolations(history, await dumpTree(group.connectString(await group.whenLed()))),
    ).toEqual([]);
    for (const [index, owner] of owners.entries()) {
      await owner.sync("/");
      expect(await owner.exists(`${root}-${owner.sessionId}`)).not.toBeNull();
      expect(owner.sessionId).toBe(ids[index]);
      await owner.close();
    }
  }

  test("move to another follower when theirs is killed, and lose no writes or sessions", async () => {
    for (let round = 0; round < 3; round++) {
      const master = await busyFollower();
      await liveThrough(`/killed-${round}`, async () => {
        await group.kill([master]);
        await group.whenServing(OBSERVERS);
        await untilWithFollowers();
      });
      await group.start("ensemble", [master]);
      await expectSameTrees(group, group.ids);
    }
  });

  test("lose no writes or sessions when the leader is killed", async () => {
    const leader = await group.whenLed();
    await liveThrough("/leaderless", () => group.kill([leader]));
    await group.start("ensemble", [leader]);
    await expectSameTrees(group, group.ids);
  });

  test("lose no writes or sessions when the leader hands over", async () => {
    const leader = await group.whenLed();
    await liveThrough("/handed-over", () => group.stop([leader]));
    await group.start("ensemble", [leader]);
    await expectSameTrees(group, group.ids);
  });

  test("have caused no error in any server's log", async () => {
    expect(complaintsOf(group)).toEqual([]);
  });
});
