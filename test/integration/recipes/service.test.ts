/** Runs the manual's complete service, and freezes a server under a client. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { Election, connect } from "../../../src/index.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { eventually } from "../../support/eventually.ts";
import { freezeProcess } from "../../support/freeze-process.ts";

const ROOT = new URL("../../../", import.meta.url);
/** No wait of these tests can end by a session timeout. */
const HOUR_MS = 3_600_000;
const ensemble = await TestEnsemble.start(3, {
  minSessionTimeout: HOUR_MS,
  maxSessionTimeout: HOUR_MS,
});
afterAll(() => ensemble.dispose());

function startWorker(SERVERS = ensemble.connectString()) {
  const page = readFileSync(new URL("docs/develop/service.md", ROOT), "utf8");
  const code = /^```ts\n(.*?)^```/msu.exec(page)![1]!;
  const file = `${ensemble.folder}/worker.mts`;
  writeFileSync(file, code.replace('"ensemble"', `"${ROOT.href}src/index.ts"`));
  const child = spawn(process.execPath, [file], { env: { SERVERS } });
  onTestFinished(() => void child.kill("SIGKILL"));
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (text) => (output += String(text)));
  const closed = once(child, "close");
  return {
    prints: (text: string) => eventually(text, () => output.includes(text)),
    stop: async () => {
      child.kill();
      expect(await closed, output).toEqual([0, null]);
      return output;
    },
  };
}

test("the service follows its configuration, and hands over at SIGTERM", async () => {
  await using client = await connect(ensemble.connectString());
  const first = startWorker();
  await first.prints("hello");
  const candidates = (count: number) =>
    eventually(
      "all campaign",
      async () => (await client.exists("/workers"))?.numChildren === count,
    );
  const second = startWorker();
  await candidates(2);
  const third = startWorker();
  await candidates(3);
  expect(await third.stop()).toBe("stopped\n");
  await client.create("/greeting", "hi");
  await first.prints("hi with");
  expect(await first.stop()).toMatch(/^(?:\w+ with token \d+n\n)+stopped\n$/u);
  await second.prints("hi with");
  await second.stop();
});

test("the service stops at SIGTERM while no server answers", async () => {
  await using silent = createServer((socket) => socket.on("error", () => undefined).resume());
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const worker = startWorker(`127.0.0.1:${silent.address().port}`);
  await once(silent, "connection");
  expect(await worker.stop()).toBe("stopped\n");
});

test("a client of a frozen server keeps its lock and its watch, and sees no error", async () => {
  const victim = ((await ensemble.whenLed()) % 3) + 1;
  let client = await connect(ensemble.connectString());
  while (!client.server?.endsWith(`:${ensemble.clientPort(victim)}`)) {
    await client.close();
    client = await connect(ensemble.connectString());
  }
  onTestFinished(() => client.close());
  const term = await new Election(client, "/frozen").lead();
  const event = Promise.withResolvers();
  await client.exists("/late", { watch: event.resolve });
  const { pid } = ensemble.process(victim);
  await freezeProcess(pid);
  onTestFinished(() => void process.kill(pid, "SIGCONT"));
  const results = await Promise.all([client.exists("/late"), client.create("/late")]);
  expect([...results, term.isHeld]).toEqual([null, "/late", true]);
  expect(await event.promise).toMatchObject({ type: "nodeCreated" });
});
