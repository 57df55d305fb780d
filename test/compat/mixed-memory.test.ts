/** The memory guard in a quorum with the previous release and with ZooKeeper. */
import { mkdtempSync, rmSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { fillMemory } from "../integration/support/fill-memory.ts";
import { RawClient, body } from "../integration/support/raw-client.ts";
import { resizableMemory } from "../integration/support/resizable-memory.ts";
import { PREVIOUS } from "../promises/support/recordings.ts";
import { unpack } from "../promises/support/unpack.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { CreateMode, OpCode } from "../../src/wire/index.ts";

/** A server with 4 MiB has room for ten of these values. */
const data = Buffer.alloc(100_000, "x");
const TIMEOUT_MS = 6000;

let folder: string;
let release: string;

beforeAll(() => {
  folder = mkdtempSync(path.join(tmpdir(), "ensemble-release-"));
  release = unpack(PREVIOUS, folder).entry;
});
afterAll(() => rmSync(folder, { recursive: true }));

async function layOut(currentId: number): Promise<TestEnsemble> {
  const ensemble = await TestEnsemble.layOut(3, undefined, {
    argsOf: ({ id, zooCfgPath }) => [
      id === currentId ? ENTRY_POINT : release,
      "server",
      zooCfgPath,
    ],
    clientOptions: { sessionTimeoutMs: TIMEOUT_MS },
  });
  onTestFinished(() => ensemble.dispose());
  return ensemble;
}

/** Shows that the leader hears of the sessions of followers: they outlive a silent, younger one. */
async function expectSessionsToLive(ensemble: TestEnsemble): Promise<void> {
  const [first, second] = [await ensemble.client(1), await ensemble.client(2)];
  await first.create("/first", "", { mode: "ephemeral" });
  await second.create("/second", "", { mode: "ephemeral" });
  const port = ensemble.clientPort(3);
  const silent = await RawClient.session({ port, timeoutMs: TIMEOUT_MS + 2000 });
  await silent.call(1, OpCode.create, body.create("/silent", "", CreateMode.ephemeral));
  await silent.closed;
  const { children } = await first.getChildren("/");
  expect(children).toEqual(expect.arrayContaining(["first", "second"]));
}

test(`a leader of ${PREVIOUS} applies the limit of a current follower, and counts its watches`, async () => {
  const ensemble = await layOut(1);
  await appendFile(ensemble.member(1).zooCfgPath, "ensemble.memoryLimitInMb=4\n");
  await ensemble.start("ensemble", [2, 3]);
  await ensemble.start("ensemble", 1);
  const client = await ensemble.client(1);
  await client.create("/jobs");
  expect(await fillMemory([client], "/jobs", { data, window: 1 })).toHaveLength(10);
  for (let count = 0; count < 100; count++)
    await client.exists(`/${count}`.padEnd(10_000, "x"), { watch: () => undefined });
  const port = ensemble.clientPort(await ensemble.whenLed([2, 3]));
  const details = () => askFourLetterWord("127.0.0.1", port, "srvr more");
  await expect.poll(details).toMatch(/^Data room: full (?:19|20)\d{5} 1048576 1 /mu);
  await expectSessionsToLive(ensemble);
});

test(`a current leader applies the limit of ${PREVIOUS}, and keeps it and ZooKeeper after a resize`, async () => {
  const ensemble = await layOut(3);
  await appendFile(ensemble.member(2).zooCfgPath, "ensemble.memoryLimitInMb=8\n");
  const { env, resize } = await resizableMemory(`${ensemble.folder}/memory`, 128);
  await ensemble.startServer(3, { env });
  await ensemble.start("ensemble", 2);
  await ensemble.start("apache", 1);
  expect(await ensemble.whenLed()).toBe(3);
  const client = await ensemble.client(2);
  await client.create("/jobs");
  expect(await fillMemory([client], "/jobs", { data, window: 1 })).toHaveLength(20);

  // From now on, the leader's PINGs have a body.
  await resize(7);
  const details = () => askFourLetterWord("127.0.0.1", ensemble.clientPort(3), "srvr more");
  await expect.poll(details).toMatch(/^Data room: full \d+ 1835008 3 /mu);
  await client.deleteSubtree("/jobs");
  await expectSessionsToLive(ensemble);
  expect(ensemble.log(3).map(({ message }) => message)).not.toContain("Learner disconnected");
});
