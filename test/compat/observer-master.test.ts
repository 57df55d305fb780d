/**
 * Observers that learn from followers of the other program: Ensemble observers from ZooKeeper
 * followers, and ZooKeeper observers from Ensemble followers. Each server has its own address,
 * because all servers use the same port for observers.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { unusualWarnings } from "./support/apache-warnings.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { busyTreeConfig } from "./support/busy-tree.ts";
import { connectTo, expectSameTrees, moveSession, useAll } from "../support/checks/mixed-use.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { killAndCompareDisks } from "../support/checks/same-state.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { Program } from "../support/ensemble/programs.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const VOTERS = [1, 2, 3];
const OBSERVER = 4;
const OTHER_OBSERVER = 5;
/** ZooKeeper observers also try the leader's port for observers, where no server listens. */
const LEADER_TRIED = /Learner - (?:Unexpected exception, retries exceeded|Failed connect to)/u;
/**
 * A ZooKeeper server may report mismatches while it replays its log over a snapshot that it
 * wrote during writes. A lone 3.9.5 under load did so for 3 of 910 snapshots. That is accepted only
 * with ZooKeeper voters: no Ensemble server has sent them any data then. The disks of all servers
 * are still verified and compared.
 */
const OWN_REPLAY =
  /\[main\] \w+ +o\.a\.z\.s\.DataTree - (?:First digest mismatch|Message: Digests are)/u;
/** ZooKeeper followers interrupt their own threads when they stop following. */
const OBSERVER_GONE = /LearnerHandler - Ignoring unexpected exception/u;

const install = [() => installApacheZooKeeper("3.9")];

await describeWithPeers("Observers at followers", install, () => {
  describe.each<[voters: Program, observer: Program]>([
    ["apache", "ensemble"],
    ["ensemble", "apache"],
  ])("with voters of %s and an observer of %s", (voters, observer) => {
    let group: TestEnsemble;

    beforeAll(async () => {
      const [observerMasterPort = 0] = await findFreePorts(1);
      group = await layOutSteady(
        5,
        {
          ...busyTreeConfig,
          observerMasterPort,
          initLimit: 20,
          snapCount: 1000,
        },
        { observers: [OBSERVER, OTHER_OBSERVER], hasOwnAddresses: true },
      );
      await group.start(voters, VOTERS);
      await group.start(observer, [OBSERVER]);
      // This observer is of the same kind as the voters. What happens between two observers does
      // not depend on the voters' kind.
      await group.start(voters, [OTHER_OBSERVER]);
    });

    afterAll(() => group.dispose());

    async function observersOf(id: number): Promise<number> {
      const text = await askFourLetterWord("127.0.0.1", group.member(id).ports.client, "mntr");
      return Number(/^zk_synced_observers\s+(\d+)/mu.exec(text)?.[1] ?? 0);
    }

    /** Returns the followers that run with their numbers of observers, highest number first. */
    async function followers(): Promise<[id: number, observers: number][]> {
      const leader = await group.whenLed();
      const others = VOTERS.filter((id) => id !== leader && group.isRunning(id));
      const counts = await Promise.all(
        others.map(async (id): Promise<[number, number]> => [id, await observersOf(id)]),
      );
      return counts.sort(([, one], [, other]) => other - one);
    }

    async function expectAtFollowers(): Promise<void> {
      const count = async (): Promise<number> =>
        (await followers()).reduce((sum, [, observers]) => sum + observers, 0);
      await expect.poll(count).toBe(2);
      expect(await observersOf(await group.whenLed())).toBe(0);
    }

    async function write(id: number, parent: string, count: number): Promise<void> {
      const client = await connectTo(group, id);
      await client.create(parent);
      const names = Array.from({ length: count }, (_, index) => `${parent}/${index}`);
      await Promise.all(names.map((path) => client.create(path, "x")));
      await client.close();
    }

    test("observers learn from followers, and serve clients", async () => {
      await expectAtFollowers();
      await useAll(group, group.ids, "/use");
    });

    test("sessions move between observers and voters, and between observers", async () => {
      const others = [await group.whenLed(), ...(await followers()).map(([id]) => id)];
      for (const other of [...others, OTHER_OBSERVER]) {
        await moveSession(group, other, OBSERVER);
        await moveSession(group, OBSERVER, other);
      }
    });

    test("a read on an observer after a sync shows all earlier writes", async () => {
      const writer = await connectTo(group, await group.whenLed());
      const reader = await connectTo(group, OBSERVER);
      await writer.create("/counter", "0");
      for (let count = 1; count <= 50; count++) {
        await writer.setData("/counter", String(count));
        await reader.sync("/counter");
        expect((await reader.getData("/counter")).data?.toString()).toBe(String(count));
      }
      await Promise.all([writer.close(), reader.close()]);
    });

    test("a restarted observer catches up after few and after many missed writes", async () => {
      for (const count of [3, 700]) {
        await group.kill([OBSERVER]);
        await write(await group.whenLed(), `/missed-${count}`, count);
        await group.start(observer, [OBSERVER]);
        await expectSameTrees(group, group.ids);
      }
    });

    test("observers move to another follower when theirs is killed, and keep their sessions", async () => {
      const client = await connectTo(group, OBSERVER);
      const { sessionId } = client;
      await client.create("/mine", "", { mode: "ephemeral" });
      const [[master]] = (await followers()) as [[number, number]];
      await group.kill([master]);
      await group.whenServing([OBSERVER, OTHER_OBSERVER]);
      await write(OBSERVER, "/after-the-kill", 20);
      await expectAtFollowers();
      await group.start(voters, [master]);
      await client.sync("/");
      expect((await client.exists("/mine"))?.ephemeralOwner).toBe(sessionId);
      await client.close();
      await expectSameTrees(group, group.ids);
    });

    test("observers serve again after an election, and keep their sessions", async () => {
      const client = await connectTo(group, OBSERVER);
      await client.create("/mine", "", { mode: "ephemeral" });
      const leader = await group.whenLed();
      await group.kill([leader]);
      await group.whenLed();
      await group.start(voters, [leader]);
      await group.whenServing([OBSERVER, OTHER_OBSERVER]);
      await expectAtFollowers();
      await client.sync("/");
      expect(await client.exists("/mine")).not.toBeNull();
      await client.close();
      await expectSameTrees(group, group.ids);
    });

    test("all disks hold the same state, and no server has logged an unexpected error", async () => {
      await killAndCompareDisks(group);
      const complaints = complaintsOf(group);
      const isOwnReplay = (line: string): boolean => voters === "apache" && OWN_REPLAY.test(line);
      const isUsual = (line: string): boolean => LEADER_TRIED.test(line) || isOwnReplay(line);
      expect(complaints.filter((line) => !isUsual(line))).toEqual([]);
      const warnings = await unusualWarnings(group);
      expect(warnings.filter((line) => !OBSERVER_GONE.test(line) && !isOwnReplay(line))).toEqual(
        [],
      );
    });
  });
});
