/** Tests of the shell's features for people: terminal input, readable data, and zkCli's options. */
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { formatHexDump } from "../../../src/cli/shell/format-hex-dump.ts";
import { HistoryFile } from "../../../src/cli/shell/history-file.ts";
import { readLine } from "../../../src/cli/shell/read-line.ts";
import { Terminal } from "../../../src/cli/shell/terminal.ts";
import { translateOptions } from "../../../src/cli/shell/zkcli-options.ts";
import { formatJsonLine } from "../../../src/cli/shared/output/json-line.ts";
import { Output } from "../../../src/cli/shared/output/output.ts";
import { escapeForTerminal, escapeLine } from "../../../src/system/terminal-text.ts";
import { reply } from "../../client/support/server-bytes.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { commandDeps } from "../support/command-deps.ts";
import { bench, children } from "./support/shell-bench.ts";

const noHistory = new HistoryFile({}, () => undefined);

/** Types keys one by one, because the terminal would take several at once for pasted text. */
function type(input: PassThrough, keys: string): void {
  for (const key of keys) input.write(key);
}

test("Tab completes commands, flags and paths", async () => {
  const { context, transport, timers } = await bench();
  const [stdin, stdout] = [new PassThrough(), new PassThrough()];
  const terminal = new Terminal({ stdin, stdout }, context.session, noHistory);
  const line = terminal.next();
  for (const keys of ["lis\t", "/kaf\t"]) {
    type(stdin, keys);
    await new Promise(setImmediate);
  }
  await timers.settle();
  const [request] = transport.last.takeRequests();
  transport.last.handlers.received(reply(request?.xid ?? 0, { body: children("kafka", "solr") }));
  await timers.settle();
  await new Promise(setImmediate);
  type(stdin, "\r");
  expect(await line).toEqual({ value: "listquota /kafka" });
  terminal.close();
});

/** Types the keys while the servers list these names. Returns the line. */
async function complete(names: readonly string[], ...keys: string[]) {
  const { context, transport, timers } = await bench();
  const [stdin, stdout] = [new PassThrough(), new PassThrough()];
  context.session.readsMarks = true;
  const terminal = new Terminal({ stdin, stdout }, context.session, noHistory);
  const next = terminal.next();
  for (const part of keys) {
    type(stdin, part);
    await new Promise(setImmediate);
    await timers.settle();
    for (const { xid } of transport.last.takeRequests()) {
      transport.last.handlers.received(reply(xid, { body: children(...names) }));
    }
    await timers.settle();
    await new Promise(setImmediate);
  }
  type(stdin, "\r");
  const { value: line = "" } = await next;
  terminal.close();
  const [, word = "", ...rest] = readLine(line, context).words;
  return { line, path: context.session.resolve(word), rest };
}

test.each([
  "my app",
  "my 'app'",
  'my "app"',
  `my "app's" x`,
  "my app\\",
  "my app's\\",
  String.raw`m\ "it's"`,
  "m\u202egpj.exe",
  "m \u200b",
  String.raw`m\u{202e}`,
])("Tab writes the name <%s> so that the line addresses its node", async (name) => {
  const { line, ...read } = await complete([name, "other"], "set /t/m\t", " data");
  expect(read).toEqual({ path: `/t/${name}`, rest: ["data"] });
  expect(line).toMatch(/^[ -~]+$/u);
});

test("Tab goes on inside quotes, after them, and after an escaped space", async () => {
  const names = ["my app", "my db", "mine"];
  const keys = ["ls /m\t", "y\t", "d\t", "/mi\t"];
  expect((await complete(names, ...keys)).line).toBe('ls "/my db/mine"');
  expect((await complete(names, "ls /my\\ a\t")).line).toBe('ls "/my app"');
});

test("Ctrl-C clears the typed line, and answers a question with no", async () => {
  const { context } = await bench();
  const [stdin, stdout] = [new PassThrough(), new PassThrough()];
  const terminal = new Terminal({ stdin, stdout }, context.session, noHistory);
  const line = terminal.next();
  type(stdin, "deleteall /a\u0003ls /\r");
  expect(await line).toEqual({ value: "ls /" });
  const answer = terminal.ask("Sure?");
  type(stdin, "y\u0003");
  expect(await answer).toBeNull();
  const last = terminal.next();
  type(stdin, "\u0004");
  expect(await last).toEqual({ done: true, value: undefined });
});

test("Ctrl-C while a command runs ends the session", async () => {
  const { context } = await bench();
  const [stdin, stdout] = [new PassThrough(), new PassThrough()];
  const terminal = new Terminal({ stdin, stdout }, context.session, noHistory);
  type(stdin, "\u0003");
  await new Promise(setImmediate);
  expect(context.session).toMatchObject({ isOver: true, state: "closed" });
  terminal.close();
});

test("the history reaches the next shell, without credentials and answers", async () => {
  const { context } = await bench();
  const folder = temporaryFolder();
  const open = () => {
    const [stdin, stdout] = [new PassThrough(), new PassThrough()];
    const history = new HistoryFile({ XDG_STATE_HOME: folder }, (line) => expect.fail(line));
    return { stdin, terminal: new Terminal({ stdin, stdout }, context.session, history) };
  };
  const first = open();
  for (const line of [
    "ls /a",
    " ls /hidden",
    "addauth digest me:blue",
    "adauth digest me:blue",
    "setAcl /a digest:me:hash:r",
    "create /a x auth:me:blue:r",
    "set /db/password blue",
    "set /db postgres://me:blue@db/x",
    "get /db/password",
  ]) {
    type(first.stdin, `${line}\r`);
    await first.terminal.next();
  }
  const answer = first.terminal.ask("Sure?");
  type(first.stdin, "y\r\u001b[A\r");
  expect([await answer, await first.terminal.next()]).toEqual(["y", { value: "get /db/password" }]);
  first.terminal.close();
  const file = join(folder, "ensemble", "history");
  expect(readFileSync(file, "utf8")).toBe("ls /a\nget /db/password\nget /db/password\n");
  expect(statSync(file).mode & 0o777).toBe(0o600);
  const second = open();
  type(second.stdin, "\u001b[A\r");
  expect(await second.terminal.next()).toEqual({ value: "get /db/password" });
  second.terminal.close();
});

test("a history that cannot be written is reported once", () => {
  const home = join(temporaryFolder(), "file");
  writeFileSync(home, "");
  const told: string[] = [];
  const history = new HistoryFile({ HOME: home }, (line) => told.push(line));
  history.add("ls /");
  history.add("ls /a");
  expect(told).toEqual([expect.stringContaining("this shell keeps no history")]);
});

test("escapeForTerminal() keeps text and escapes all other bytes", () => {
  const data = Buffer.concat([
    Buffer.from("grün\n\t\u001b[2J\u009b"),
    Buffer.from([0xff, 0xc3, 0x41]),
  ]);
  expect(escapeForTerminal(data)).toBe(String.raw`grün${"\n\t"}\x1b[2J\xc2\x9b\xff\xc3A`);
});

test("characters that are invisible or change the direction are marked", () => {
  const text = "a\u202eb\u200b\u2066\u3164\ufe0f\u{e0041}\u2028 \u2764\ufe0f";
  const marked = String.raw`a\u{202e}b\u{200b}\u{2066}\u{3164}\u{fe0f}\u{e0041}\u{2028}`;
  expect(escapeForTerminal(Buffer.from(text))).toBe(`${marked} \u2764\ufe0f`);
  expect(escapeLine(text)).toBe(`${marked} \u2764\ufe0f`);
  expect(formatJsonLine(text)).toMatch(/^[ -~]+\u2764\ufe0f"$/u);
  expect(JSON.parse(formatJsonLine(text))).toBe(text);
});

test.each([
  [true, String.raw`/a\u{202e}b`],
  [false, "/a\u202eb"],
])("results and remarks of any command are marked on a terminal: %s", (isTTY, shown) => {
  const screen = Object.assign(new PassThrough(), { isTTY });
  const output = new Output({}, commandDeps({ stdout: screen, stderr: screen }));
  output.result({}, () => ["/a\u202eb"]);
  output.remark("/a\u202eb");
  expect(String(screen.read(screen.readableLength))).toBe(`${shown}\n${shown}\n`);
});

test("formatHexDump() prints sixteen bytes per line", () => {
  expect(formatHexDump(Buffer.alloc(0))).toBe("");
  const lines = formatHexDump(Buffer.from("0123456789abcdef\n")).split("\n");
  expect(lines.slice(3, -1)).toEqual([
    "|00000000| 30 31 32 33 34 35 36 37 38 39 61 62 63 64 65 66 |0123456789abcdef|",
    "|00000010| 0a                                              |.               |",
  ]);
});

test("translateOptions() translates zkCli's options, but only before the command", () => {
  const words = ["-server", "zk1", "-waitforconnection", "-r", "-timeout", "5", "ls", "-server"];
  const timeouts = ["--timeout", "5", "--session-timeout", "5"];
  expect(translateOptions(words)).toEqual([
    ...["--zkcli", "--server", "zk1", "-r"],
    ...timeouts,
    "ls",
    "-server",
  ]);
  expect(translateOptions(["-s", "-server", "ls"])).toEqual(["-s", "-server", "ls"]);
  expect(translateOptions(["-client-configuration", "x"])).toEqual(["--client-configuration", "x"]);
});
