/** Runs the command cases, and observes their exit codes and standard output. */
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findFreePorts } from "../../support/processes/ports.ts";
import { parseLines, typesOf, valuesOf, type Facts } from "../support/facts.ts";
import { start, startServer } from "../support/running.ts";
import { scratchFolder } from "../support/scratch-folder.ts";
import { loadLibrary, openClient, outputOf, runProcess } from "../support/version.ts";
import { COMMAND_CASES, FILES, type CommandCase } from "./command-cases.ts";
import type { Site } from "./site.ts";

export async function observeCommandLines(site: Site): Promise<Facts> {
  const { version, server, folder } = site;
  const [freePort] = await findFreePorts(1);
  const places = Object.entries({
    $APACHE: join(folder, "apache"),
    $DIR: folder,
    $SERVER: server.address,
    $NOBODY: "127.0.0.1:$NOBODY_PORT",
  });
  const fill = (text: string): string =>
    text
      .replaceAll(/\$[A-Z]+\b/gu, (word) => places.find(([name]) => name === word)?.[1] ?? word)
      .replaceAll("$NOBODY_PORT", String(freePort));
  const unfill = (text: string): string =>
    places.reduce((rest, [name, value]) => rest.replaceAll(value, name), text);

  const apache = join(import.meta.dirname, "../../fixtures/storage/apache-3.9.5");
  cpSync(apache, fill("$APACHE"), { recursive: true });
  mkdirSync(join(folder, "member"));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), fill(text));

  const facts: Facts = {};
  const observe = async (one: CommandCase): Promise<void> => {
    const args = one.line.split(" ").map(fill);
    const env = Object.entries(one.env ?? {}).map(([name, value]) => [name, fill(value)] as const);
    const options = { input: one.input, env: Object.fromEntries(env) };
    const { exitCode, stdout } = await (one.isProcess === true
      ? runProcess(version.entry, args, options)
      : version.run(args, options));
    let name = `'${one.line}'${one.input === undefined ? "" : ` with ${JSON.stringify(one.input)}`}`;
    while (`${name}: exit code` in facts) name += " again";
    facts[`${name}: exit code`] = exitCode;
    describeOutput(one, `${name}: output`, unfill(stdout), facts);
  };
  await using holder = await openClient(version, server.address);
  await holder.create("/held", "", { mode: "ephemeral" });
  places.push(["$SESSION", `0x${holder.sessionId.toString(16)}`]);
  for (const one of COMMAND_CASES) await observe(one);
  // The admin commands are observed on the same server, as they answer on an open tree.
  for (const path of ["/secret", "/bare"]) await holder.delete(path);
  return {
    ...facts,
    ...(await observeChanges(site)),
    ...(await observeProtectedAcls(site)),
    ...(await observeUnits(site)),
  };
}

/** `backup prune` reports its `--grace` in milliseconds, which shows what each unit means. */
async function observeUnits({ version, folder }: Site): Promise<Facts> {
  const args = ["backup", "prune", join(folder, "archive"), "--keep", "7d", "--json"];
  const facts: Facts = {};
  for (const duration of ["1500ms", "1m30s", "2min", "1h", "1d", "1w"]) {
    const output = await outputOf(version, ...args, "--grace", duration);
    facts[`the duration ${duration}`] = (JSON.parse(output) as Facts)["graceMs"];
  }
  return facts;
}

/** `import` and `mirror` open a znode under `ensemble.acl.inherit` only with `--allow-open`. */
async function observeProtectedAcls({ version }: Site): Promise<Facts> {
  using folder = scratchFolder();
  const lines = ["ensemble.acl.inherit=/team"];
  await using server = await startServer(version, folder.path, { lines });
  const { address } = server;
  await using client = await openClient(version, address);
  const { Perms } = await loadLibrary(version);
  const acl = [{ perms: Perms.all, id: { scheme: "ip", id: "127.0.0.1" } }];
  await client.create("/open", "data");
  await client.create("/team", "", { acl });
  const file = join(folder.path, "open.jsonl");
  await outputOf(version, "export", "/open", "-s", address, "-o", file);
  const commands = {
    import: (to: string) => [file, "-s", address, "--to", to],
    mirror: (to: string) => ["start", `${address}/open`, address + to, "--once"],
  };
  const facts: Facts = {};
  for (const [command, argsOf] of Object.entries(commands)) {
    for (const flags of [["--json"], ["--json", "--allow-open"]]) {
      const target = `/team/${command}-${flags.length}`;
      const name = `'${command} ${flags.join(" ")}' into a protected subtree`;
      const output = await outputOf(version, command, ...argsOf(target), ...flags);
      typesOf(`${name}: output`, parseLines(output), facts);
      valuesOf(`${name}: ACL`, (await client.getAcl(target)).acl, facts);
    }
  }
  return facts;
}

/** `ensemble changes` runs until it is stopped. */
async function observeChanges({ version, server, folder }: Site): Promise<Facts> {
  await using client = await openClient(version, server.address);
  await client.create("/changing", "text");
  const args = ["changes", "/changing", "-s", server.address, "-t", "60000", "--json"];
  await using reader = await start(version, folder, args);
  const lineAt = (at: number) => reader.until(() => reader.output().match(/^\{.*\n/gmu)?.[at]);
  const snapshot = await lineAt(0);
  await client.setData("/changing", Uint8Array.of(255));
  return typesOf("'changes --json': output", parseLines(snapshot + (await lineAt(1))));
}

function describeOutput({ output, line }: CommandCase, name: string, text: string, facts: Facts) {
  if (output === "values") valuesOf(name, parseLines(text), facts);
  if (output === "types") typesOf(name, parseLines(text), facts);
  // The files of ZooKeeper are the same in each run.
  if (output === "text") facts[name] = line.includes("$APACHE") ? text : maskVarying(text);
}

/** Replaces what differs between runs by its form. */
function maskVarying(text: string): string {
  return text
    .replaceAll(/^([cm]time = )(.*)$/gmu, (_, start: string, time: string) => {
      const form = time.replace(/ \S+(?= \d{4}$)/u, " ZONE").replaceAll(/\d/gu, "9");
      return start + form.replaceAll(/\b[A-Z][a-z]{2}\b/gu, "Xxx");
    })
    .replaceAll(/\b0x[\da-f]{2,}\b/gu, "0x…")
    .replaceAll(/(?<=127\.0\.0\.1:)\d+:\d+/gu, "PORT:PORT")
    .replaceAll(/^\d+\.\d+\.\d+$/gmu, "VERSION");
}
