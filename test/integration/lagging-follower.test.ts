/**
 * How a server that was away catches up with the ensemble's history. It gets the transactions that
 * it lacks (DIFF), or a whole snapshot if these are too many (SNAP), and cuts off what only it has
 * logged (TRUNC). In the end all servers hold the same tree, also after a restart from their disks.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { OpCode } from "../../src/wire/index.ts";
import { hasLogged } from "../support/checks/has-logged.ts";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { connect } from "../support/strict-client.ts";
import { RawClient, body, request } from "./support/raw-client.ts";
import { dumpTree, formatDump } from "../support/checks/tree-dump.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";

/** Number of transactions that a leader keeps in memory for learners that lag. */
const COMMIT_LOG_COUNT = 500;

describe("A server that comes back", () => {
  let ensemble: TestEnsemble;
  let nodeNumber = 0;

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(3, {
      ...FAILOVER,
      commitLogCount: COMMIT_LOG_COUNT,
      // Leaves the log files out: slow-learner.test.ts covers synchronisation from them.
      snapshotSizeFactor: -1,
      preAllocSize: 1024,
    });
  });

  afterAll(() => ensemble.dispose());

  /** Writes a node `count` times through the servers `ids`. */
  const write = async (count: number, ids: readonly number[]): Promise<void> => {
    const client = await connect(ensemble.connectString(ids));
    const path = `/node-${nodeNumber++}`;
    const made: Promise<unknown>[] = [client.create(path)];
    while (made.length < count) made.push(client.setData(path, String(made.length)));
    await Promise.all(made);
    await client.close();
  };

  /** Returns the methods by which leaders brought `id` up to date, oldest first. */
  const methods = (id: number): unknown[] =>
    ensemble.ids
      .flatMap((leader) => ensemble.log(leader))
      .filter(({ message, learner }) => {
        return message === "Synchronising learner" && learner === `0x${id.toString(16)}`;
      })
      .sort((a, b) => (String(a["time"]) < String(b["time"]) ? -1 : 1))
      .map(({ method }) => method);

  const expectEqualTrees = async (): Promise<void> => {
    const [first, ...others] = await Promise.all(
      ensemble.ids.map((id) => dumpTree(ensemble.connectString([id]))),
    );
    for (const other of others) expect(formatDump(other)).toEqual(formatDump(first!));
  };

  const expectNoErrors = (): void => {
    const logs = ensemble.ids.flatMap((id) => ensemble.log(id));
    expect(logs.filter(({ level }) => level === "error")).toEqual([]);
  };

  test("gets the few transactions that it lacks", async () => {
    const [away] = await ensemble.followers();
    await ensemble.kill(away);
    await write(
      COMMIT_LOG_COUNT / 2,
      ensemble.ids.filter((id) => id !== away),
    );
    await ensemble.startServer(away!);
    await ensemble.whenServing();
    expect(methods(away!).at(-1)).toBe("diff");
    await expectEqualTrees();
  });

  test("gets a snapshot when it lacks more than the leader keeps in memory", async () => {
    const [away] = await ensemble.followers();
    await ensemble.kill(away);
    await write(
      3 * COMMIT_LOG_COUNT,
      ensemble.ids.filter((id) => id !== away),
    );
    await ensemble.startServer(away!);
    // Writes continue while the snapshot is being sent.
    await write(
      COMMIT_LOG_COUNT,
      ensemble.ids.filter((id) => id !== away),
    );
    await ensemble.whenServing();
    expect(methods(away!).at(-1)).toBe("snap");
    await expectEqualTrees();
    await ensemble.kill(away);
    await ensemble.startServer(away!);
    await ensemble.whenServing();
    await expectEqualTrees();
    expectNoErrors();
  });

  test("drops the writes that only it had logged as leader (ZOOKEEPER-3023)", async () => {
    for (const goesOn of [false, true]) {
      const deposed = await ensemble.whenLed();
      const others = await ensemble.followers();
      const lost = `/lost-${String(goesOn)}`;
      const { client } = await RawClient.open(ensemble.clientPort(deposed));
      await ensemble.pause(others);
      client.write(
        Buffer.concat([
          request(1, OpCode.create, body.create(lost)),
          request(2, OpCode.create, body.create(`${lost}/below`)),
        ]),
      );
      await eventually("the tail is logged", () =>
        hasLogged(ensemble.member(deposed), `${lost}/below`),
      );
      await ensemble.kill(deposed);
      expect(client.unreadCount).toBe(0);
      // Kills the followers too, so that they never read the proposals that wait in their sockets.
      await ensemble.kill(others);
      for (const id of others) await ensemble.startServer(id);
      await ensemble.whenServing(others);
      if (goesOn) await write(10, others);
      await ensemble.startServer(deposed);
      await ensemble.whenServing();
      expect(methods(deposed).at(-1)).toBe("trunc");
      const reader = await connect(ensemble.connectString([deposed]));
      expect(await reader.exists(lost)).toBeNull();
      await reader.close();
      await expectEqualTrees();
      await ensemble.kill(deposed);
      await ensemble.startServer(deposed);
      await ensemble.whenServing();
      await expectEqualTrees();
    }
    expectNoErrors();
  });

  test("agrees with the others on a write that it had proposed before it was killed", async () => {
    const deposed = await ensemble.whenLed();
    const others = await ensemble.followers();
    const { client } = await RawClient.open(ensemble.clientPort(deposed));
    await ensemble.pause(others);
    client.write(request(1, OpCode.create, body.create("/sent-out")));
    await eventually("the proposal is logged", () =>
      hasLogged(ensemble.member(deposed), "/sent-out"),
    );
    await ensemble.kill(deposed);
    for (const id of others) ensemble.resume(id);
    await ensemble.whenLed(others);
    await ensemble.startServer(deposed);
    await ensemble.whenServing();
    await expectEqualTrees();
    expectNoErrors();
  });
});
