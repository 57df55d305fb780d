/** What a server finds at its start and at a reload, when `zkServer.sh` has started it. */
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { launchedLoader } from "../../src/cli/server/load-launched.ts";
import { runLauncherScripts } from "../../src/cli/server/run-launcher-scripts.ts";
import { ConfigError, readLaunch } from "../../src/config/index.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { RECORDER, recordLaunch, writeFiles } from "../support/zk-server-script.ts";

type Texts = Readonly<Record<string, string>>;

const user = (name: string): string => `-Dzookeeper.superUser=${name}`;

async function launch(files: Texts, variables: Texts = {}) {
  const home = temporaryFolder();
  writeFiles(home, {
    "bin/zkServer.sh": readFileSync("bin/zkServer.sh", "utf8"),
    "bin/ensemble": RECORDER,
    "etc/zoo.cfg": "dataDir=@HOME/data\nclientPort=2181",
    "conf/java.env": "",
    ...files,
  });
  const file = join(home, "etc/zoo.cfg");
  const { env } = await recordLaunch(home, ["restart", file], { env: variables });
  const loader = await launchedLoader(file, { env });
  const reload = () => loader.prepareReload().then(loader.readConfig);
  const superUser = async () => (await reload()).settings.get("superUser");
  return { home, env, loader, reload, superUser };
}

test.each([
  `SERVER_JVMFLAGS=${user("$(cat @HOME/name)")}`,
  `export NAME=\${NAME:-$(cat @HOME/name)}; export JVMFLAGS="$JVMFLAGS ${user("$NAME")}"`,
  `[ -z "$DONE" ] || return; export DONE=1; JVMFLAGS=${user("$(cat name)")}; cd /`,
  `[ "$1" != start ] || declare JVMFLAGS=${user('$(cat "$(dirname "$0")/../name")')}`,
  `set -aeu; IFS=,; echo noise; JVMFLAGS=${user("$(cat $GIVEN)")}; unset GIVEN`,
])("a reload finds what a restart would: %s", async (script) => {
  const variables = { GIVEN: "name", "not.a.name": "'\n" };
  const { home, superUser } = await launch({ "conf/java.env": script, name: "old" }, variables);
  expect([await superUser(), await superUser()]).toEqual(["old", "old"]);
  writeFiles(home, { name: "new" });
  expect(await superUser()).toBe("new");
});

test("a flag that a script exported ends with its line, and the caller's returns", async () => {
  const files = { "conf/java.env": `export JVMFLAGS=${user("script")}` };
  const { home, superUser } = await launch(files, { JVMFLAGS: user("caller") });
  expect(await superUser()).toBe("script");
  writeFiles(home, { "conf/java.env": "" });
  expect(await superUser()).toBe("caller");
});

test("~/.bashrc cannot replace the flags of a caller that came through ssh", async () => {
  const HOME = temporaryFolder();
  writeFiles(HOME, { ".bashrc": "export JVMFLAGS=-Xmx1g" });
  const { env, home } = await launch({}, { JVMFLAGS: user("caller") });
  const throughSsh = { ...env, HOME, SSH_CLIENT: "127.0.0.1 50000 22", SHLVL: "0" };
  const { readConfig } = await launchedLoader(join(home, "etc/zoo.cfg"), { env: throughSsh });
  expect(readConfig().settings.get("superUser")).toBe("caller");
});

test("a caller's setting that a script drops is named", async () => {
  const { reload } = await launch({ "conf/java.env": "JVMFLAGS=-Xmx1g" }, { JVMFLAGS: user("me") });
  const told = (await reload()).warnings.map(({ message }) => message);
  expect(told.join()).toMatch(/superUser: has no effect: \S+java\.env replaces that variable/u);
});

test.each(["", "export "])("/etc/default/ensemble wins over '%sJVMFLAGS='", async (start) => {
  const { env } = await launch({ "conf/java.env": `${start}JVMFLAGS=${user("script")}` });
  const readFile = (path: string): string | null =>
    path === "/etc/default/ensemble" ? `SERVER_JVMFLAGS=${user("unit")}` : null;
  const launcher = await runLauncherScripts(env, 60_000);
  const { properties } = readLaunch("/etc/zookeeper/zoo.cfg", env, [], { readFile, launcher });
  expect(properties).toMatchObject([{ key: "zookeeper.superUser", value: "unit" }]);
});

test("a service that runs zkServer.sh needs to read /etc/default/ensemble", async () => {
  const { env } = await launch({}, { INVOCATION_ID: "1" });
  const readFile = (file: string): null => {
    if (file === "/etc/default/ensemble") throw new ConfigError({ file, expected: "access" });
    return null;
  };
  const options = { readFile, isServer: true, launcher: await runLauncherScripts(env, 60_000) };
  expect(() => readLaunch("/etc/zookeeper/zoo.cfg", env, [], options)).toThrow("expected access");
});

test("a script beside the file still applies, below the launcher's", async () => {
  const { reload } = await launch({
    "etc/java.env": `JVMFLAGS="${user("me")} -Dzookeeper.snapCount=5"`,
    "conf/java.env": "JVMFLAGS=-Dzookeeper.snapCount=7",
  });
  expect([(await reload()).settings.get("superUser"), (await reload()).snapCount]).toEqual([
    "me",
    7,
  ]);
});

test("a security flag in zkEnv.sh, which only ZooKeeper runs, stops the server", async () => {
  const { home, reload } = await launch({ "bin/zkEnv.sh": `# ${user("me")}\nA=-Dlog.dir=/a` });
  expect((await reload()).settings.has("superUser")).toBe(false);
  writeFiles(home, { "bin/zkEnv.sh": `export SERVER_JVMFLAGS="${user("me")}"` });
  await expect(reload).rejects.toThrow(
    /zkEnv\.sh: .*superUser: expected .*runs java\.env, but not this/u,
  );
});

test("a reload fails if a script exits, hangs or cannot be read", async () => {
  const { home, reload } = await launch({});
  const script = join(home, "conf/java.env");
  expect((await reload()).clientPort).toBe(2181);
  writeFileSync(script, "exit 0");
  await expect(reload).rejects.toThrow("one of them exits");
  writeFileSync(script, "while :; do sleep 0.1; done");
  await expect(reload).rejects.toThrow("to finish within 4000 ms");
  rmSync(script);
  mkdirSync(script);
  await expect(reload).rejects.toThrow(`${script}: expected a file that can be read`);
});

const LOGIN = "-Dzookeeper.sessionRequireClientSASLAuth=true";
const SECRET = "-Dzookeeper.ssl.keyStore.password=sesame";
const LOOP = 'while read -r line; do SERVER_JVMFLAGS+=" $line"; done';

/** Loads as `ensemble server` and its `--check` do, which only parse the scripts. */
async function parseScripts(home: string) {
  const env = { ZOOCFGDIR: join(home, "conf") };
  return (await launchedLoader(join(home, "etc/zoo.cfg"), { env })).readConfig();
}

test.each([
  ["java.env", `SERVER_JVMFLAGS="${SECRET} ${LOGIN}`],
  ["java.env", `SERVER_JVMFLAGS = "${SECRET} ${LOGIN}"`],
  ["java.env", `SERVER_JVMFLAGS= "${SECRET} ${LOGIN}"`],
  ["java.env", `SERVER_JVMFLAGS=-Da=b ${SECRET} ${LOGIN}`],
  ["java.env", `EXTRA_ARGS=-name zookeeper ${SECRET}`],
  ["java.env", `export SERVER_JVMFLAGS=-Da=b ${SECRET}`],
  ["java.env", ". /missing/sesame\nA=1"],
  ["zookeeper-env.sh", "A='sesame"],
])("a shell error in %s stops a start, a reload and a check: %j", async (name, text) => {
  const { home, env, loader, reload } = await launch({ [`conf/${name}`]: `A=1\n${text}` });
  const error = new RegExp(`^\\S+/conf/${name}:2: expected (?!.*sesame)`, "u");
  expect(loader.readConfig).toThrow(error);
  await expect(reload).rejects.toThrow(error);
  await expect(parseScripts(home)).rejects.toThrow(error);
  // 'status' and 'stop' still find the server.
  const query = await launchedLoader(join(home, "etc/zoo.cfg"), { env, isServer: false });
  expect(query.readConfig().warnings.map(({ message }) => message)).toContainEqual(
    expect.stringMatching(error),
  );
});

test.each([
  [`JVMFLAGS=${LOGIN}\r`, "java.env:1: expected LF line ends, not CRLF"],
  [`\uFEFFJVMFLAGS=${LOGIN}`, "java.env:1: expected a script without a byte order mark"],
  ["\uFEFF#!/bin/bash", "java.env:1: expected a script without a byte order mark"],
  [". @HOME/crlf.sh", "java.env: JVMFLAGS: expected flags without a carriage return"],
  ["[ -d / ] && . @HOME/wrong.sh", "wrong.sh:1: expected a command or file"],
  ["f() { JVMFLAGS=$(no-such-command); }; f; A=1", "java.env:1: expected a command or file"],
  ["export JVMFLAGS=$(</missing)", "java.env:1: expected a command or file"],
  [`A=1\n${LOOP} </missing`, "java.env:2: expected a command or file"],
  [`set -x\n${LOOP.replaceAll("; ", "\n")} </missing\nA=1`, "java.env:4: expected a command or"],
  [`f() { :; }; f\n${LOOP} </missing\nA=1`, "java.env:2: expected a command or file"],
  [`. /dev/null\n${LOOP} </missing\nA=1`, "java.env:2: expected a command or file"],
  [`A=$(echo)\nif [ -d / ]; then\n${LOOP} </missing\nfi`, "expected a command or file"],
  ["\n{ read -r JVMFLAGS; } </missing\nA=1", "java.env:2: expected a command or file"],
  [`SERVER_JVMFLAGS=(-Xmx1g ${LOGIN})`, "java.env: SERVER_JVMFLAGS: expected one string of flags"],
  ["JVMFLAGS=-Xmx1g; JVMFLAGS+=(@/flags)", "java.env: JVMFLAGS: expected one string of flags"],
  ["JVMFLAGS=${a b}", "java.env:1: expected valid shell syntax"],
  ["set -u; JVMFLAGS=$NOT_SET", "java.env:1: expected a variable that is set"],
])("a reload names the cause in %j", async (script, error) => {
  const { home, reload } = await launch({ "crlf.sh": `JVMFLAGS=${LOGIN}\r`, "wrong.sh": "A = b" });
  writeFiles(home, { "conf/java.env": script });
  await expect(reload).rejects.toThrow(error);
});

test("the action 'check' runs the scripts as 'start' does", async () => {
  const { home } = await launch({ "conf/java.env": 'A=1\n[ "$1" != start ] || no-such-command' });
  const file = join(home, "etc/zoo.cfg");
  const { args, env } = await recordLaunch(home, ["check", file]);
  expect(args).toEqual(["server", "--check", "--", file]);
  const { readConfig } = await launchedLoader(file, { env, isCheck: true });
  expect(readConfig).toThrow("java.env:2: expected a command or file");
});

test("the action 'check' does not call ZOO_LOG_DIR ineffective", async () => {
  const { home } = await launch({ "conf/java.env": `JVMFLAGS=${user("$ZOO_LOG_DIR")}` });
  const file = join(home, "etc/zoo.cfg");
  const { env } = await recordLaunch(home, ["check", file], { env: { ZOO_LOG_DIR: "logs" } });
  const { warnings, settings } = (await launchedLoader(file, { env, isCheck: true })).readConfig();
  expect(warnings.map(({ message }) => message).join()).not.toContain("ZOO_LOG_DIR");
  expect(settings.get("superUser")).toBe("logs");
});

test.each([
  ["exit 0", 0],
  ["[ -f /missing ] || exit 3", 3],
  ["set -e; false", 1],
])("the launcher says that %j has ended it, and fails", async (script, status) => {
  const { home } = await launch({ "conf/zookeeper-env.sh": "(exit 1); return" });
  writeFiles(home, { "conf/java.env": script });
  symlinkSync("zkServer.sh", join(home, "bin/zkCli.sh"));
  for (const line of ["zkServer.sh check", "zkServer.sh start", "zkServer.sh stop", "zkCli.sh"]) {
    const [name = "", ...args] = line.split(" ");
    const result = await runCommand(join(home, "bin", name), args, { allowFailure: true });
    expect(result.exitCode).toBe(1);
    expect(result.stderr).toContain(`java.env exits with status ${status}, so ${name} has done`);
  }
});

test("zkCli.sh passes on the first element of an array", async () => {
  const { home } = await launch({ "conf/java.env": "CLIENT_JVMFLAGS=(-Da=b -Xmx1g)" });
  symlinkSync("zkServer.sh", join(home, "bin/zkCli.sh"));
  await runCommand(join(home, "bin/zkCli.sh"), []);
  const variables = readFileSync(join(home, "variables"), "utf8").split("\0");
  expect(variables).toContain("CLIENT_JVMFLAGS=-Da=b");
});

test("a descriptor that a script has included is not opened in the server", async () => {
  const { env } = await launch({ "conf/java.env": ". <(echo 'A=$(cat /missing)')" });
  const readFile = vi.fn((_file: string) => null);
  readLaunch("/zoo.cfg", env, [], { readFile, launcher: await runLauncherScripts(env, 60_000) });
  expect(readFile).not.toHaveBeenCalledWith(expect.stringMatching(/^\/dev\//u));
});

const HELPERS = {
  flags: `# a comment\n${user("me")}`,
  "fails.sh": "#!/bin/sh\nexit 1",
  "more.sh": "\nMORE=$(cat /missing)",
};

test.each([
  "SERVER_JVMFLAGS=$(cat /missing)",
  'export JVMFLAGS="-Xmx1g $(cat "$ZOOCFGDIR/missing")"',
  "export JAVA_TOOL_OPTIONS=`./fails.sh`",
  "f() { cat /missing | xargs; }; JVMFLAGS=$(f)",
  "JVMFLAGS=$(cat /missing | xargs; echo -Xmx1g)",
  "JVMFLAGS=$(cat /missing | grep -v '^#' | tr '\\n' ' ')",
  "JVMFLAGS=$(grep -v '^#' /missing | xargs)",
  'JVMFLAGS=$(cat /missing | while read -r flag; do echo "$flag"; done)',
  "set -x; JVMFLAGS=$(cat /missing; echo -Xmx1g)",
  "JVMFLAGS=$(cat /missing || exit 1)",
  "JVMFLAGS=$(\n  cat \\\n    /missing |\n    xargs\n)",
  'JVMFLAGS="$(cat /missing)\n  -Xmx1g\n  -Da=$(echo b)"',
  'MORE=$(cat /missing)\n[ -d / ] && JVMFLAGS="$JVMFLAGS $MORE"',
  'for flag in $(cat /missing); do JVMFLAGS+=" $flag"; done',
  "f() { cat /missing; echo -Xmx1g; }; JVMFLAGS=$(f)",
  '. "$(dirname "$0")/../more.sh"; JVMFLAGS=$MORE',
  "set -u; IFS=; JVMFLAGS=-Djava.security.auth.login.config=$(cat /missing)",
  'eval "$(./fails.sh)"',
  "export $(cat /missing | xargs)",
  ". <(./fails.sh)",
])("a failed command that computes flags stops a start and a reload: %j", async (text) => {
  const { loader, reload } = await launch({ ...HELPERS, "conf/java.env": `A=1\n${text}` });
  const error = /^\S+(?:java\.env|more\.sh):2: expected the command .* correct it\. .*login/u;
  expect(loader.readConfig).toThrow(error);
  await expect(reload).rejects.toThrow(error);
});

test.each([
  "command -v no-such-command",
  "which no-such-command",
  "cat /missing",
  "(cat /missing)",
  'export JAVA_HOME=$(dirname "$(readlink -e /missing)"); JVMFLAGS+=" -Da=$JAVA_HOME/b"',
  'HEAP=$(cat /missing); JVMFLAGS+=" -Xmx${HEAP}m"',
  'JVMFLAGS="$(grep -v "^#" flags) -Dhost=$(./fails.sh)"',
  "F=flags; A=$(cat $F.a); JVMFLAGS=$(cat $F | tail -n 1); B=$(cat $F.b)",
  "CLIENT_JVMFLAGS=$(cat /missing)",
  "JVMFLAGS+=(-Xmx1g -Dzookeeper.snapCount=7)",
  `JVMFLAGS=(-Xmx1g ${user("me")}); JVMFLAGS="\${JVMFLAGS[*]}"`,
  `MORE=(-Xmx1g ${user("me")}); JVMFLAGS="\${MORE[@]}"`,
  `${LOOP} < <(tail -n 1 flags)`,
  `${LOOP} </missing || true\nfalse`,
  `${LOOP} 2>/dev/null </missing`,
  `[ -f /missing ] && ${LOOP} </missing`,
  "f() { false; :; }\nif no-such-command; then :; fi; A=1\nf",
  "A=$(cat /missing); [ -f @HOME/conf ] && . @HOME/conf",
  'MORE=$(cat /missing); MORE=-Xmx1g; JVMFLAGS+=" $MORE"',
  'JVMFLAGS+=" $(cat /missing || true)"',
  'JVMFLAGS+=" $(cat /missing 2>/dev/null | xargs)"',
  'JVMFLAGS+=" $([ -f /missing ] && cat /missing)"',
  'JVMFLAGS+=" $(./fails.sh && echo -Xmx1g)"',
  'JVMFLAGS+=" $(grep ^-X flags)"',
  'JVMFLAGS+=" $(cat flags | grep ^-X | xargs)"',
  'ulimit -n none; JVMFLAGS+=" $(grep ^-X flags | xargs)"',
  'JVMFLAGS+=" $(cat flags | while read -r flag; do [ -z "$flag" ] && echo; done)"',
  'JVMFLAGS+=" $(for f in /missing/*; do [ -f "$f" ] && cat "$f"; done | xargs)"',
  'JVMFLAGS+=" $(echo a warning >&2; echo -Xmx1g | cat)"',
  'JVMFLAGS+=" $(cat /missing 2>/dev/null)"',
  'export MORE=$(<flags); false | true; [ "${PIPESTATUS[0]}" = 1 ] || JVMFLAGS=',
  'set -x; JVMFLAGS+=" $(grep ^-X flags | xargs)"',
  'JVMFLAGS+=" $( ([ -f /missing ] && cat /missing); echo)"',
  'JVMFLAGS+=" $(yes -- -Xmx1g | head -n 1)"',
  'f() { [ -f /missing ] && cat /missing; }; JVMFLAGS+=" $(f)"',
  'MORE=$(cat /missing) || MORE=-Xmx1g; JVMFLAGS+=" $MORE"',
  'MORE=$(</missing) || MORE=-Xmx1g; JVMFLAGS+=" $MORE"',
  'if MORE=$(./fails.sh); then JVMFLAGS+=" $MORE"; fi',
  '# eval "$(./fails.sh)"\nA=$(./fails.sh)',
  `set -euo pipefail; JVMFLAGS=$(: me; echo ${user("$_")})`,
])("%j loses no security flag", async (line) => {
  const { loader } = await launch({
    ...HELPERS,
    "conf/java.env": `JVMFLAGS=${user("me")}\n${line}`,
  });
  expect(loader.readConfig().settings.get("superUser")).toBe("me");
});

test("a check warns that zkServer.sh refuses CRLF line ends", async () => {
  const { home } = await launch({ "conf/java.env": `JVMFLAGS=${user("me")}\r` });
  const { settings, warnings } = await parseScripts(home);
  expect(settings.get("superUser")).toBe("me");
  expect(warnings.map(({ message }) => message).join()).toContain("CRLF: zkServer.sh refuses");
});

test.each([
  "[ -f /missing ] && . /missing",
  "grep -q word /missing",
  "echo 'syntax error: No such file or directory' >&2",
  ". /missing || true\nfalse",
  ". /missing 2>/dev/null",
  "[ -f /missing ] || return 0\n. /missing",
  "if no-such-command; then A=1; fi",
  "ulimit -n none",
  'f() { false; :; }; [ -z "$(f 2>&1)" ] || no-such-command',
  "[ $NOT_SET = a ] && A=1",
  "cat <<END\nit's\nA = b\nEND",
  `A="$(echo "it's")" # it's\r`,
  "sleep 5 >/dev/null &",
])("%j is no shell error", async (line) => {
  const { home, superUser } = await launch({});
  writeFiles(home, { "conf/java.env": `JVMFLAGS=${user("me")}\n${line}` });
  expect(await superUser()).toBe("me");
  expect((await parseScripts(home)).settings.get("superUser")).toBe("me");
});

test("reloads do not block while a script runs, and share the next run", async () => {
  const { home, loader } = await launch({});
  // This script waits for a file that only this thread can write.
  const script = `echo >>runs; until [ -f go ]; do sleep 0.02; done; JVMFLAGS=${user("$(wc -l <runs)")}`;
  writeFiles(home, { "conf/java.env": script });
  const reloads = [loader.prepareReload()];
  await expect.poll(() => existsSync(join(home, "runs")), { timeout: 10_000 }).toBe(true);
  expect(loader.readConfig().settings.has("superUser")).toBe(false);
  reloads.push(...Array.from({ length: 5 }, loader.prepareReload));
  writeFiles(home, { go: "" });
  await Promise.all(reloads);
  expect(loader.readConfig().settings.get("superUser")).toBe("2");
});
