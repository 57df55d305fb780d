/** A founder of a bootstrap asks the restore pod before it starts empty. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { offerRestored, portOf } from "../../../src/backup/index.ts";
import { nullLogger } from "../../../src/base/index.ts";
import { awaitVerdict } from "../../../src/operator/in-pod/await-verdict.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

async function waiting() {
  const pod = { verdict: null as "empty" | null, questions: 0 };
  const take = () => ((pod.questions += 1), pod.verdict);
  const server = await offerRestored({ take, observe: () => ({}) }, "token", 0);
  onTestFinished(() => void server.close());
  const config = temporaryFolder();
  const write = (name: string, text: string) => writeFileSync(join(config, name), text);
  mkdirSync(join(config, "data"));
  write("zoo.cfg", `dataDir=${join(config, "data")}\n`);
  write("verdict", `http://127.0.0.1:${portOf(server)}/empty`);
  const [stop, reasons] = [new AbortController(), [] as string[]];
  const logger = {
    ...nullLogger,
    info: (_: string, { reason }: { reason: string }) => reasons.push(reason),
  };
  const done = awaitVerdict(config, { logger, signal: stop.signal });
  await expect.poll(() => pod.questions).toBeGreaterThan(1);
  return { pod, write, done, stop, reasons, withdraw: () => rmSync(join(config, "verdict")) };
}

test("it waits until the store is confirmed to be empty, and says why once", async () => {
  const { pod, done, reasons } = await waiting();
  pod.verdict = "empty";
  await done;
  expect(reasons).toEqual(["the store is being read"]);
});

test("it joins when the others have formed the ensemble", async () => {
  const { done, withdraw } = await waiting();
  withdraw();
  await expect(done).resolves.toBeUndefined();
});

test("it starts no server for a restore that its pod was not created for", async () => {
  const { write, done, stop, reasons, withdraw } = await waiting();
  write("recovery", "lostUid=none\n");
  withdraw();
  await expect.poll(() => reasons.at(-1)).toBe("the store has an archive");
  stop.abort();
  await expect(done).rejects.toMatchObject({ name: "AbortError" });
});
