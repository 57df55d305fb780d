/** Tests of `ensemble server --check`, which reports on a configuration and starts nothing. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { Command } from "commander";
import { afterAll, expect, test } from "vitest";
import { registerServer } from "../../src/cli/index.ts";
import { ConfigError } from "../../src/config/index.ts";
import { checkSafety, checkEnvironment } from "../../src/server/index.ts";
import { systemTimers } from "../../src/system/timers.ts";

/** The data directory of the checked configuration. A check must not write to it. */
const data = mkdtempSync(path.join(tmpdir(), "ensemble-check-"));
const file = path.join(data, "zoo.cfg");
/** The parent of a server's data folder. */
const above = path.resolve("test/fixtures/ensemble-up/member-1");
const start = `dataDir=${data}\nclientPort=2181\n`;
const quorum = `tickTime=2000\ninitLimit=10\nsyncLimit=5\n${start}`;
const lines = ["1=10.0.0.1:2888:3888", "2=10.0.0.2:2888:3888", "3=10.0.0.3:2888:3888:observer"]
  .map((line) => `server.${line}\n`)
  .join("");

afterAll(() => rmSync(data, { recursive: true }));

/** Checks a configuration with this text, and returns the printed lines. */
async function check(
  text: string,
  myId: string | null = "3",
  args: readonly string[] = [],
): Promise<string[]> {
  const printed: string[] = [];
  const unwanted = (): never => {
    throw new Error("A check starts nothing");
  };
  writeFileSync(file, text);
  if (myId !== null) writeFileSync(path.join(data, "myid"), myId);
  else rmSync(path.join(data, "myid"), { force: true });
  const before = readdirSync(data);
  const program = new Command();
  registerServer(program, {
    startServer: unwanted,
    createLogger: unwanted,
    onStopSignal: unwanted,
    onStdinEnd: unwanted,
    print: (line) => printed.push(line.replace(file, "zoo.cfg")),
    checkEnvironment: (config) => checkEnvironment(config, systemTimers),
    checkSafety: (config) => checkSafety(config, systemTimers),
    compareRunning: () => Promise.resolve(null),
    env: { SERVER_JVMFLAGS: "-Xmx1g -Dzookeeper.snapCount=5" },
  });
  await program.parseAsync(["server", "--check", ...args, file], { from: "user" });
  expect(readdirSync(data)).toEqual(before);
  return printed;
}

test("server --check prints warnings, and the server's id, role, port and folders", async () => {
  expect(
    await check(`${quorum}dataLogDir=${data}/logs\nquorum.cnxn.threads.size=20\n${lines}`),
  ).toEqual([
    "warning: -Xmx1g: no effect: this server is not a Java program",
    expect.stringMatching(/^warning: zoo\.cfg:7: quorum\.cnxn\.threads\.size: has no effect/u),
    expect.stringMatching(/^warning: .*2 voters tolerate no failure/u),
    expect.stringMatching(/^warning: .*autopurge\.purgeInterval: is 0/u),
    ...[
      ...["plain_client_port", "digest_without_tls", "anonymous_clients"],
      "plain_quorum",
      ...["open_root", "world_writable_nodes", "world_readable_nodes", "plain_files"],
    ].map((code): unknown => expect.stringMatching(`^safety: ${code}: `)),
    `server 3 of 3, observer: clients on port 2181, data in ${data}, logs in ${data}/logs`,
  ]);
});

test("server --check warns of a member whose name cannot be resolved", async () => {
  // A name with an empty label is refused before any name server is asked.
  const printed = await check(`${quorum}${lines.replace("10.0.0.2", "zk2..invalid")}`);
  expect(printed.filter((line) => line.includes("resolve"))).toEqual([
    "warning: zoo.cfg: server.2: cannot resolve 'zk2..invalid' on this machine",
  ]);
});

test("server --check recognises a standalone server", async () => {
  const printed = await check(start, null);
  expect(printed.at(-1)).toBe(`a standalone server: clients on port 2181, data in ${data}`);
});

test("server accepts Java system properties with -D", async () => {
  const args = ["-Dzookeeper.skipACL=yes", "-D", "zookeeper.clientPort=1"];
  const printed = await check(start, null, args);
  expect(printed).toContainEqual(
    expect.stringMatching(/-Dzookeeper\.skipACL: ACL CHECKS ARE DISABLED/u),
  );
  expect(printed).toContainEqual(expect.stringMatching(/-Dzookeeper\.clientPort: has no effect/u));
});

test("server --check fails on a setting that the server refuses", async () => {
  await expect(check(`${quorum}${lines}ssl.ocsp=true\n`)).rejects.toThrow(ConfigError);
});

test.each([
  ["ssl.keyStore.location=/none.pem\nssl.clientAuth=none\nsecureClientPort=1", "/none.pem"],
  ["datadir.autocreate=false", `Cannot use '${data}/version-2': it is missing`],
  [`dataLogDir=${process.execPath}/logs`, `Cannot write to '${process.execPath}': ENOTDIR`],
  [`dataDir=${above}`, `'${above}' has no data, but '${above}/data' does`],
  ["clientPortAddress=192.0.2.1", "Cannot listen for client connections at 192.0.2.1:2181: no "],
  ["admin.serverAddress=192.0.2.1", "Cannot listen for admin connections at 192.0.2.1:8080: no "],
])("server --check reports problems that would prevent a start: %s", async (settings, problem) => {
  await expect(check(`${start}${settings}\n`, null)).rejects.toThrow(problem);
});
