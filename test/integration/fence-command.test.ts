/** The admin command `fence` on a real server: who may call it, and what stays of it. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nullLogger } from "../../src/base/index.ts";
import { loadServerConfig } from "../../src/config/index.ts";
import { operatorDigest } from "../../src/operator/index.ts";
import { startServer } from "../../src/server/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { startInProcess } from "./support/in-process-server.ts";

const OPERATOR = "digest operator:secret";

async function fence(port: number | null, target: string, authorization: string): Promise<number> {
  const url = `http://127.0.0.1:${port ?? 0}/commands/fence?target=${target}`;
  const answer = await fetch(url, { method: "POST", headers: { authorization } });
  await answer.text();
  return answer.status;
}

async function read(port: number | null, page: string): Promise<unknown> {
  return (await fetch(`http://127.0.0.1:${port ?? 0}/${page}`)).json();
}

test("only a super user fences a pod, and a fenced server never serves again", async () => {
  const { file, server } = await startInProcess(`admin.serverPort=0
admin.serverAddress=127.0.0.1
ensemble.operatorDigest=${operatorDigest("secret")}`);
  const { adminPort } = server;
  await expect.poll(() => read(adminPort, "readyz")).toMatchObject({ status: "ok" });
  // The root node is open to all, which is enough for the other commands.
  expect(await fence(adminPort, "pod-1", "ip")).toBe(403);
  expect(await fence(adminPort, "no%20uid", OPERATOR)).toBe(400);
  expect(await fence(adminPort, "pod-1", OPERATOR)).toBe(200);
  const state = () => read(adminPort, "commands/member_state");
  await expect.poll(state).toMatchObject({ role: "leader", fenced: ["pod-1"] });
  await server.stop();

  const config = { ...loadServerConfig(file), incarnation: "pod-1" };
  const again = await startServer({ config, logger: nullLogger, clock: systemTimers });
  onTestFinished(() => again.stop());
  await expect
    .poll(async () => JSON.stringify(await read(again.adminPort, "readyz")))
    .toContain('"code":"fenced"');
});

test.for(["empty", "lost"])(
  "without a leader, only an empty server fences itself: %s",
  async (cause) => {
    const { file, server: first } = await startInProcess(`admin.serverPort=0
admin.serverAddress=127.0.0.1
server.2=127.0.0.2:1:2
ensemble.bootstrap=explicit
ensemble.operatorDigest=${operatorDigest("secret")}`);
    await first.stop();
    const config = { ...loadServerConfig(file), incarnation: "pod-1" };
    const record = join(config.dataDir, "version-2", "volume.json");
    writeFileSync(record, readFileSync(record, "utf8").replace('"empty"', `"${cause}"`));
    const server = await startServer({ config, logger: nullLogger, clock: systemTimers });
    onTestFinished(() => server.stop());
    const { adminPort } = server;
    expect(await fence(adminPort, "pod-1", "ip")).toBe(403);
    expect(await fence(adminPort, "pod-2", OPERATOR)).toBe(503);
    expect(await fence(adminPort, "pod-1", OPERATOR)).toBe(cause === "empty" ? 200 : 503);
    const state = () => read(adminPort, "commands/member_state");
    await expect
      .poll(state)
      .toMatchObject({ volume_state: cause, fenced: cause === "empty" ? ["pod-1"] : [] });
  },
);
