/**
 * Tests of the shell's commands on a real server, for Ensemble and for ZooKeeper. Each test works
 * below a chroot of its own.
 */
import { randomUUID } from "node:crypto";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../../../src/client/index.ts";
import { temporaryFolder } from "../../../support/temporary-folder.ts";
import { ShellRun, type ShellOptions } from "./run-shell.ts";

/** Returns the address of a running server. */
type Server = () => Promise<string> | string;

/** Creates a chroot with the nodes `/a` ("1"), `/a/b` ("22"), `/a/b/c` and `/a/d`. */
async function place(server: Server) {
  const root = `/${randomUUID()}`;
  const address = (await server()) + root;
  const client = await connect(address);
  onTestFinished(() => client.close());
  const nodes = { "/": null, "/a": "1", "/a/b": "22", "/a/b/c": null, "/a/d": null };
  for (const [path, data] of Object.entries(nodes)) await client.create(path, data);
  const start = (line: string, options: ShellOptions = {}): ShellRun => {
    const [command = "", ...words] = line.split(" ");
    return new ShellRun([command, "-s", address, "-t", "40000", ...words], options);
  };
  const shell = (line: string, options?: ShellOptions) =>
    start(`shell ${line}`.trim(), options).done;
  const text = async (path: string) => String((await client.getData(path)).data);
  return { root, address, client, start, shell, text };
}

export function testShellOn(server: Server): void {
  test("each command prints one line of JSON, and each failure has its exit code", async () => {
    const { shell, address } = await place(server);
    const lines = ["get /a", "ls /a", "set /a 2", "getAcl /a", "delete /a/d", "sync /", "get /x/y"];
    const script = await shell("--json", { input: [...lines, "whoami"].join("\n") });
    const message = "Cannot get data of '/x/y': '/x' does not exist";
    expect(script.json).toMatchObject([
      { path: "/a", data: { text: "1" }, stat: { czxid: expect.stringMatching(/^0x/u) } },
      { children: ["b", "d"] },
      { stat: { version: 1 } },
      { acl: [{ scheme: "world", id: "anyone", perms: "cdrwa" }] },
      { path: "/a/d", count: 1, dryRun: false },
      { path: "/" },
      { error: { code: "noNode", message, path: "/x/y", exitCode: 3 } },
      { identities: [{ scheme: "ip" }] },
    ]);
    expect(script.exitCode).toBe(3);
    await shell("create /closed x world:anyone:c");
    const failures = ["set -v 9 /a x", "create /a", "get /closed", `-server ${address} get /x`];
    const runs = await Promise.all(failures.map((line) => shell(line)));
    expect(runs.map(({ exitCode }) => exitCode)).toEqual([5, 5, 6, 1]);
  });

  test("data goes in and out byte for byte, and create -p leaves no parents if it fails", async () => {
    const { shell, client, text } = await place(server);
    const bytes = Buffer.from([0, 0xff, 0xfe, 0x0d, 0x0a]);
    expect((await shell("create /x/y/z")).told).toContain(
      "'/x' does not exist; -p creates parents",
    );
    await shell("create -p /x/y/z --file - world:anyone:r", { input: bytes });
    expect((await shell("get /x/y/z --file -")).bytes).toEqual(bytes);
    const file = join(temporaryFolder(), "data");
    await shell("", { input: `get /x/y/z --file ${file}\nset /a --file ${file}\nset /a/b -` });
    expect([(await client.getData("/a")).data, await text("/a/b")]).toEqual([bytes, "-"]);
    expect((await shell("create -p /u/v x nothing:known:r")).exitCode).toBe(1);
    expect(await client.exists("/u")).toBeNull();
  });

  test("create -p protects new parents like the znode, if it can create below them", async () => {
    const { shell, client } = await place(server);
    const permsOf = async (path: string) => (await client.getAcl(path)).acl.map((one) => one.perms);
    expect((await shell("create -p /kept/in/secret x world:anyone:cr")).told).toBe("");
    expect([await permsOf("/kept"), await permsOf("/kept/in")]).toEqual([[5], [5]]);
    expect((await shell("delete /kept/in/secret")).exitCode).toBe(6);
    const { told, exitCode } = await shell("create -p /open/fixed x world:anyone:r");
    expect([told, exitCode]).toEqual([expect.stringMatching(/open ACL.* \/open\b/u), 0]);
    for (const line of ["/open/next x world:anyone:r", "/plain/node x"])
      expect((await shell(`create -p ${line}`)).told).toBe("");
    expect([await permsOf("/open"), await permsOf("/open/fixed")]).toEqual([[31], [1]]);
    expect((await shell("create -p /open/fixed/a/b x world:anyone:cr")).exitCode).toBe(6);
  });

  test("a script has relative paths only after cd", async () => {
    const { shell } = await place(server);
    const input = ["get a", "cd a/b", "pwd", "ls", "get ..", "create -s ./", 'deleteall ""', "ls"];
    const { lines, told } = await shell("", { input: input.join("\n") });
    expect(lines).toEqual(["/a/b", "[c]", "1", "Created /a/b/0000000001", "[0000000001, c]"]);
    expect(told).toContain("2 of 8 commands failed");
  });

  test("tree, find and ls show a subtree, and name what they may not read", async () => {
    const { shell, client } = await place(server);
    await client.create("/a/d/e", "333", { mode: "ephemeral" });
    expect((await shell("tree /a")).lines).toEqual([
      "/a  (1 B)",
      "├── b  (2 B)",
      "│   └── c",
      "└── d",
      "    └── e  (3 B, ephemeral)",
      "5 nodes",
    ]);
    expect((await shell("tree -L 1")).lines).toEqual(["/", "└── a  (1 B, 2 children)", "2 nodes"]);
    expect((await shell("find --bytes >1 --sort bytes")).lines).toEqual(["/a/d/e", "/a/b"]);
    expect((await shell("find /a --children 0 --ephemeral --age <1d")).lines).toEqual(["/a/d/e"]);
    await shell("setAcl /a/b world:anyone:c");
    const partial = await shell("find /a --name ? --json");
    expect(partial.json).toMatchObject([{ nodes: { length: 3 }, denied: ["/a/b"] }]);
    expect(partial.exitCode).toBe(6);
    await Promise.all(Array.from({ length: 20 }, (_, at) => client.create(`/node-${at + 10}`)));
    expect((await shell("ls /")).lines).toHaveLength(1);
    const { lines } = await shell("ls /", { isTerminal: true });
    expect([lines.length, lines[0]]).toEqual([6, "a        node-15  node-21  node-27"]);
  });

  test("deleteall asks only in the interactive shell, and not after --yes", async () => {
    const { shell, client, root, address } = await place(server);
    const dry = await shell("deleteall --dry-run /a/b");
    expect(dry.lines).toEqual(["/a/b/c", "/a/b", "Would delete 2 nodes"]);
    expect((await shell("delete --dry-run /a/d")).lines).toEqual(["Would delete /a/d"]);
    expect((await shell("delete --dry-run /a")).exitCode).toBe(5);
    const answering = async (line: string, answer: string) => {
      const input = new PassThrough();
      const run = new ShellRun(["shell", "-s", address], { isTerminal: true, input });
      input.write(`${line}\r`);
      await expect.poll(() => run.bytes.toString()).toContain("[y/N]");
      input.end(`${answer}\r`);
      return (await run.done).bytes.toString();
    };
    expect(await answering("deleteall /a", "")).toContain(`Delete 4 nodes of ${root}/a? [y/N]`);
    expect(await client.countDescendants("/a")).toBe(3);
    await answering("deleteall /a/b/c", "y");
    const input = "deleteall --yes /a/d\r";
    await new ShellRun(["shell", "-s", address], { isTerminal: true, input }).done;
    expect(await client.countDescendants("/a")).toBe(1);
    expect(await shell("deleteall /a", { isTerminal: true })).toMatchObject({ told: "" });
    expect(await client.exists("/a")).toBeNull();
  });

  test("cp keeps data, ACLs and counters, and diff finds what has changed since", async () => {
    const [{ shell, client }, other] = [await place(server), await place(server)];
    await shell("setAcl /a/d world:anyone:ra");
    await client.create("/a/b/e", "", { mode: "ephemeral" });
    const copy = await shell(`cp -r /a /z --to ${other.address}`);
    expect(copy.lines).toEqual(["Copied 4 nodes from /a to /z"]);
    await client.delete("/a/b/e");
    const same = await shell(`diff /a /z --to ${other.address}`);
    expect([same.lines, same.exitCode]).toEqual([[], 0]);
    const mode = "persistentSequential";
    expect(await other.client.create("/z/b/", "", { mode })).toBe("/z/b/0000000002");
    await other.client.delete("/z/b/c");
    await other.client.setData("/z", "1\n2");
    await other.shell("setAcl /z/d world:anyone:r");
    const { lines, exitCode } = await shell(`diff /a /z --to ${other.address}`);
    expect([exitCode, ...lines]).toEqual([
      ...[1, "~ /a", "    > 2", "+ /z/b/0000000002", "- /a/b/c"],
      ...["~ /a/d", "    < (ACL world:anyone:ra)", "    > (ACL world:anyone:r)"],
    ]);
    expect((await shell("cp /a /a/b")).exitCode).toBe(5);
    expect((await shell("cp /a /x/y")).told).toContain("'/x' does not exist");
    await shell("cp /a /one");
    expect((await client.getData("/one")).stat).toMatchObject({ dataLength: 1, numChildren: 0 });
  });

  test("mv moves everything or nothing", async () => {
    const { shell, client } = await place(server);
    await shell("cp -r /a /before");
    expect((await shell("mv --dry-run /a /z")).lines).toEqual(["Would move 4 nodes from /a to /z"]);
    expect((await shell("mv /a /a/b/z")).told).toContain("the target '/a/b/z' is in it");
    await shell("create /closed x world:anyone:r");
    expect((await shell("mv /a /closed/z")).exitCode).toBe(6);
    expect((await shell("mv /a /z")).lines).toEqual(["Moved 4 nodes from /a to /z"]);
    expect([await client.exists("/a"), (await shell("diff /before /z")).exitCode]).toEqual([
      null,
      0,
    ]);
    for (const path of ["/z/b", "/z/d"]) await client.setData(path, Buffer.alloc(600_000));
    expect((await shell("mv /z /a")).told).toContain("too large for one transaction");
    await client.create("/z/e", "", { mode: "ephemeral" });
    expect((await shell("mv /z /a")).told).toContain("'/z/e' is an ephemeral znode");
  });

  test("watch prints each event and runs a command, until its count or a signal", async () => {
    const { start, client } = await place(server);
    const folder = temporaryFolder();
    const script = join(folder, "script");
    writeFileSync(script, `echo $ENSEMBLE_WATCH_EVENT $ENSEMBLE_WATCH_PATH >>${folder}/runs`);
    const all = start(`watch -R --json --count 3 /a -- sh -e ${script}`);
    const one = start("shell watch /a/b");
    await expect.poll(() => all.told + one.told).toMatch(/Watching[^]*Watching/u);
    await client.setData("/a/b", "x");
    await client.delete("/a/b/c");
    await client.create("/a/e");
    expect((await all.done).json).toMatchObject([
      { event: "nodeDataChanged", path: "/a/b" },
      { event: "nodeDeleted", path: "/a/b/c" },
      { event: "nodeCreated", path: "/a/e" },
    ]);
    const runs = readFileSync(join(folder, "runs"), "utf8");
    expect(runs).toBe("changed /a/b\ndeleted /a/b/c\ncreated /a/e\n");
    const events = () => one.lines.map((line) => line.replace(/^\S+Z +/u, ""));
    await expect.poll(events).toEqual(["changed   /a/b", "children  /a/b"]);
    one.stop();
    expect((await one.done).exitCode).toBe(0);
  });

  test("on a terminal, Ctrl-C ends a watch and keeps the session", async () => {
    const { start, text } = await place(server);
    const input = new PassThrough();
    const run = start("shell", { isTerminal: true, input });
    input.write('create -e a/e {"a": 1}\rwatch a\r');
    await expect.poll(() => run.told).toContain("Watching /a;");
    input.write("\u0003");
    input.write("getEphemerals\r");
    await expect.poll(() => String(run.bytes)).toContain("[/a/e]");
    expect(await text("/a/e")).toBe('{"a": 1}');
    input.write("quit\r");
    expect((await run.done).exitCode).toBe(0);
  });

  test("edit saves the text, and keeps it if somebody else was faster", async () => {
    const { start, shell, client, text } = await place(server);
    const [TMPDIR, marks] = [temporaryFolder(), temporaryFolder()];
    const edit = (EDITOR: string) => shell("edit /a", { env: { EDITOR, TMPDIR } });
    expect((await edit("true")).lines).toEqual(["/a is unchanged"]);
    expect((await edit("false")).told).toContain("the editor 'false' failed with exit code 1");
    expect((await edit("echo mine >")).lines).toEqual(["Saved /a as version 1"]);
    expect([await text("/a"), readdirSync(TMPDIR)]).toEqual(["mine", []]);
    const wait = `for i in $(seq 3000); do [ -e ${marks}/go ] && break; sleep 0.02; done`;
    const VISUAL = `touch ${marks}/open; ${wait}; echo late >`;
    const late = start("shell edit /a/d", { env: { VISUAL, TMPDIR } });
    await expect.poll(() => readdirSync(marks)).toEqual(["open"]);
    await client.delete("/a/d");
    await client.create("/a/d", "theirs");
    writeFileSync(join(marks, "go"), "");
    const { told, exitCode } = await late.done;
    const kept = readFileSync(/--file (\S+)/u.exec(told)?.[1] ?? "", "utf8");
    expect([exitCode, kept, await text("/a/d")]).toEqual([5, "late\n", "theirs"]);
  });
}
