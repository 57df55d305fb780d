/** Runs the released images for arm64, under qemu on other machines. */
import { expect, onTestFinished, test } from "vitest";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { eventually } from "../../support/eventually.ts";
import { PLAIN, ROOT, podman, useEngine } from "./engine.ts";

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
