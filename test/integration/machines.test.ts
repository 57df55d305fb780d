/** `zkServer.sh`, and the unit for systemd. */
import { spawn } from "node:child_process";
import { appendFileSync, copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { statSync } from "node:fs";
import { hostname } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { connectOnce } from "../../src/admin/index.ts";
import { askFourLetterWord, askServerMode } from "../support/clients/four-letter-word.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { writeEnsembleScript } from "../support/ensemble-script.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { startServerProcess, waitUntilServing } from "../support/processes/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { installZkServer, writeFiles } from "../support/zk-server-script.ts";

async function layOut(count = 1) {
  const group = await TestEnsemble.layOut(count);
  onTestFinished(() => group.dispose());
  const member = group.member(1);
  const port = member.ports.client;
  const startProcess = async (file: string, args: readonly string[]) => {
    const { folder } = member;
    const server = await startServerProcess({
      name: "unit",
      file,
      args,
      folder,
      clientPort: port,
      runsServer: true,
    });
    onTestFinished(() => server.kill());
    await waitUntilServing([server]);
    return server;
  };
  return { group, member, port, startProcess, ...installZkServer(member) };
}

test("zkServer.sh starts, asks, reloads, restarts and stops a server", async () => {
  const { run, member, pidFile, port } = await layOut();
  expect(await run("start")).toBe("0: Starting zookeeper ... STARTED");
  const pid = readFileSync(pidFile, "utf8");
  expect(await run("start")).toBe(`1: Starting zookeeper ... already running as process ${pid}.`);
  await eventually("it serves", async () => (await askServerMode("127.0.0.1", port)) !== undefined);
  expect(await run("status")).toMatch(/^0: Client port found: \d+\..*\nMode: standalone$/u);
  appendFileSync(member.zooCfgPath, "\nmaxClientCnxns=77\n");
  process.kill(Number(pid), "SIGHUP");
  const settings = () => askFourLetterWord("127.0.0.1", port, "conf");
  await eventually("it has reloaded", async () => (await settings()).includes("Cnxns=77"));
  expect(await run("restart")).toBe(
    "0: Stopping zookeeper ... STOPPED\nStarting zookeeper ... STARTED",
  );
  expect(readFileSync(pidFile, "utf8")).not.toBe(pid);
  expect(await run("stop")).toBe("0: Stopping zookeeper ... STOPPED");
  expect(existsSync(pidFile)).toBe(false);
  expect(await run("status")).toMatch(/^1: .*\nError contacting service\. It is probably not/u);
});

test("zkServer.sh keeps the flags of a java.env in another directory through a reload", async () => {
  const { run, member, file, pidFile, port } = await layOut();
  const conf = temporaryFolder();
  const words = "-Dzookeeper.4lw.commands.whitelist=srvr";
  writeFiles(conf, {
    "java.env": 'SERVER_JVMFLAGS="$(cat @HOME/flags)"',
    flags: `-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest ${words}`,
  });
  const local = "clientPortAddress=127.0.0.1\nadmin.enableServer=false\n";
  writeFileSync(member.zooCfgPath, `dataDir=${member.dataFolder}\nclientPort=${port}\n${local}`);
  const writeAnonymously = async (): Promise<void> => {
    await using client = await connectOnce(`127.0.0.1:${port}`, {});
    await client.create("/a", "");
  };
  const refusal = { code: "sessionClosedRequireSaslAuth" };
  expect(await run("--config", conf, "start", member.zooCfgPath)).toMatch(/STARTED$/u);
  await expect(writeAnonymously()).rejects.toMatchObject(refusal);

  const flags = readFileSync(join(conf, "flags"), "utf8");
  writeFiles(conf, { flags: flags.replace(words, `${words},ruok`) });
  const reloaded = await runCommand(join(dirname(file), "ensemble"), ["reload", member.zooCfgPath]);
  expect(reloaded.stdout).toBe("Reloaded\n");
  expect(await askFourLetterWord("127.0.0.1", port, "ruok")).toBe("imok");
  await expect(writeAnonymously()).rejects.toMatchObject(refusal);

  const pid = readFileSync(pidFile, "utf8");
  writeFiles(conf, { flags: `"${flags.trim()}"` });
  expect(await run("--config", conf, "restart", member.zooCfgPath)).toBe("1: ");
  expect(readFileSync(pidFile, "utf8")).toBe(pid);
  expect(await run("--config", conf, "stop", member.zooCfgPath)).toMatch(/STOPPED$/u);
});

test("'reload' does not miss a JAAS file that only the server's shell can compute", async () => {
  const { run, member, file } = await layOut();
  const conf = dirname(member.zooCfgPath);
  writeFiles(conf, {
    "java.env": 'SERVER_JVMFLAGS="$(cat @HOME/flags)"',
    flags: "-Djava.security.auth.login.config=@HOME/jaas",
    jaas: 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b"; };',
  });
  const provider = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";
  appendFileSync(member.zooCfgPath, `\nauthProvider.1=${provider}\n`);
  const reload = () => runCommand(join(dirname(file), "ensemble"), ["reload", member.zooCfgPath]);
  expect(await run("start")).toMatch(/STARTED$/u);
  expect((await reload()).stderr).not.toMatch(/is not set|plain assignment/u);
  writeFiles(conf, { flags: "" });
  expect(await run("restart")).toMatch(/STARTED$/u);
  expect((await reload()).stderr).toContain("login.config: is not set");
  expect(await run("stop")).toMatch(/STOPPED$/u);
});

test("zkServer.sh prints serious warnings, and does not restart with a shell error", async () => {
  const { run, member, file, pidFile } = await layOut();
  const conf = dirname(member.zooCfgPath);
  const flag = "-Dzookeeper.sessionRequireClientSASLAuth";
  writeFiles(conf, { "java.env": `SERVER_JVMFLAGS="-Xmx1g ${flag}=ture"` });
  const { stderr } = await runCommand(file, ["start"]);
  expect(stderr).toMatch(/^warning: .*sessionRequireClientSASLAuth.*ture/mu);
  expect(stderr).not.toContain("-Xmx1g");
  const pid = readFileSync(pidFile, "utf8");
  writeFiles(conf, { "java.env": `SERVER_JVMFLAGS="${flag}=true` });
  expect(await run("restart")).toBe("1: ");
  expect(readFileSync(pidFile, "utf8")).toBe(pid);
  expect(await run("stop")).toMatch(/STOPPED$/u);
  expect(await run("start")).toBe("1: Starting zookeeper ... FAILED TO START");
});

test("zkServer.sh lets other users open its pid file, but not its log", async () => {
  const { run } = await layOut();
  const pidFile = join(temporaryFolder(), "run", "zk.pid");
  const former = process.umask(0o022);
  vi.stubEnv("ZOOPIDFILE", pidFile).stubEnv("ZOO_LOG_DIR", dirname(pidFile)).stubEnv("USER", "zk");
  onTestFinished(() => {
    process.umask(former);
    vi.unstubAllEnvs();
  });
  expect(await run("start")).toBe("0: Starting zookeeper ... STARTED");
  const log = join(dirname(pidFile), `zookeeper-zk-server-${hostname()}.out`);
  const modes = [dirname(pidFile), pidFile, log].map((path) => statSync(path).mode & 0o777);
  expect(modes).toEqual([0o751, 0o644, 0o640]);
});

test("zkServer.sh starts a member without a quorum, and reports a start that fails", async () => {
  const { run, member, pidFile } = await layOut(3);
  expect(await run("start", member.zooCfgPath)).toBe("0: Starting zookeeper ... STARTED");
  const good = readFileSync(member.zooCfgPath, "utf8");
  appendFileSync(member.zooCfgPath, "\ntickTime=2s\n");
  expect(await run("restart")).toMatch(/^1:(?!.*Stopping)/su);
  expect(await run("stop")).toBe("0: Stopping zookeeper ... STOPPED");
  writeFileSync(member.zooCfgPath, `${good}\ndataLogDir=/proc/none\n`);
  expect(await run("start")).toBe("1: Starting zookeeper ... FAILED TO START");
  expect(existsSync(pidFile)).toBe(false);
});

test("zkServer.sh signals only the server on its data, whatever the files name", async () => {
  const { run, file, pidFile, member, startProcess } = await layOut();
  const bystander = spawn("sleep", ["300"]);
  onTestFinished(() => void bystander.kill());
  const server = await startProcess(file, ["start-foreground"]);

  // A copy of the folder has the files that name the process.
  const copy = await layOut();
  writeFileSync(copy.pidFile, String(server.pid));
  for (const name of ["ensemble.lock", "ensemble.lock.guard"]) {
    copyFileSync(join(member.dataFolder, name), join(copy.member.dataFolder, name));
  }
  expect(await copy.run("stop")).toMatch(/^0: .* no zookeeper to stop \(.* was stale\)$/u);
  expect(server.hasExited()).toBe(false);

  writeFileSync(pidFile, String(bystander.pid));
  expect(await run("stop")).toBe("0: Stopping zookeeper ... STOPPED");
  expect(await server.exited).toBe("exit code 0");
  expect(bystander.signalCode).toBeNull();
});

test("systemd accepts the unit, whose server reloads, and serves until SIGTERM", async () => {
  const { group, member, startProcess } = await layOut();
  const unit = readFileSync("manifests/machines/ensemble.service", "utf8")
    .replaceAll("/usr/local/bin/ensemble", writeEnsembleScript(group.folder))
    .replaceAll("/etc/zookeeper/zoo.cfg", member.zooCfgPath);
  const file = join(group.folder, "ensemble.service");
  writeFileSync(file, unit);
  const { stdout, stderr } = await runCommand("systemd-analyze", ["verify", file]);
  expect(stdout + stderr).not.toContain("ensemble.service");
  const [program = "", ...args] = /^ExecStart=(.*)$/mu.exec(unit)![1]!.split(" ");
  const server = await startProcess(program, args);
  const reload = (line: string) => {
    appendFileSync(member.zooCfgPath, `\n${line}\n`);
    return runCommand("sh", ["-c", /^ExecReload=(.*)$/mu.exec(unit)![1]!], { allowFailure: true });
  };
  expect(await reload("maxClientCnxns=77")).toMatchObject({ exitCode: 0 });
  expect(await reload("maxClientCnxns=few")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("rejected the reload"),
  });
  expect(await askFourLetterWord("127.0.0.1", member.ports.client, "conf")).toContain("Cnxns=77");
  await server.stop();
  expect(await reload("maxClientCnxns=78")).toMatchObject({ exitCode: 1 });
  expect(await server.exited).toBe("exit code 0");
});
