/** Limits per identity on a running server: a real client, a reload, the report and the metrics. */
import { appendFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { askAdminJson } from "../support/clients/admin-client.ts";
import { connect } from "../support/strict-client.ts";
import { startInProcess } from "./support/in-process-server.ts";

test("A server applies reloaded limits, and reports each identity's account", async () => {
  const { file, server } = await startInProcess("admin.serverPort=0");
  const ask = (command: string) =>
    askAdminJson(server.adminPort!, `/commands/${command}`, { headers: { authorization: "ip" } });
  const open = async () => {
    const client = await connect(`127.0.0.1:${server.clientPort}`);
    onTestFinished(() => client.close());
    await client.addAuth("digest", "super:test");
    return client;
  };
  const client = await open();
  await client.create("/a");
  appendFileSync(
    file,
    `ensemble.limits.connections=1
ensemble.limits.app.identity=digest:super:D/InIHSb7yEEbrWz8b9l71RjZJU=
ensemble.limits.app.requestsPerSecond=200\n`,
  );
  expect(server.reload().awaitingRestart).toEqual([]);
  await expect.poll(() => ask("accounts")).toMatchObject({ total: 2 });

  // Each write expects the version that the one before it makes.
  await Promise.all(Array.from({ length: 100 }, (_, at) => client.setData("/a", "x", at)));
  await expect((await open()).getData("/a")).rejects.toMatchObject({ code: "quotaExceeded" });

  const limits = { requests_per_second: 200, connections: 1 };
  expect((await ask("accounts?by=refused_sessions&top=1"))["accounts"]).toMatchObject([
    { identity: "digest:super", rule: "app", connections: 1, refused_sessions: 1, limits },
  ]);
  expect(await ask("monitor")).toMatchObject({ app_ensemble_rule_refused_sessions_total: 1 });
  expect((await ask("accounts?by=size"))["error"]).toMatch(/^by: expected one of/u);
  expect((await ask("accounts?top=0"))["error"]).toMatch(/^top: expected a whole number/u);
});
