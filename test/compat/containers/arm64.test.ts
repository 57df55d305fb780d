/** Runs the released images and the download for arm64, under qemu on other machines. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { STANDALONE } from "../../../scripts/release/files.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { eventually } from "../../support/eventually.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { PLAIN, ROOT, podman, release, useEngine } from "./engine.ts";

/** The health check is emulated too, and competes with the starting server. */
const PAUSE_MS = 5000;

useEngine("arm64");

test.each([PLAIN, ROOT])("%s serves, and keeps a write across a restart", async (image) => {
  const inside = async (...words: string[]) => (await podman("exec", "arm", ...words)).stdout;
  const isHealthy = async () => (await podman("healthcheck", "run", "arm")).exitCode === 0;
  expect((await podman("inspect", "--format={{.Architecture}}", image)).stdout).toBe("arm64\n");
  onTestFinished(async () => {
    await podman("rm", "--force", "--volumes", "--time=0", "arm");
  });
  await podman("run", "--detach", "--name=arm", "--network=none", "--pull=never", image);
  await eventually("the server is healthy", isHealthy, DEADLINE_MS, PAUSE_MS);
  expect(await inside("node", "-p", "process.arch")).toBe("arm64\n");
  expect(await inside("dpkg", "--print-architecture")).toBe("arm64\n");
  await inside("ensemble", "shell", "create", "/greeting", "hello");

  await podman("restart", "arm");

  await eventually("the server is healthy again", isHealthy, DEADLINE_MS, PAUSE_MS);
  expect(await inside("ensemble", "shell", "get", "/greeting")).toBe("hello\n");
});

test("the download for Linux serves on a Debian without Node.js", async () => {
  const folder = temporaryFolder();
  await runCommand("tar", ["-xzf", join(release, STANDALONE.arm64), "-C", folder]);
  onTestFinished(async () => {
    await podman("rm", "--force", "--volumes", "--time=0", "plain");
  });
  const script = `rm /usr/local/bin/node
    printf '%s\\n' dataDir=/data clientPort=2181 admin.enableServer=false >/tmp/zoo.cfg
    exec ensemble server /tmp/zoo.cfg`;
  const flags = ["--detach", "--name=plain", "--network=none", "--pull=never", "--user=0"];
  const volume = `--volume=${folder}/ensemble:/opt/ensemble:ro`;
  const path = "--env=PATH=/opt/ensemble/bin:/usr/bin:/bin";
  await podman("run", ...flags, volume, path, "--entrypoint=sh", PLAIN, "-ec", script);
  const inside = async (...words: string[]) => (await podman("exec", "plain", ...words)).stdout;
  const serves = async () => (await inside("ensemble", "shell", "ls", "/")) === "[zookeeper]\n";
  await eventually("the server serves", serves, DEADLINE_MS, PAUSE_MS);
  expect(await inside("kubectl-ensemble", "--help")).toMatch(/^Usage: kubectl ensemble /u);
});
