/** Work that comes all at once, and what restarts must not reset. */
import { readdirSync } from "node:fs";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeFolder } from "../../src/backup/restore/write-folder.ts";
import { nullLogger } from "../../src/base/index.ts";
import { DataTree } from "../../src/tree/index.ts";
import {
  OpCode,
  makeZxid,
  openAcl,
  plainVolume,
  zxidEpoch,
  type Txn,
} from "../../src/wire/index.ts";
import { setDataOf } from "../support/clients/counting-writers.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { RawClient, type RawSession } from "./support/raw-client.ts";
import { homeOf } from "../support/ensemble/mistakes.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";

const STEADY = { syncLimit: 20 };

async function started(starting: Promise<TestEnsemble>): Promise<TestEnsemble> {
  const group = await starting;
  onTestFinished(() => group.dispose());
  return group;
}

test("150,000 sessions that expire together cost no leader and no live session", async () => {
  const group = await started(TestEnsemble.layOut(3, STEADY));
  const tree = new DataTree();
  const apply = (clientId: bigint, txn: Txn): void => {
    tree.apply({ clientId, cxid: 0, zxid: makeZxid(1, 1), timeMs: 1, type: txn.type }, txn);
  };
  const node = { type: OpCode.create, data: null, acl: openAcl, parentCVersion: -1 } as const;
  apply(0n, { ...node, path: "/workers", ephemeral: false });
  for (let id = 1n; id <= 150_000n; id++) {
    apply(id, { type: OpCode.createSession, timeoutMs: 8000 });
    if (id % 5n === 0n) apply(id, { ...node, path: `/workers/${id}`, ephemeral: true });
  }
  const start = { currentEpoch: 1, acceptedEpoch: 1, volume: plainVolume };
  for (const { dataFolder } of group.members)
    await writeFolder(tree, dataFolder, { logger: nullLogger, start });
  await group.start("ensemble");
  const client = await group.client();
  await client.create("/live", "", { mode: "ephemeral" });
  const epochs = new Set<number>();
  const areGone = async (): Promise<boolean> => {
    epochs.add(zxidEpoch((await client.setData("/live", "")).mzxid));
    return (await client.getData("/workers")).stat.numChildren === 0;
  };
  await eventually("the dead sessions have ended", areGone, DEADLINE_MS, 200);
  expect(epochs.size).toBe(1);
});

test("a connection whose session lives on elsewhere ends when it is silent", async () => {
  const group = await started(TestEnsemble.start(3, STEADY));
  const left = await RawClient.session({ port: group.clientPort(1), timeoutMs: 5000 });
  const resume = { port: group.clientPort(2), timeoutMs: 5000, resume: left.granted };
  const moved = await RawClient.session(resume);
  const isClosed = async (): Promise<boolean> => {
    expect((await moved.request(OpCode.setData, setDataOf("/")))?.err).toBe(0);
    return left.isClosed;
  };
  await eventually("the former connection is closed", isClosed, 30_000, 200);
  await moved.close();
});

test("servers that restart before each snapshot is due still take snapshots", async () => {
  const group = await started(TestEnsemble.start(3, { ...STEADY, snapCount: 200 }));
  for (let round = 0; round < 4; round++) {
    // Server 3 gets its transactions only while it joins.
    await group.stop(3);
    const client = await group.client([1, 2]);
    await Promise.all(Array.from({ length: 80 }, () => client.setData("/", "")));
    await client.close();
    await group.start("ensemble", 3);
    await (await group.client(3)).close();
    await group.stop();
    await group.start("ensemble");
  }
  const hasSnapshot = (id: number): boolean =>
    readdirSync(homeOf(group, id)).some((name) => /^snapshot\.[\da-f]{9}$/u.test(name));
  await (await group.client()).setData("/", "");
  await eventually("each has a snapshot", () => group.ids.every(hasSnapshot));
});

test.for([
  { kind: "a leader", count: 3, observers: [] },
  { kind: "an only voter", count: 2, observers: [2] },
  { kind: "a standalone server", count: 1, observers: [] },
])(
  "$kind begins an epoch before its counter ends, and keeps its clients",
  async ({ count, observers }) => {
    const root = path.resolve(import.meta.dirname, "../..");
    const file = "src/server/requests/leadership.ts";
    const edits = JSON.stringify([{ file, find: "2 ** 32 - 2 ** 22", replace: "100" }]);
    const plant = `import { plantEdits } from "file://${root}/test/sim/machine/substitution.ts"; plantEdits(${edits})`;
    const group = await started(
      TestEnsemble.layOut(
        count,
        { ...STEADY, standaloneEnabled: count === 1 },
        {
          observers,
          nodeFlags: ["--import", `data:text/javascript,${encodeURIComponent(plant)}`],
          argsOf: ({ zooCfgPath }) => [`${root}/src/main/ensemble.ts`, "server", zooCfgPath],
        },
      ),
    );
    await group.start("ensemble");
    const open = (id: number) =>
      RawClient.session({ port: group.clientPort(id), timeoutMs: 10_000 });
    const sessions = await Promise.all(group.ids.map(open));
    const epochs = new Set<number>();
    const hasNewEpoch = async (): Promise<boolean> => {
      const write = (one: RawSession) => one.request(OpCode.setData, setDataOf("/"));
      for (const reply of await Promise.all(sessions.map(write))) {
        expect(reply?.err).toBe(0);
        epochs.add(zxidEpoch(reply!.zxid));
      }
      return epochs.size > 1;
    };
    await eventually("a new epoch has begun", hasNewEpoch, DEADLINE_MS, 0);
  },
);
