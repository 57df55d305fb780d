/**
 * Parts of a tree that move between Ensemble and Apache ZooKeeper servers, in both directions, with
 * everything that a client cannot see.
 */
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { ShellRun } from "../cli/shell/support/run-shell.ts";
import {
  ACCOUNTS_SUM,
  createBusyAccounts,
  sumOfAccounts,
} from "../integration/support/busy-accounts.ts";
import { CommandRun } from "../integration/support/command-run.ts";
import { unpack } from "../promises/support/unpack.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { connect } from "../support/strict-client.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const kinds = ["apache", "ensemble"] as const;
type Kind = (typeof kinds)[number];

const auth = [{ scheme: "digest", auth: "me:secret" }];

await describeWithPeers("Parts of a tree", [installApacheZooKeeper], () => {
  const groups = new Map<Kind, TestEnsemble>();

  beforeAll(async () => {
    for (const kind of kinds) {
      // An ensemble of one: a standalone server cannot send its data.
      const ports = await findFreePorts(2);
      const group = await layOutSteady(1, {
        "server.1": `127.0.0.1:${ports.join(":")}`,
        standaloneEnabled: false,
        reconfigEnabled: true,
        extendedTypesEnabled: true,
      });
      groups.set(kind, group);
      await group.start(kind);
    }
  });

  afterAll(async () => {
    for (const group of groups.values()) await group.dispose();
  });

  const groupOf = (kind: Kind): TestEnsemble => {
    const group = groups.get(kind);
    if (group === undefined) throw new Error(`No ${kind} server`);
    return group;
  };

  /** Runs a command with the server of this kind; returns its output. */
  const run = async (kind: Kind, ...args: string[]): Promise<string> => {
    const { folder } = groupOf("apache");
    const servers = groupOf(kind).connectString();
    writeFileSync(path.join(folder, "me.auth"), "digest:me:secret\n");
    const command = new CommandRun(folder, ...args, "-s", servers, "--auth-file", "me.auth");
    expect(await command.exit, command.output).toBe(0);
    return command.output;
  };

  const nodesIn = (file: string): string[] =>
    readFileSync(path.join(groupOf("apache").folder, file), "utf8")
      .split("\n")
      .slice(1);

  test.each([
    ["apache", "ensemble"],
    ["ensemble", "apache"],
  ] as const)("from %s to %s, all nodes are equal", async (from, to) => {
    const root = `/from-${from}`;
    const client = await connect(groupOf(from).connectString(), { auth });
    const acl = [
      { perms: 31, id: { scheme: "auth", id: "" } },
      { perms: 5, id: { scheme: "ip", id: "10.0.0.0/8" } },
    ];
    await client.create(root, "größe");
    await client.create(`${root}/mine`, Buffer.from([0xff, 0]), { acl });
    await client.create(`${root}/mine/below`, null, { acl });
    await client.create(`${root}/box`, "", { mode: "container" });
    await client.create(`${root}/box/child`);
    await client.create(`${root}/short`, "", { mode: "persistentWithTtl", ttlMs: 3_600_000 });
    await client.create(`${root}/queue`);
    const addJob = () => client.create(`${root}/queue/job-`, "", { mode: "persistentSequential" });
    for (let count = 0; count < 15; count++) {
      const jobs = await Promise.all(Array.from({ length: 100 }, addJob));
      await Promise.all(jobs.slice(1).map((job) => client.delete(job)));
    }
    await client.close();

    await run(from, "export", root, "--exact", "-o", `${from}-source`);
    const imported = await run(to, "import", `${from}-source`);
    expect(imported).toBe("Imported: 22 created, 0 changed, 0 deleted, 0 unchanged\n");
    await run(to, "export", root, "--exact", "-o", `${from}-copy`);
    expect(nodesIn(`${from}-copy`)).toEqual(nodesIn(`${from}-source`));
    const again = await run(to, "import", `${from}-source`, "--delete-extra", "--dry-run");
    expect(again).toBe("Would import: 0 created, 0 changed, 0 deleted, 22 unchanged\n");
    // A client sees the same counters.
    await run(to, "export", root, "-o", `${from}-seen`);
    const counters = (file: string): unknown[] =>
      nodesIn(file)
        .filter((line) => line !== "")
        .map((line) => (JSON.parse(line) as { counter: number }).counter);
    expect(counters(`${from}-seen`)).toEqual(counters(`${from}-source`));

    const other = await connect(groupOf(to).connectString(), { auth });
    const next = await other.create(`${root}/queue/job-`, "", { mode: "persistentSequential" });
    expect(next).toBe(`${root}/queue/job-0000001500`);
    await other.close();
    expect(complaintsOf(groupOf(to))).toEqual([]);
  });

  test("a busy ZooKeeper gives no copy by default, and hides the types", async () => {
    const access = ["-s", groupOf("apache").connectString()];
    const shell = (...words: string[]) => new ShellRun(["shell", ...access, ...words]).done;
    await using writer = await connect(groupOf("apache").connectString());
    await createBusyAccounts(writer, "/busy");
    const refused = await shell("cp", "-r", "/busy", "/copy");
    expect(refused.told).toMatch(/it keeps changing.* no change feed.*--allow-inconsistent/u);
    expect([refused.exitCode, await writer.exists("/copy")]).toEqual([5, null]);
    const warning = "warning: container and TTL znodes become persistent";
    const told = expect.stringContaining(warning);
    const accepted = await shell("cp", "-r", "--allow-inconsistent", "/busy", "/copy");
    expect(accepted).toMatchObject({ exitCode: 0, told });
    expect(await shell("mv", "/copy", "/moved")).toMatchObject({ exitCode: 0, told });
    expect(await run("apache", "export", "/busy")).toContain(warning);
    expect(await run("apache", "export", "/busy", "--exact")).toContain('"kind":"container"');
  });

  test.each(kinds)("%s without extended types refuses a time to live clearly", async (kind) => {
    await run("apache", "export", "/from-apache/short", "--exact", "-o", "short");
    const group = await layOutSteady(1);
    try {
      await group.start(kind);
      const { folder } = groupOf("apache");
      const command = new CommandRun(
        folder,
        "import",
        "short",
        "-s",
        group.connectString(),
        "--to",
        "/x",
      );
      expect(await command.exit).toBe(1);
      expect(command.output).toContain("Cannot import '/x': TTL znodes are disabled");
      expect(command.output).toContain("extendedTypesEnabled=true");
    } finally {
      await group.dispose();
    }
  });
});

test("a busy server of 0.6.0 gives a consistent copy, but no types", async () => {
  const { entry } = unpack("aa1f75d", temporaryFolder());
  const group = await layOutSteady(
    1,
    { extendedTypesEnabled: true },
    { argsOf: ({ zooCfgPath }) => [entry, "server", zooCfgPath] },
  );
  onTestFinished(() => group.dispose());
  await group.start("ensemble");
  await using writer = await connect(group.connectString());
  await createBusyAccounts(writer, "/busy");
  const copy = new ShellRun(["shell", "-s", group.connectString(), "cp", "-r", "/busy", "/copy"]);
  const told = expect.stringMatching(/^warning: container and TTL znodes become persistent.*\n$/u);
  expect(await copy.done).toMatchObject({ exitCode: 0, told });
  expect(await sumOfAccounts(writer, "/copy")).toBe(ACCOUNTS_SUM);
});
