/** Too much data is an error for its writer. The limits come from a key, so nothing is killed. */
import { appendFile } from "node:fs/promises";
import { expect, onTestFinished, test } from "vitest";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { fillMemory } from "./support/fill-memory.ts";
import { residentBytesOf } from "./support/memory-of.ts";
import { RawClient, body } from "./support/raw-client.ts";
import { resizableMemory } from "./support/resizable-memory.ts";
import { readAnswer } from "../../src/admin/ask-admin.ts";
import { toMemberState } from "../../src/operator/members/member-state.ts";
import { OpCode } from "../../src/wire/index.ts";

/** A server with 4 MiB has room for 1 MiB of data: ten of these values. */
const data = Buffer.alloc(100_000, "x");
const refusal = { code: "quotaExceeded" };

async function layOut(count: number): Promise<TestEnsemble> {
  const ensemble = await TestEnsemble.layOut(count);
  onTestFinished(() => ensemble.dispose());
  return ensemble;
}

function addLine(ensemble: TestEnsemble, id: number, line: string): Promise<void> {
  return appendFile(ensemble.member(id).zooCfgPath, `${line}\n`);
}

test("the voter with the least memory limits the data, also while it is down", async () => {
  const ensemble = await layOut(3);
  await addLine(ensemble, 1, "ensemble.memoryLimitInMb=4");
  await ensemble.start("ensemble", [2, 3]);
  await ensemble.start("ensemble", 1);
  const leader = await ensemble.whenLed();
  const other = 5 - leader;
  const client = await ensemble.client(other);
  await client.create("/jobs");
  const paths = await fillMemory([client], "/jobs", { data, window: 20 });
  expect(paths).toHaveLength(10);
  await client.create("/lock", "me", { mode: "ephemeral" });
  await client.delete(paths[0]!);
  await client.create(paths[0]!, data);

  await ensemble.kill(1);
  await expect(client.create("/more", data)).rejects.toMatchObject(refusal);
  expect(ensemble.log(leader)).toContainEqual(
    expect.objectContaining({
      message: "Write refused: the data would exceed a voter's memory limit",
      serverId: 1,
      maxBytes: 2 ** 20,
    }),
  );

  // The other server joins again, and so hears of the voter that is down. It outlives the leader.
  await ensemble.kill(other);
  await ensemble.start("ensemble", other);
  await ensemble.kill(leader);
  await ensemble.start("ensemble", leader);
  await ensemble.whenServing([2, 3]);
  const later = await ensemble.client([2, 3]);
  await expect(later.create("/more", data)).rejects.toMatchObject(refusal);

  await addLine(ensemble, 1, "ensemble.memoryLimitInMb=8");
  await ensemble.start("ensemble", 1);
  expect(await fillMemory([later], "/jobs", { data, window: 1 })).toHaveLength(10);
});

test("the watches at a follower take room until their client leaves", async () => {
  const ensemble = await TestEnsemble.start(3, { "ensemble.memoryLimitInMb": 4, syncLimit: 20 });
  onTestFinished(() => ensemble.dispose());
  const leader = await ensemble.whenLed();
  const writer = await ensemble.client(leader);
  const { client: watcher } = await RawClient.open(ensemble.clientPort((leader % 3) + 1));
  for (let count = 0; count < 100; count++) {
    await watcher.call(count + 1, OpCode.exists, body.read(`/${count}`.padEnd(10_000, "x"), true));
  }
  const usedBytes = async (): Promise<number> => {
    const text = await askFourLetterWord("127.0.0.1", ensemble.clientPort(leader), "mntr");
    return Number(/^zk_ensemble_data_memory_bytes\t(\d+)/mu.exec(text)?.[1]);
  };
  await expect.poll(usedBytes).toBeGreaterThan(950_000);
  await expect(writer.create("/data", data)).rejects.toMatchObject(refusal);
  await watcher.destroy();
  await expect.poll(usedBytes).toBeLessThan(50_000);
  await writer.create("/data", data);
});

test("an emptied server gives its memory back, and takes as much in longer values", async () => {
  const ensemble = await TestEnsemble.start(1, {
    "ensemble.memoryLimitInMb": 256,
    forceSync: "no",
  });
  onTestFinished(() => ensemble.dispose());
  const client = await ensemble.client();
  await client.create("/jobs");
  const resident = () => residentBytesOf(ensemble.process(1).pid) / 2 ** 20;
  for (const length of [30_000, 200_000, 800_000]) {
    const paths = await fillMemory([client], "/jobs", { data: Buffer.alloc(length), window: 4 });
    expect(paths.length * length).toBeGreaterThan(93 * 2 ** 20);
    const fullMiB = resident();
    await Promise.all(paths.map((path) => client.delete(path)));
    await expect.poll(resident).toBeLessThan(fullMiB - 70);
  }
});

test("a standalone server warns early, names the subtree, and can do without the guard", async () => {
  const ensemble = await layOut(1);
  const port = ensemble.member(1).ports.admin;
  await addLine(ensemble, 1, `admin.enableServer=true\nadmin.serverPort=${port}`);
  await addLine(ensemble, 1, "admin.serverAddress=127.0.0.1");
  await addLine(ensemble, 1, "ensemble.memoryLimitInMb=4");
  await ensemble.start("ensemble");
  const ask = (word: string) => askFourLetterWord("127.0.0.1", ensemble.clientPort(1), word);
  const run = (...args: string[]) =>
    runCommand(process.execPath, [ENTRY_POINT, ...args, "-s", ensemble.connectString()], {
      allowFailure: true,
    });
  const client = await ensemble.client();
  await client.create("/app");
  await client.create("/app/jobs");
  for (let count = 0; count < 9; count++) await client.create(`/app/jobs/${count}`, data);
  await expect.poll(() => ask("srvr more")).toMatch(/^Subtree: \d+ 10 \/app\/jobs$/mu);
  expect((await run("status")).stdout).toMatch(
    /^WELL[^]*(Next|Then): delete znodes.* in \/app\/jobs \(/u,
  );
  expect(await ask("mntr")).toContain(`zk_ensemble_data_memory_max_bytes\t${2 ** 20}\n`);

  await fillMemory([client], "/app/jobs", { data, window: 1 });
  expect((await run("status")).stdout).toMatch(/^DEGRADED .* rejects writes that add data/u);
  expect((await run("doctor", "--only", "memory")).stdout).toContain(
    "Writes that add data are rejected",
  );
  const answer = await fetch(`http://127.0.0.1:${port}/commands/member_state`);
  const state = readAnswer("member_state", await answer.json());
  const dataRoom = state.ok ? toMemberState(state.value).dataRoom : undefined;
  expect([dataRoom?.state, dataRoom?.largest[0]?.path]).toEqual(["full", "/app/jobs"]);

  await client.addAuth("digest", "bob:x");
  await client.setAcl("/app", [{ perms: 31, id: { scheme: "auth", id: "" } }]);
  expect(await ask("srvr more")).toMatch(/^(?!.*jobs).*^Subtree: \d+ \d+ \/app\/\*$/msu);
  const hidden = await fetch(`http://127.0.0.1:${port}/commands/member_state`);
  expect(await hidden.text()).not.toContain("/app/jobs");

  await addLine(ensemble, 1, "ensemble.memoryGuard=false");
  const reload = { method: "POST", headers: { Authorization: "digest bob:x" } };
  expect((await fetch(`http://127.0.0.1:${port}/commands/reload`, reload)).status).toBe(200);
  await client.create("/more", data);
  expect(await ask("srvr more")).not.toContain("Data room");
});

const SMALL_HEAP = { NODE_OPTIONS: "--max-old-space-size=64 --max-semi-space-size=8" };
/** One letter makes V8 store the whole path in two bytes for each character. */
const widePath = (count: number): string => `/ж${count}`.padEnd(30_000, "x");

/** Repeats a request until it fails, and returns how often it has succeeded. */
async function countUntilRefused(request: (count: number) => Promise<unknown>): Promise<number> {
  let count = 0;
  const repeat = async (): Promise<void> => {
    for (; count < 3000; count++) await request(count);
  };
  await expect(repeat()).rejects.toMatchObject(refusal);
  return count;
}

test("the smallest heap limits containers and watches, and a full server restarts", async () => {
  const ensemble = await TestEnsemble.layOut(3, undefined, {
    envOf: (id) => (id === 1 ? SMALL_HEAP : {}),
  });
  onTestFinished(() => ensemble.dispose());
  await ensemble.start("ensemble", [2, 3]);
  await ensemble.start("ensemble", 1);
  const leader = await ensemble.whenLed();
  const client = await ensemble.client(leader);
  const watcher = await ensemble.client(1);
  const watch = (count: number) => watcher.exists(widePath(count), { watch: () => undefined });
  expect(await countUntilRefused(watch)).toBeGreaterThan(300);
  const details = () => askFourLetterWord("127.0.0.1", ensemble.clientPort(leader), "srvr more");
  await expect.poll(details).toMatch(/^Data room: full \d+ \d+ 1 /mu);
  await watcher.close();
  await expect.poll(details).toContain("Data room: ample");

  const create = (count: number) => client.create(widePath(count), "", { mode: "container" });
  expect(await countUntilRefused(create)).toBeGreaterThan(300);
  const status = ["status", "-s", ensemble.connectString()];
  const run = await runCommand(process.execPath, [ENTRY_POINT, ...status], { allowFailure: true });
  expect(run.stdout).toMatch(/^DEGRADED[^]*server 1 can hold in a JavaScript heap of 64 MiB/u);
  await client.create("/persistent", data);

  await ensemble.kill(1);
  await ensemble.start("ensemble", 1);
  await (await ensemble.client(1)).delete(widePath(0));
  await create(0);
});

test("the limit follows a voter whose memory is resized, in both directions", async () => {
  const ensemble = await layOut(3);
  const memories = await Promise.all(
    ensemble.ids.map((id) => resizableMemory(`${ensemble.folder}/memory-${id}`, 128)),
  );
  const resize = (id: number, mib: number) => memories[id - 1]!.resize(mib);
  await Promise.all(memories.map(({ env }, at) => ensemble.startServer(at + 1, { env })));
  const leader = await ensemble.whenLed();
  const follower = (leader % 3) + 1;
  const roomAt = (id: number) => async () =>
    /^Data room: \w+ \d+ (\d+)/mu.exec(
      await askFourLetterWord("127.0.0.1", ensemble.clientPort(id), "srvr more"),
    )?.[1];
  const client = await ensemble.client(leader);
  const large = Buffer.alloc(600_000);
  await client.create("/a", large);
  await resize(follower, 4);
  await expect.poll(roomAt(leader)).toBe(String(2 ** 20));
  await expect(client.create("/b", large)).rejects.toMatchObject(refusal);
  for (const id of [1, 2, 3]) await resize(id, 160);
  await expect.poll(roomAt(leader)).toBe(String(40 * 2 ** 20));
  await client.create("/b", large);
});
