/**
 * The simulator has neither OpenSSL nor threads. So the workloads of `sim/pairs/` also run against
 * a real server, with TLS and workers on and off. No timeout is short enough to decide a count.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Application } from "../sim/pairs/application.ts";
import { settingsOf, type OptionName } from "../sim/pairs/options.ts";
import { WORKLOADS } from "../sim/pairs/workloads.ts";
import { TestAuthority } from "../support/certificates.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const SESSION_MS = 8 * DEADLINE_MS;
const CASES: OptionName[][] = [[], ["tls"], ["clientWorkers"], ["tls", "clientWorkers"]];

async function start(on: readonly OptionName[]) {
  const authority = new TestAuthority();
  const { key, cert } = authority.issue({ subject: { CN: "server" }, addresses: ["127.0.0.1"] });
  const pem = join(temporaryFolder(), "server.pem");
  writeFileSync(pem, key + cert);
  const isSecure = on.includes("tls");
  const clientOptions = {
    sessionTimeoutMs: SESSION_MS,
    connectTimeoutMs: DEADLINE_MS,
    ...(isSecure && { tls: { ca: authority.credentials.cert } }),
  };
  const settings = {
    ...settingsOf(on).server,
    maxClientCnxns: 0,
    maxSessionTimeout: SESSION_MS,
    // The fixture probes the server without TLS.
    ...(isSecure && { "ssl.keyStore.location": pem, "ensemble.ssl.required": false }),
  };
  const server = await TestEnsemble.start(1, settings, { clientOptions });
  onTestFinished(() => server.dispose());
  return { server, clientOptions };
}

test.for(CASES.map((on) => ({ on })))(
  "with $on, only a crash costs connections",
  async ({ on }) => {
    const { server, clientOptions } = await start(on);
    const admin = await server.client();
    const runs = await Promise.all(
      Object.entries(WORKLOADS).map(async ([name, prepare]) => {
        await admin.ensurePath(`/${name}/app`);
        const app = new Application(`${server.connectString()}/${name}`, clientOptions);
        return { name, app, run: await prepare(app) };
      }),
    );
    const clients = runs.flatMap(({ app }) => app.clients);
    onTestFinished(async () => {
      await Promise.all(clients.map((client) => client.close()));
    });
    const runWave = (wave: number) => Promise.all(runs.map(({ run }) => run(wave)));
    await runWave(0);

    await server.pause(1);
    setTimeout(() => server.resume(1), 500);
    await runWave(1);

    const open = clients.filter(({ state }) => state !== "closed");
    await server.kill();
    await eventually("all disconnect", () => open.every(({ state }) => state !== "connected"));
    await server.start("ensemble");
    await eventually("all reconnect", () => open.every(({ state }) => state === "connected"));
    await runWave(2);

    for (const { name, app } of runs) {
      const connections = app.clients.filter((client) => open.includes(client)).length;
      expect(app.lost, name).toEqual({ sessions: 0, connections, requests: 0 });
    }
    expect((await admin.getChildren("/close/app")).children).toEqual([]);
  },
);
