/** `migrate.sh` with wrong input and failing steps. test/compat has the migrations. */
import { writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { PageBlocks } from "../support/page-blocks.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const page = new PageBlocks("docs/operate/migration.md");
/** The page's site file, but its servers are down, and it only prints what it would run. */
const SITE = `${page.get("yours").commands}
client_of() { echo 127.0.0.1:0; }
on() { echo "ran $2"; }
`;

function migrate(site: string, words: string) {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, "site.sh"), site);
  const script = resolve("manifests/machines/migrate.sh");
  return runCommand(script, words.split(" "), { cwd, allowFailure: true });
}

test.each([
  ["site.sh", 2, "Expected a site file and a command"],
  ["other.sh check", 1, "Cannot read the site file 'other.sh'"],
  ["site.sh undo", 2, "Unknown command 'undo'"],
  ["site.sh replace", 2, "Expected the programs zookeeper and ensemble"],
  ["site.sh replace ensemble ensemble", 2, "but got 'ensemble' and 'ensemble'"],
  ["site.sh replace zookeeper ensemble 1 4", 2, "Server '4' is not among"],
  ["site.sh exchange zookeeper ensemble", 2, "Expected at least one pair"],
  ["site.sh exchange zookeeper ensemble 1:4 5:2", 2, "but got '5:2'"],
  ["site.sh exchange zookeeper ensemble 1:4 1:5", 2, "Expected each id only once"],
  ["site.sh exchange zookeeper ensemble 1:4", 1, "must define super, line_of and members_of"],
  ["site.sh check", 1, "trouble: server 1 does not serve"],
])("migrate.sh %s is refused", async (words, exitCode, message) => {
  expect(await migrate(SITE, words)).toEqual({
    exitCode,
    stdout: "",
    stderr: expect.stringContaining(message),
  });
});

test("migrate.sh refuses a site file that lacks a function", async () => {
  const { exitCode, stderr } = await migrate(`${SITE}unset -f stop\n`, "site.sh check");
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining("site.sh must define servers")]);
});

/** Three healthy servers, of which the first runs Ensemble. */
const HEALTHY = `${SITE}
ask() {
  case $1$2 in
    1srvr) echo Zookeeper version: 3.9.4-ensemble-x ;;
    ?srvr) echo "\${SRVR-Zookeeper version: 3.9.4}" ;;
    3mntr) printf 'zk_server_state leader\\nzk_synced_followers 2\\n' ;;
    ?mntr) echo zk_server_state follower ;;
    ?hash) echo "\${HASH:-0x1: 7}" ;;
  esac
}
start() { echo "started $1"; }
stop() { echo "stopped $1"; }
`;

test("a second run skips a replaced server, and a failed copy names the stopped one", async () => {
  const site = `${HEALTHY}on() { [[ $2 != cp* ]]; }\n`;
  expect(await migrate(site, "site.sh replace zookeeper ensemble")).toEqual({
    exitCode: 1,
    stdout: "Server 1 runs ensemble\nstopped 2\n",
    stderr: expect.stringContaining("Server 2 is stopped, and its files are unchanged"),
  });
});

test("an ensemble whose trees cannot be compared fails the check", async () => {
  const site = `${HEALTHY}HASH='hash is not executed because it is not in the whitelist.'\n`;
  const { exitCode, stderr } = await migrate(site, "site.sh check");
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining("does not allow 'hash'")]);
});

test.each(["replace ensemble zookeeper 2", "verify"])(
  "%s fails if a server does not name its program",
  async (words) => {
    const site = `${HEALTHY}SRVR=\nservers="2 1 3"\n`;
    const { exitCode, stderr } = await migrate(site, `site.sh ${words}`);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining("which program server 2")]);
  },
);

test("the wait for health ends by the clock, however long one look takes", async () => {
  const site = `${SITE}sleep() { echo slept; SECONDS=$((SECONDS + 200)); }\n`;
  expect(await migrate(site, "site.sh verify")).toMatchObject({ exitCode: 1, stdout: "slept\n" });
});

test("an answer counts although the server then resets the connection", async () => {
  const server = createServer((socket) => {
    socket.once("data", () => socket.write("one\ntwo\n", () => socket.resetAndDestroy()));
  });
  onTestFinished(() => void server.close());
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  const { port } = server.address() as AddressInfo;
  const site = `${SITE}client_of() { echo 127.0.0.1:${port}; }\nask 1 srvr\nexit\n`;
  expect((await migrate(site, "site.sh check")).stdout).toBe("one\ntwo\n");
});

test("the copy is made beside a directory whose name ends with a slash", async () => {
  const site = `${HEALTHY}data_of() { echo /data/; }\n`;
  const { stdout } = await migrate(site, "site.sh replace zookeeper ensemble 2");
  expect(stdout).toContain("ran cp -a /data/. /data.from-zookeeper/");
});
