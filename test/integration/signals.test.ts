/** Signals to `ensemble server`, and the loss of its log's reader. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { TestAuthority } from "../support/certificates.ts";
import { writeEnsembleScript } from "../support/ensemble-script.ts";
import { eventually } from "../support/eventually.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { connect as connectClient } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";

async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  server.close();
  return port;
}

/** Sends `words`; returns what the server answers until it closes the connection. */
async function ask(port: number, words: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  socket.write(words);
  return text(socket);
}

async function layOut(lines = "") {
  const folder = temporaryFolder();
  const port = await findFreePort();
  const address = `clientPort=${port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false`;
  writeFileSync(join(folder, "zoo.cfg"), `dataDir=data\n${address}\n${lines}\n`);
  return { folder, port };
}

test("SIGHUP during startup reloads the JAAS users, also for workers", async () => {
  const auth = "org.apache.zookeeper.server.auth";
  const { folder, port } = await layOut(
    `ensemble.clientWorkers=1\nauthProvider.1=${auth}.SASLAuthenticationProvider`,
  );
  const setUser = (user: string): void =>
    writeFileSync(
      join(folder, "jaas"),
      `Server { ${auth}.DigestLoginModule required user_${user}="signal-password"; };`,
    );
  const logIn = (user: string) =>
    connectClient(`127.0.0.1:${port}`, {
      sasl: { mechanism: "digest-md5", user, password: "signal-password" },
    });
  setUser("old");
  writeFileSync(join(folder, "java.env"), "SERVER_JVMFLAGS=-Djava.security.auth.login.config=jaas");
  const run = new CommandRun(folder, "server", "zoo.cfg");
  await run.match(/This is Ensemble/u);
  setUser("new");
  run.child.kill("SIGHUP");
  await run.match(/"applied":\["java.security.auth.login.config"\]/u);
  await expect(logIn("old")).rejects.toMatchObject({ code: "authFailed" });
  await (await logIn("new")).close();

  const reloadNow = () =>
    runCommand(writeEnsembleScript(folder), ["reload", "zoo.cfg"], { cwd: folder });
  expect((await reloadNow()).stdout).toBe("Reloaded\n");
  const empty = "Server { org.apache.zookeeper.server.auth.DigestLoginModule required; };";
  writeFileSync(join(folder, "jaas"), empty);
  expect(await reloadNow()).toMatchObject({
    stdout: "Reloaded\n",
    stderr: expect.stringContaining("no user_<name>"),
  });
  setUser("new");
  await reloadNow();
  writeFileSync(join(folder, "jaas"), "");
  expect(await reloadNow()).toMatchObject({
    stdout: expect.stringContaining("need a restart: java.security.auth.login.config\n"),
    stderr: expect.stringContaining("no section 'Server'"),
  });
  await (await logIn("new")).close();
});

test("on a terminal, SIGHUP reloads, and a closed terminal stops the server", async () => {
  const { folder, port } = await layOut();
  const line = `echo $$ >pid; exec ${writeEnsembleScript(folder)} server zoo.cfg`;
  const terminal = spawn("script", ["-qc", line, "/dev/null"], { cwd: folder });
  onTestFinished(() => void terminal.kill("SIGKILL"));
  const answer = (word: string): Promise<string> => ask(port, word).catch(() => "");
  await eventually("it serves", async () => (await answer("srvr")).includes("Mode"));
  appendFileSync(join(folder, "zoo.cfg"), "4lw.commands.whitelist=ruok\n");
  process.kill(Number(readFileSync(join(folder, "pid"), "utf8")), "SIGHUP");
  await eventually("it has reloaded", async () => (await answer("ruok")) === "imok");
  terminal.kill("SIGKILL");
  await eventually("it has stopped", async () => (await answer("ruok")) === "");
});

async function reload(folder: string): Promise<string> {
  const options = { cwd: folder, allowFailure: true };
  const ran = await runCommand(writeEnsembleScript(folder), ["reload", "zoo.cfg"], options);
  return `${ran.exitCode}: ${ran.stderr}`;
}

test.each([
  ["an offline command", "recover", "", /^1: .*no server is running/su],
  ["a server that reports no process id", "server", "", /^1: .*does not identify itself/su],
  ["a server whose port another one has", "server", "Loaded: 1 0", /^1: .*client port/su],
])("'reload' does not signal %s", async (_, command, details, message) => {
  const { folder, port } = await layOut();
  mkdirSync(join(folder, "data"));
  const script = `import { createServer } from "node:net";
    import { lockFolder } from "./src/system/files/lock-folder.ts";
    globalThis.lock = lockFolder(${JSON.stringify(join(folder, "data"))}, "ensemble.lock");
    createServer((socket) => socket.resume().end("Mode: standalone\\n${details}"))
      .listen(${port}, "127.0.0.1", console.log);`;
  const holder = spawn(process.execPath, ["-e", script, command]);
  onTestFinished(() => void holder.kill());
  await once(holder.stdout, "data");
  expect(await reload(folder)).toMatch(message);
  expect(await ask(port, "srvr")).toContain("standalone");
});

test("'reload' raises an exhausted connection limit, and rejects an unreadable java.env", async () => {
  const { folder, port } = await layOut("maxClientCnxns=1");
  const script = join(folder, "java.env");
  writeFileSync(script, "SERVER_JVMFLAGS=-Dzookeeper.4lw.commands.whitelist=ruok");
  await new CommandRun(folder, "server", "zoo.cfg").match(/"serving":true/u);
  const client = await connectClient(`127.0.0.1:${port}`);
  appendFileSync(join(folder, "zoo.cfg"), "maxClientCnxns=9\n");
  expect(await reload(folder)).toMatch(/^0: /u);
  await client.close();
  rmSync(script);
  mkdirSync(script);
  expect(await reload(folder)).toMatch(/^1: .*rejected the reload/su);
  expect(await ask(port, "ruok")).toBe("imok");
});

test.for(["a server.N line", "a dynamic file", "secureClientPort"])(
  "'reload' reports a rejected file if the client port is in %s",
  async (place) => {
    const folder = temporaryFolder();
    const write = (name: string, content: string) => writeFileSync(join(folder, name), content);
    const [port, quorum, election] = await Promise.all([0, 1, 2].map(findFreePort));
    const authority = new TestAuthority("Authority");
    const { key, cert } = authority.issue({ subject: { CN: "server" }, addresses: ["127.0.0.1"] });
    const server = `server.1=127.0.0.1:${quorum}:${election}`;
    const lines = {
      "a server.N line": `${server};127.0.0.1:${port}`,
      "a dynamic file": "dynamicConfigFile=members",
      secureClientPort: `${server}\nsecureClientPort=${port}\nsecureClientPortAddress=127.0.0.1
        ssl.keyStore.location=server.pem\nssl.trustStore.location=ca.pem`,
    }[place]!;
    mkdirSync(join(folder, "data"));
    write("data/myid", "1");
    write("members", `${server};127.0.0.1:${port}`);
    write("server.pem", key + cert);
    write("ca.pem", authority.credentials.cert);
    const rest = `dataDir=data\nstandaloneEnabled=false\nadmin.enableServer=false\n${lines}`;
    write("zoo.cfg", `${rest}\ninitLimit=5\nsyncLimit=2`);
    await new CommandRun(folder, "server", "zoo.cfg").match(/"serving":true/u);
    write("zoo.cfg", `${rest}\ninitLimit=5\nsyncLimit=two`);
    expect(await reload(folder)).toMatch(/^1: .*rejected the reload/su);
  },
);

test("a server survives SIGHUP and the loss of its log's reader, and prints a diagnosis", async () => {
  const { folder, port } = await layOut();
  const run = new CommandRun(folder, "server", "zoo.cfg");
  await run.match(/"serving":true/u);

  // SIGUSR1 opens a debugger port in other Node processes.
  for (const signal of ["SIGHUP", "SIGUSR1", "SIGQUIT"] as const) run.child.kill(signal);
  const [diagnosis] = await run.match(/^Diagnosis of process [^]*^End of the diagnosis$/mu);
  expect(diagnosis).toMatch(/^Event loop: busy \d+\.\d % of the last 1000 ms$/mu);
  expect(diagnosis).toMatch(/^Mode: standalone$/mu);
  expect(diagnosis).toMatch(/^Sessions: 0$/mu);
  expect(run.output).not.toContain("Debugger");

  run.child.stderr?.destroy();
  run.child.stdout?.destroy();
  // The server logs a warning before it closes the connection.
  await ask(port, "neither a word nor a frame");
  expect(await ask(port, "srvr")).toContain("Mode: standalone");
  run.child.kill("SIGTERM");
  expect(await run.exit).toBe(0);
});
