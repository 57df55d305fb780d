/** The generated key, and the manual's steps for a key file, under five client libraries. */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { askWord } from "../../src/admin/index.ts";
import { connect, type EnsembleClient } from "../../src/index.ts";
import { formatHex, sessionPassword } from "../../src/wire/index.ts";
import { CommandRun } from "../integration/support/command-run.ts";
import { RawClient, connectRequest } from "../integration/support/raw-client.ts";
import { ZOOKEEPER_PASSWORDS, reloadServers } from "../support/ensemble/session-passwords.ts";
import { untilPasswords, wantPasswords } from "../support/ensemble/session-passwords.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { installKazoo } from "./support/kazoo.ts";
import { compileC, compileGo, installCurator, programPath } from "./support/other-clients.ts";
import type { Command } from "./support/other-clients.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const [FIRST, SECOND] = [randomBytes(32).toString("hex"), randomBytes(32).toString("base64")];
const commands: Command[] = [];

async function install(): Promise<void> {
  commands.push(
    await installCurator("java/Holder.java"),
    await compileC("holder"),
    { file: (await installKazoo()).python, args: ["-B", programPath("kazoo/holder.py")] },
    { file: await compileGo("go/holder", "go-holder"), args: [] },
  );
}

await describeWithPeers("Session keys", [install], () => {
  let ensemble: TestEnsemble;
  let client: EnsembleClient;
  let sessions: bigint[];
  const stops: (() => void)[] = [];
  const keyFile = () => `${ensemble.folder}/keys`;

  beforeAll(async () => {
    const timeouts = { minSessionTimeout: 120_000, maxSessionTimeout: 120_000 };
    ensemble = await TestEnsemble.start(3, { ...timeouts, ...ZOOKEEPER_PASSWORDS });
    client = await connect(ensemble.connectString(), { exactlyOnce: true });
    await client.create("/held/ours", "", { mode: "ephemeral", parents: "persistent" });
    for (const { file, args } of commands) {
      const child = spawn(file, [...args, ensemble.connectString()], {
        stdio: ["pipe", "ignore", "ignore"],
      });
      stops.push(() => child.kill("SIGKILL"));
    }
    await eventually("all hold", async () => (await client.exists("/held"))?.numChildren === 5);
    const held = await client.getChildrenWithData("/held");
    sessions = [...held.values()].map(({ stat }) => stat.ephemeralOwner);
  });

  afterAll(async () => {
    for (const stop of stops) stop();
    await client.close();
    await ensemble.dispose();
  });

  async function run(...args: string[]) {
    const command = new CommandRun(ensemble.folder, ...args);
    return { code: await command.exit, output: command.output };
  }
  const status = async () => (await run("status", "-s", ensemble.connectString())).output;

  async function reload(keys: string[], ids = ensemble.ids): Promise<void> {
    writeFileSync(keyFile(), keys.join("\n"));
    await reloadServers(ensemble, ids);
  }

  /** Restarts all servers. Each client must resume its first session. */
  async function roll(hasSetting = true): Promise<void> {
    for (const id of ensemble.ids) {
      await ensemble.stop(id);
      const file = ensemble.member(id).zooCfgPath;
      const line = `\nensemble.session.keyFile=${keyFile()}\n`;
      writeFileSync(file, readFileSync(file, "utf8").replace(line, "") + (hasSetting ? line : ""));
      await ensemble.startServer(id);
      await ensemble.whenServing();
    }
    await untilConnected();
  }

  async function untilConnected(): Promise<void> {
    await eventually("all sessions are connected", async () => {
      const ports = ensemble.ids.map((id) => ensemble.clientPort(id));
      const asked = ports.map((port) => askWord({ host: "127.0.0.1", port }, "cons"));
      const text = JSON.stringify(await Promise.all(asked));
      return sessions.every((id) => text.includes(`sid=${formatHex(id)}`));
    });
  }

  async function resumeWithComputedPassword(sessionId: bigint) {
    const raw = await RawClient.dial(ensemble.clientPort(1));
    raw.write(connectRequest({ sessionId, password: sessionPassword(sessionId) }));
    return raw.connectResponse().finally(() => raw.destroy());
  }

  test("every client takes the generated key's password, ZooKeeper's, and the key's again", async () => {
    for (const kind of ["keyed", "zookeeper", "keyed"] as const) {
      await wantPasswords(ensemble, kind);
      await untilConnected();
    }
    for (const id of sessions)
      expect(await resumeWithComputedPassword(id)).toMatchObject({ timeoutMs: 0 });
  });

  test("a key is introduced, and ends the use of computed passwords", async () => {
    writeFileSync(keyFile(), `zookeeper\n${FIRST}\n`);
    await roll();
    await reload([FIRST, "zookeeper"]);
    expect(await status()).toMatch(/old\s+session\s+key/u);
    await roll();
    await reload([FIRST]);
    expect(await status()).not.toMatch(/session\s+key/u);
    await expect(resumeWithComputedPassword(sessions[0]!)).rejects.toThrow(/closed|ended/u);
    expect(await resumeWithComputedPassword(1n)).toMatchObject({ timeoutMs: 0 });
  });

  test("status reports keys that differ, and a reload keeps a key in use", async () => {
    await reload([FIRST, SECOND], [1]);
    expect(await status()).toMatch(/WELL.*give all servers the same session keys/su);
    await reload([SECOND, FIRST], [1]);
    expect((await status()).match(/lacks session key/gu)).toHaveLength(2);
    writeFileSync(keyFile(), SECOND);
    const id = ensemble.ids.find((one) => ensemble.connectString(one) === client.server)!;
    process.kill(ensemble.process(id).pid, "SIGHUP");
    await eventually("it refuses", () => ensemble.logText(id).includes("still lists"));
  });

  test("the key is rotated, and then removed", async () => {
    for (const [old, next] of [
      [FIRST, SECOND],
      [SECOND, "zookeeper"],
    ] as const) {
      await reload([old, next]);
      await reload([next, old]);
      await roll();
      await reload([next]);
    }
    await roll(false);
    await untilPasswords(ensemble, "keyed");
    await untilConnected();
    await expect(resumeWithComputedPassword(sessions[0]!)).rejects.toThrow(/closed|ended/u);
  });
});
