/** `ensemble mirror` as users run it: processes, signals, output and exit codes. */
import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";
import { Site, creatorOnly, soon } from "./support/mirror-site.ts";
import { DISTANCE_MS } from "./support/sites.ts";
import { SlowLink } from "./support/slow-link.ts";

const launch = (...args: string[]): CommandRun => new CommandRun(".", "mirror", ...args);

async function run(exitCode: number, ...args: string[]): Promise<string> {
  const command = launch(...args);
  expect(await command.exit, command.output).toBe(exitCode);
  return command.output;
}

test("with a distant source: a standby, kill -9, stop, resume, metrics and SIGTERM", async () => {
  const [east, west] = [await Site.start({ "/app/a": "1", "/app/b": "2" }), await Site.start()];
  const link = await SlowLink.distant(Number(east.servers.split(":")[1]), DISTANCE_MS);
  onTestFinished(() => link.close());
  const target = `${west.servers}/app`;
  const start = ["start", `127.0.0.1:${link.port}/app`, target];
  const first = launch(...start, "--session-timeout", "4000");
  await first.match(/Caught up/u);
  const second = launch(...start, "--json", "--health-port", "0");
  const [, port] = await second.match(/"port":(\d+)/u);
  await second.match(/"phase":"standby"/u);

  await east.client.multi(
    Array.from({ length: 1000 }, (_, at) => ({ type: "create", path: `/app/n${at}` })),
  );
  await soon(() => west.client.exists("/app/n0")).not.toBeNull();
  first.child.kill("SIGKILL");
  await east.client.delete("/app/a");
  await second.match(/"phase":"following"/u);
  await soon(() => west.nodes()).toEqual(await east.nodes());
  expect(JSON.parse(await run(0, "status", target, "--json"))).toMatchObject({
    state: "running",
    process: expect.stringContaining(`/${String(second.child.pid)}`),
    lagSeconds: expect.any(Number),
    problems: [],
  });

  await run(0, "stop", target);
  await east.client.delete("/app/b");
  await second.match(/"phase":"stopped"/u);
  const metrics = await (await fetch(`http://127.0.0.1:${String(port)}/metrics`)).text();
  expect(metrics).toMatch(/^ensemble_mirror_lag_seconds \d/mu);
  expect(metrics).toContain('ensemble_mirror_phase{phase="stopped"} 1');
  expect(metrics).toContain('ensemble_mirror_writes_total{kind="deleted"} 1');
  expect(await west.client.exists("/app/b")).not.toBeNull();
  await run(0, "resume", target);
  await soon(() => west.client.exists("/app/b")).toBeNull();

  second.child.kill("SIGTERM");
  expect(await second.exit).toBe(0);
  expect(second.output).toContain('"event":"end"');
  expect(await west.client.countDescendants("/ensemble-mirror/%2Fapp/lock")).toBe(0);
});

test("--once uses identities from files, and leaves its conflicts in the status", async () => {
  const [east, west] = [
    await Site.start({ "/app/a": "1", "/app/tmp": "" }),
    await Site.start({ "/app/a": "mine" }),
  ];
  await east.client.create("/app/key", "secret", { acl: creatorOnly });
  const file = `${temporaryFolder()}/identities`;
  writeFileSync(file, "digest:me:secret\n");
  const target = [`${west.servers}/app`, "--target-auth-file", file];
  const source = [`${east.servers}/app`, "--source-auth-file", file];
  const conflict = "conflict '/app/a': the mirror did not write it";
  const output = await run(3, "start", ...source, ...target, "--once", "--exclude", "/tmp");
  expect(output).toContain(conflict);
  expect(output).toContain("use --on-conflict overwrite");
  expect(await west.nodes()).toEqual({ "/app/a": "mine", "/app/key": "secret" });
  const status = await run(0, "status", ...target);
  expect(status).toContain("State:    absent");
  expect(status).toContain(conflict);
  expect(await run(3, "stop", ...target)).toContain(conflict);
  expect(await run(0, "status", ...target)).toContain("State:    stopped");
  expect(await run(2, "start", east.servers, ...target)).toContain("expected servers and a path");
});

test("the help has an example", async () => {
  expect(await run(0, "start", "--help")).toContain("\n  ensemble mirror start east1");
});
