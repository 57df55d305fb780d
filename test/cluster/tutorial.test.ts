/** The commands of docs/start/kubernetes.md print what the page shows. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Tutorial } from "../support/tutorial.ts";
import {
  EnsembleOnCluster,
  removeDefinitions,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { eventually } from "./support/eventually.ts";
import { clusterEnv, kubectl } from "./support/kubectl.ts";
import { HAS_PODS } from "./support/which-cluster.ts";

describe.skipIf(!HAS_PODS)("The tutorial", () => {
  beforeAll(removeDefinitions);
  afterAll(removeOperator);

  test("installs, writes, watches, locks, kills the leader and restores a backup", async () => {
    const page = new Tutorial("docs/start/kubernetes.md", { cwd: ".", env: clusterEnv() });
    const ensemble = new EnsembleOnCluster("default", "three");
    await page.run("operator");
    await page.run("start");
    await page.run("write");
    // The image has the manual.
    expect(await kubectl("exec client -- ensemble docs start/kubernetes")).toContain("3. Write");

    const watch = page.start("watch");
    await page.whenShown("watch", watch.output);
    expect(await page.start("change").exit).toBe(0);
    await page.whenShown("change", watch.output);

    const alice = page.start("lock");
    // kubectl may print a warning of its own before the token.
    await expect.poll(alice.output).toMatch(/^\d+\n/mu);
    await page.repeat("contend", 124);

    const old = new Set((await ensemble.pods()).map(({ metadata }) => metadata.uid));
    await page.run("kill");
    const isReplaced = async (): Promise<boolean> =>
      (await ensemble.pods()).some(({ metadata }) => !old.has(metadata.uid));
    await eventually("the leader's pod is replaced", isReplaced);
    await ensemble.whenReady();
    await page.repeat("status");
    await page.repeat("contend", 124);

    await page.run("backup");
    await page.run("delete");
    // The command asks only at a terminal.
    const restore = page.start("restore", [/.+/u, "script -qec '$&' /dev/null"]);
    await expect.poll(restore.output).toContain("Type the name");
    restore.type("three");
    expect(await restore.exit, restore.output()).toBe(0);
    await page.whenShown("restore", restore.output);
    await page.repeat("read");
    expect(await alice.exit).toBe(125);

    await page.run("admit");
    await page.repeat("admitted");

    await page.run("clean");
    // The test cluster has the image already, and is not made by kind.
    expect(page.unused).toEqual(["image"]);
  });
});
