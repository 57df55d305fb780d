/** Tests the tools of this suite on a machine that lacks programs, and with two runs at once. */
import { mkdtemp, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { installOnce } from "../support/installs/cache.ts";
import { installKazoo } from "./support/kazoo.ts";
import { layOutEnsemble } from "../support/ensemble/member-layout.ts";
import { MissingToolError, findMissingTools } from "../support/installs/missing-tools.ts";
import { findFreePorts } from "../support/processes/ports.ts";

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), "ensemble-support-"));
  vi.stubEnv("ENSEMBLE_CACHE", path.join(folder, "cache"));
});

afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true, force: true });
});

describe("on a machine without tools", () => {
  beforeEach(() => {
    vi.stubEnv("PATH", folder);
  });

  test("findMissingTools() returns the missing tools in the requested order", () => {
    expect(findMissingTools(["mvn", "java", "python3"])).toEqual(["mvn", "java", "python3"]);
  });

  test("installApacheZooKeeper() says that java and mvn are missing", async () => {
    const failure = installApacheZooKeeper();
    await expect(failure).rejects.toThrow(MissingToolError);
    await expect(failure).rejects.toThrow(/^Cannot install Apache ZooKeeper: .*java.*mvn/);
  });

  test("installKazoo() says that python3 and pip are missing", async () => {
    await expect(installKazoo()).rejects.toMatchObject({
      code: "MissingTool",
      tools: ["python3", "venv", "pip"],
    });
  });
});

describe("installOnce()", () => {
  test("returns the same complete entry to two concurrent callers", async () => {
    const build = (building: string): Promise<void> => writeFile(path.join(building, "a"), "done");
    const found = await Promise.all([installOnce("entry", build), installOnce("entry", build)]);
    expect(found[0]).toBe(found[1]);
    expect(await readFile(path.join(found[0], "a"), "utf8")).toBe("done");
    expect(await readdir(path.dirname(found[0]))).toEqual(["entry"]);
  });

  test("builds an entry once, while a second caller waits", async () => {
    let builds = 0;
    const build = async (building: string): Promise<void> => {
      builds++;
      await writeFile(path.join(building, "a"), "done");
    };
    await Promise.all([installOnce("entry", build), installOnce("entry", build)]);
    expect(builds).toBe(1);
  });

  test("leaves nothing behind when the build fails", async () => {
    const failure = installOnce("entry", () => Promise.reject(new Error("No network")));
    await expect(failure).rejects.toThrow("No network");
    expect(await readdir(path.join(folder, "cache"))).toEqual([]);
  });
});

describe("layOutEnsemble()", () => {
  test("writes no server lines for a standalone server", async () => {
    const [member] = await layOutEnsemble(1, { baseFolder: folder });
    const text = await readFile(member?.zooCfgPath ?? "", "utf8");
    expect(text).toContain(`clientPort=${member?.ports.client}\n`);
    expect(text).not.toContain("server.");
  });

  test("writes each member's id, and the same server lines for all", async () => {
    const members = await layOutEnsemble(3, { baseFolder: folder, config: { tickTime: 500 } });
    for (const member of members) {
      expect(await readFile(path.join(member.dataFolder, "myid"), "utf8")).toBe(`${member.id}\n`);
      const text = await readFile(member.zooCfgPath, "utf8");
      expect(text).toContain("tickTime=500\n");
      for (const { id, ports } of members) {
        expect(text).toContain(`server.${id}=127.0.0.1:${ports.quorum}:${ports.election}\n`);
      }
    }
  });
});

test("findFreePorts() never returns the same port twice", async () => {
  const ports = await findFreePorts(50);
  expect(new Set(ports).size).toBe(50);
});
