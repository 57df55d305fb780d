/**
 * Tests of the shell's commands and of its loop, over a fake connection: what is sent and printed.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { describe, expect, test } from "vitest";
import { describeCommands, findCommand } from "../../../src/cli/shell/commands.ts";
import { runLines, type LineSource, type RunOptions } from "../../../src/cli/shell/run-lines.ts";
import { ErrorCode, OpCode } from "../../../src/wire/index.ts";
import { int, someStat, statBytes, text } from "../../client/support/server-bytes.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { bench, children, run, type Bench } from "./support/shell-bench.ts";

const statLines = [
  "cZxid = 0x1",
  "ctime = Thu Jan 01 00:00:01 UTC 1970",
  "mZxid = 0x2",
  "mtime = Thu Jan 01 00:00:02 UTC 1970",
  "pZxid = 0x8",
  "cversion = 4",
  "dataVersion = 3",
  "aclVersion = 5",
  "ephemeralOwner = 0x0",
  "dataLength = 6",
  "numChildren = 7",
];

describe("runCommand()", () => {
  test("ls prints sorted names, and with -s the stat", async () => {
    const shell = await bench();
    await run(shell, "ls -s /", children("b", "a"));
    expect(shell.printed).toEqual(["[a, b]", ...statLines]);
  });

  test("ls -R prints all children of a node, then what is below them", async () => {
    const shell = await bench();
    const data = Buffer.concat([int(-1), statBytes()]);
    const gone = ErrorCode.noNode;
    await run(shell, "ls -R /", data, children("b", "a"), children("x"), gone, children());
    expect(shell.printed).toEqual(["/", "/a", "/b", "/a/x"]);
  });

  test("get prints text, null for no data, and ephemeralOwner as an unsigned number", async () => {
    const shell = await bench();
    const owned = statBytes({ ...someStat, ephemeralOwner: -1n });
    await run(shell, "get /a", Buffer.concat([text("hällo"), statBytes()]));
    await run(shell, "get -s /a", Buffer.concat([int(-1), owned]));
    expect(shell.printed.slice(0, 2)).toEqual(["hällo", "null"]);
    expect(shell.printed).toContain("ephemeralOwner = 0xffffffffffffffff");
  });

  test.each([
    ["create /a", OpCode.create],
    ["create -s -e /a x world:anyone:r", OpCode.create],
    ["create -c /a", OpCode.createContainer],
    ["create -s -t 1000 /a", OpCode.createTTL],
    ["create -t 30s /a", OpCode.createTTL],
  ])("%s", async (line, op) => {
    const shell = await bench();
    const seen = await run(shell, line, Buffer.concat([text("/a1"), statBytes()]));
    expect(seen).toEqual([{ op, path: "/a" }]);
    expect(shell.printed).toEqual(["Created /a1"]);
  });

  const configText =
    "server.1=a:1:2:participant;0.0.0.0:21\nserver.2=b:1:2:observer\nversion=1a0000000f";
  const configReply = Buffer.concat([text(configText), statBytes()]);

  test("config prints the members, and with -c the client addresses", async () => {
    const shell = await bench();
    await run(shell, "config", configReply);
    await run(shell, "config -c -s", configReply);
    expect(shell.printed).toEqual([
      ...configText.split("\n"),
      "1a0000000f 0.0.0.0:21",
      ...statLines,
    ]);
  });

  test("reconfig removes only members, but sends any id with -server", async () => {
    const answers = [text("/"), configReply, configReply];
    const shell = await bench();
    expect((await run(shell, "reconfig -remove 1,2", ...answers)).at(-1)?.op).toBe(OpCode.reconfig);
    await expect(run(shell, "reconfig -remove 2,9", ...answers)).rejects.toThrow(
      "Cannot remove server 9: the members are 1, 2",
    );
    const zkCli = await bench({ isZkCli: true });
    expect((await run(zkCli, "reconfig -remove 9", ...answers)).at(-1)?.op).toBe(OpCode.reconfig);
    expect(zkCli.told).toEqual(["'9' is ignored: the members are 1, 2"]);
  });

  test.each(["-add server.3=c:1:2;3 -v 1a", "-members server.1=a:1:2;3"])(
    "reconfig %s",
    async (flags) => {
      const shell = await bench();
      const seen = await run(shell, `reconfig ${flags}`, configReply);
      expect(seen.map(({ op }) => op)).toEqual([OpCode.reconfig]);
      expect(shell.printed).toEqual(["Committed new configuration:", ...configText.split("\n")]);
    },
  );

  test("reconfig reads the members from a file", async () => {
    const shell = await bench();
    const file = join(temporaryFolder(), "members");
    writeFileSync(file, "# all\nserver.1=a:1:2;3\n\nversion=5\n");
    const [request] = await run(shell, `reconfig -file ${file}`, configReply);
    expect(request?.op).toBe(OpCode.reconfig);
  });

  test("deleteall deletes the deepest nodes first, in batches", async () => {
    const shell = await bench();
    const found = [children("x", "y"), children("z"), children(), children()];
    const seen = await run(shell, "deleteall /a -b 3", ...found);
    const deleted = seen.filter(({ op }) => op === OpCode.multi).map(({ path }) => path);
    expect(deleted).toEqual(["/a/x/z /a/y /a/x", "/a"]);
  });

  test("deleteall of / needs a confirmation, and never deletes /zookeeper", async () => {
    const found = [children("a", "zookeeper"), children(), children("config"), children()];
    const shell = await bench();
    await expect(run(shell, "deleteall --yes /", ...found)).rejects.toThrow(
      "it contains everything",
    );
    await expect(run(shell, "deleteall /zookeeper")).rejects.toThrow("the path is reserved");
    const asked: string[] = [];
    const terminal = await bench({
      user: {
        ask: (question) => {
          asked.push(question);
          return Promise.resolve(asked.length > 1 ? "y" : "");
        },
        lend: (work) => work(),
      },
    });
    await expect(run(terminal, "deleteall /", ...found)).rejects.toThrow("it was not confirmed");
    const seen = await run(terminal, "deleteall /", ...found);
    expect(seen.at(-1)).toEqual({ op: OpCode.multi, path: "/a" });
    expect(asked).toEqual(Array(2).fill("Delete 1 node of this ensemble? [y/N] "));
  });

  test("create names the first missing parent", async () => {
    const shell = await bench();
    const { noNode } = ErrorCode;
    const answers = [noNode, statBytes(), noNode];
    const made = run(shell, "create /a/b/c x", ...answers);
    await expect(made).rejects.toThrow("Cannot create '/a/b/c': '/a/b' does not exist");
  });

  test.each([
    ["stat /a", "Cannot print stat of '/a': the node does not exist"],
    ["get /a", "Cannot get data of '/a': the node does not exist"],
    ["set -v x /a 1", "Cannot run set: -v needs a whole number, not 'x'; usage: set"],
    ["create -e -c /a", "Cannot run create: use only one of -e, -c and -t"],
    ["create -t 6m /a", "write 6mo for months, or 6min for minutes"],
    ["reconfig -v 1", "Cannot run reconfig: use -add and -remove, or -members, or -file"],
    ["reconfig -add a -members b", "Cannot run reconfig: use -add and -remove, or -members"],
    ["reconfig -remove x", "Cannot run reconfig: -remove needs ids, not 'x'"],
    ["reconfig -v x -add a", "Cannot run reconfig: -v needs a version in hexadecimal, not 'x'"],
    ["reconfig -file /nowhere", "Cannot run reconfig: -file cannot be read"],
    [`create /a {"a": 1}`, "out of 'cdrwa'; data with spaces needs quotes"],
    ["crate /a", "Cannot run 'crate': there is no such command; did you mean 'create'?"],
    ["frobnicate", "Cannot run 'frobnicate': there is no such command; try 'help'"],
  ])("%s fails with one clear line", async (line, message) => {
    const shell = await bench();
    await expect(run(shell, line, ErrorCode.noNode)).rejects.toThrow(message);
  });

  test("help lists the commands within 100 columns, and shows the usage of one", async () => {
    const shell = await bench();
    await run(shell, "help");
    expect(shell.printed.join("\n")).toMatch(/^ {2}setAcl {2,}\w/mu);
    expect(shell.printed.filter((line) => line.length > 100)).toEqual([]);
    await run(shell, "help setAcl");
    expect(shell.printed).toContain("setAcl [-s] [-v aclVersion] [-R] path acl");
    expect(shell.printed).toContain("  -v aclVersion  only if the znode has this version");
  });
});

describe("runLines()", () => {
  async function runScript(
    script: readonly string[],
    { isZkCli = false, ...options }: RunOptions & { isZkCli?: boolean } = {},
  ): Promise<{ shell: Bench; end: number }> {
    const shell = await bench({ isScript: true, isZkCli });
    const lines = Readable.from(script)[Symbol.asyncIterator]() as LineSource;
    return { shell, end: await runLines(shell.context, lines, options) };
  }

  test("a script skips comments, continues after a failure, and ends with its code", async () => {
    const { shell, end } = await runScript(["# comment", "bogus", "", "  ", "printwatches"]);
    expect(shell.printed).toEqual(["printwatches is on"]);
    expect(shell.told).toEqual([
      "Cannot run 'bogus': there is no such command; try 'help'",
      "1 of 2 commands failed",
    ]);
    expect(end).toBe(2);
    const missingFile = "set /a --file /nowhere";
    expect((await runScript(["bogus", missingFile, "pwd"])).end).toBe(1);
    expect((await runScript([missingFile, "get /invalid/", "pwd"])).end).toBe(2);
    const stopped = await runScript(["bogus", "printwatches"], { stopOnError: true });
    expect([stopped.end, stopped.shell.printed]).toEqual([2, []]);
  });

  async function expectRefused(line: string, isZkCli = false): Promise<void> {
    const { shell, end } = await runScript([line], { isZkCli });
    expect(shell.told).toEqual([expect.stringMatching(/^Cannot /u), "1 of 1 commands failed"]);
    expect(end).toBe(isZkCli ? 1 : 2);
    expect(shell.transport.last.takeRequests()).toEqual([]);
    expect(shell.context.session.state).toBe("connected");
  }

  test.each(describeCommands())("$name with surplus words fails, and sends nothing", ({ name }) => {
    const words = (findCommand(name).words ?? []).map(() => "/a");
    return expectRefused([name, ...words, "one", "two"].join(" "));
  });

  test.each([
    "deleteall /app copy",
    "deleteall /app dry-run",
    "set /a hello world",
    "set /a port 8080",
    "delete /a 7",
    'set /a "abc',
    "deleteall '/a",
    'set /a "',
    'set /a "hello world',
    'set /a {"a":"b c"}',
    String.raw`set /a hello\ big world`,
    "create /a x world:anyone:rx",
    "setAcl /a world:anyone:r,nonsense",
  ])("<%s> fails, and sends nothing", (line) => expectRefused(line));

  test.each([
    String.raw`set /a "{\"k\": 1}"`,
    String.raw`set /a hello\ world`,
    String.raw`set /a port\ 8080`,
    "set /a key='a b'",
    'set /a "hello world',
  ])("<%s> stores no damaged value after -server", (line) => expectRefused(line, true));

  test.each([
    ["set /a hello world", "'world' is ignored: data with spaces needs quotes"],
    [
      "setAcl /a world:anyone:rx",
      "A letter of the ACL is ignored: 'world:anyone:rx': 'x' is not one of 'cdrwa'",
    ],
  ])("after -server, <%s> runs as in zkCli, and says what is ignored", async (line, notice) => {
    const shell = await bench({ isScript: true, isZkCli: true });
    expect(await run(shell, line, statBytes())).toHaveLength(1);
    expect(shell.told).toEqual([notice]);
  });

  test("after -server, an open quote before the last word is ignored with a notice", async () => {
    const { shell, end } = await runScript(['printwatches "on'], { isZkCli: true });
    expect([end, shell.told]).toEqual([0, ['A quote is ignored: the quote " is not closed']]);
  });

  test("after -server, a script ends with 1 if its last command failed, as in zkCli", async () => {
    const isZkCli = true;
    expect((await runScript(["bogus", "printwatches"], { isZkCli })).end).toBe(0);
    const failed = await runScript(["printwatches", "bogus", "quit", "printwatches"], { isZkCli });
    expect([failed.end, failed.shell.printed.length]).toEqual([1, 1]);
  });

  test("redo counts lines as zkCli does", async () => {
    const { shell } = await runScript([
      "printwatches off",
      "# 1",
      "printwatches",
      "redo 2",
      "redo 9",
      "history",
    ]);
    expect(shell.printed).toEqual([
      "printwatches is off",
      "printwatches is off",
      "0 - printwatches off",
      "1 - # 1",
      "2 - printwatches",
      "3 - printwatches",
      "4 - redo 9",
      "5 - history",
    ]);
    expect(shell.told[0]).toContain("the history has no line '9' before this one");
  });

  test("connect keeps the session if it refuses the connection string", async () => {
    const shell = await bench();
    await expect(run(shell, "connect zk2:port")).rejects.toThrow("expected a port");
    expect(shell.context.session).toMatchObject({ state: "connected", servers: "zk1" });
  });

  test("close ends the session and connect opens another", async () => {
    const shell = await bench();
    await run(shell, "close");
    await expect(run(shell, "ls /")).rejects.toThrow("Not connected: 'connect' opens a session");
    await run(shell, "connect zk2");
    const servers = shell.transport.connections.map(({ server }) => server);
    expect(servers).toEqual(["zk1:2181", "zk2:2181"]);
  });
});
