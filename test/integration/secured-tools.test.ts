/** Follows all advice of the safety report, and then uses every command, with one certificate. */
import { readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import type { Command } from "commander";
import { expect, onTestFinished, test } from "vitest";
import { MUTATION_OPTIONS, RootLogin, askCommand } from "../../src/admin/index.ts";
import { createIdleProgram } from "../../src/cli/idle-program.ts";
import { SAFETY_CODES } from "../../src/server/safety/index.ts";
import { formatHex } from "../../src/wire/index.ts";
import { formatZooCfg } from "../support/ensemble/member-layout.ts";
import { saslSteps } from "../support/quorum-jaas.ts";
import { connect } from "../support/strict-client.ts";
import { ConsoleProcess } from "./console/support/console-process.ts";
import { CommandRun } from "./support/command-run.ts";
import { SecuredEnsemble } from "./support/secured-ensemble.ts";

const ABOUT_NODES = ["open_root", "world_writable_nodes", "world_readable_nodes"];
/** A new ensemble without tokens, in a private folder, never has these. */
const NOT_MET =
  /^token|_ends_soon$|inherit|^plain_old_files$|^key_beside_data$|^readable_files$|^open_sessions$/u;
/** These make ensembles of their own, belong to Kubernetes, signal a process, or print texts. */
const NO_TOOLS =
  /^(?:up|container|reload|adopt|kubectl|member|operator|backup (?:offer|summary)|mirror hand-over|runbook|docs|completion|__complete|version)\b/u;

const acl = [{ perms: 31, id: { scheme: "x509", id: "CN=admin" } }];
const PATIENT = "-t 60000 --session-timeout 60000";

function namesOf(command: Command, prefix = ""): string[] {
  return command.commands.flatMap((one) => {
    const name = prefix + one.name();
    return one.commands.length === 0 ? name : namesOf(one, `${name} `);
  });
}

class Tools {
  readonly lines: string[] = [];
  readonly site: SecuredEnsemble;
  /** The options of the administrator, without and with a server. */
  readonly tls: string;
  readonly access: string;

  constructor(site: SecuredEnsemble) {
    this.site = site;
    this.tls = `--tls-ca ${site.file("ca.pem")} --tls-cert ${site.file("admin.pem")}`;
    this.access = `-s ${site.address()} ${this.tls}`;
  }

  start(line: string): CommandRun {
    this.lines.push(line);
    return new CommandRun(this.site.folder, ...line.split(" "));
  }

  async run(line: string, output: string | RegExp = ""): Promise<string> {
    const run = this.start(line);
    expect(await run.exit, `${line}\n${run.output}`).toBe(0);
    expect(run.output, line).toMatch(output);
    return run.output;
  }
}

async function look(tools: Tools): Promise<void> {
  const { site, access, tls } = tools;
  const adminPort = `--admin-port ${site.ports.admin}`;
  await tools.run("server --check 1.cfg", /^(?![^]*safety:)/u);
  await tools.run("zk-server status 1.cfg", /^Mode: (?:leader|follower)$/mu);
  for (const more of ["", ` ${adminPort}`]) {
    const top = await tools.run(`top --once --json ${access} ${PATIENT}${more}`);
    expect(JSON.parse(top), more).toMatchObject({ unknown: [] });
  }
  // A busy machine may have slow disks, so the test asks what they see, not how they rate it.
  const seenBy = async (line: string): Promise<unknown> => {
    const run = tools.start(`${line} --json ${PATIENT}`);
    await run.exit;
    return JSON.parse(run.output);
  };
  const member = {
    role: expect.stringMatching(/^(?:leader|follower)$/u),
    clients: expect.any(Number),
  };
  expect(await seenBy(`status ${access}`)).toMatchObject({ members: [member, member, member] });
  const names = ["open-door", "too-large", "connections"];
  const checks = names.map((check): unknown =>
    expect.objectContaining({ check, status: "passed" }),
  );
  for (const where of [`${access} ${adminPort}`, `1.cfg ${tls}`]) {
    expect(await seenBy(`doctor ${where} --only ${names.join()}`), where).toMatchObject({
      checks: expect.arrayContaining(checks),
    });
  }
}

async function useNodes(tools: Tools): Promise<void> {
  const { site, tls } = tools;
  const access = `${tools.access} ${PATIENT}`;
  const watch = tools.start(`watch /app --count 1 ${access}`);
  const changes = tools.start(`changes /app ${access}`);
  await changes.match(/value/u);
  changes.child.kill("SIGTERM");
  await changes.exit;
  await tools.run(`export /app -o live.jsonl ${access}`);
  await tools.run(`export /app --exact -o exact.jsonl ${access}`);
  await tools.run(`import exact.jsonl --to /imported ${access}`);
  await tools.run(`lock /lock ${access} -- true`);
  await tools.run(`elect /election ${access} -- true`);
  await tools.run(`run-once /once ${access} -- true`);
  const [source, target] = [`${site.address()}/app`, `${site.address(2)}/copy`];
  const ends = ["source", "target"].map((end) => tls.replaceAll("--tls", `--${end}-tls`)).join(" ");
  await tools.run(`mirror start ${source} ${target} --once ${ends} ${PATIENT}`);
  for (const name of ["status", "stop", "resume"]) {
    await tools.run(
      `mirror ${name} ${target} ${tls.replaceAll("--tls", "--target-tls")} ${PATIENT}`,
    );
  }
  await tools.run(`shell ${access} get /copy`, "value");
  await using client = await connect(site.address(), { tls: site.tls });
  const touch = () => client.setData("/app", "value").then(() => watch.child.exitCode);
  await expect.poll(touch, { interval: 200 }).toBe(0);
}

async function backUp(tools: Tools): Promise<void> {
  const { site, access, tls } = tools;
  await tools.run("backup keygen backup.key");
  // The guest may read no node, so only the quorum port is open to it.
  const login = `java.security.auth.login.config=${site.file("jaas")}\n${saslSteps(3)}`;
  const stores = formatZooCfg({ sslQuorum: true, ...site.stores("ssl.quorum", "guest") });
  writeFileSync(site.file("guest.cfg"), login + stores);
  const guest = `${access.replace("admin.pem", "guest.pem")} --quorum-config guest.cfg`;
  await tools.run(`backup create once --allow-plaintext ${guest} --wait 2m`);
  await tools.run(`export /app --exact ${guest}`, "value");
  await tools.run(`backup create archive --allow-plaintext ${access} --wait 2m`);
  const archiver = tools.start(`backup archive archive --allow-plaintext ${access}`);
  await archiver.match(/^Archiving /mu);
  await tools.run(`shell ${access} ${PATIENT} delete /imported`);
  const blame = () => tools.start("blame archive /imported").exit;
  await expect.poll(blame, { interval: 500 }).toBe(0);
  archiver.child.kill("SIGTERM");
  expect(await archiver.exit).toBe(0);
  for (const name of ["list", "verify", "log", "drill"]) await tools.run(`backup ${name} archive`);
  // This ensemble has no tenants, and no superuser to restore one. Only a server can tell that.
  const restore = tools.start(`backup restore-tenant archive shop --yes ${access} ${PATIENT}`);
  expect(await restore.exit, restore.output).toBe(1);
  expect(restore.output).toContain("The servers have no tenant shop");
  await tools.run("backup prune archive --keep 1d");
  await tools.run("backup export archive /app -o past.jsonl");
  const [, address] = await tools
    .start("backup serve archive --config 1.cfg")
    .match(/ at (\S+)\nTLS/u);
  await tools.run(`shell -s ${address!} ${tls} ${PATIENT} get /app`, "value");
}

async function administer(tools: Tools): Promise<void> {
  const { site, tls } = tools;
  const admin = { host: "127.0.0.1", port: site.ports.admin, tls: site.tls };
  const login = new RootLogin(() => ({ auth: [] }));
  expect(await askCommand(admin, "reload", { ...MUTATION_OPTIONS, login })).toMatchObject({
    ok: true,
  });
  expect(
    await askCommand({ ...admin, tls: { ca: site.tls.ca } }, "ruok", MUTATION_OPTIONS),
  ).toMatchObject({
    message: expect.stringContaining("uses the ssl.quorum stores"),
  });
  const snapshot = { login, parameters: { streaming: "false" }, timeoutMs: 60_000 };
  expect(await askCommand(admin, "snapshot", snapshot)).toMatchObject({ ok: true });
  tools.lines.push("console");
  const page = await ConsoleProcess.start(site.address(), ...tls.split(" "));
  onTestFinished(() => page.stop());
  const client = await connect(site.address(), { tls: site.tls });
  onTestFinished(() => client.close());
  const session = formatHex(client.sessionId);
  expect(await page.call("clients", { filter: session, sort: "address", after: "" })).toMatchObject(
    {
      sessions: [{ identities: expect.arrayContaining(["x509:CN=admin"]) }],
      cannotEnd: null,
    },
  );
  await page.call("endSession", { session });
  expect(await page.call("settings", {})).toMatchObject({ servers: ["1", "2", "3"], gaps: [] });
  const leader = await site.whenServing();
  const target = (leader % 3) + 1;
  await expect.poll(() => page.call("handOver", { leader, target })).toEqual({ leader: target });
  await page.stop();
}

async function runAdminCommands(tools: Tools): Promise<void> {
  const { site } = tools;
  const access = `${tools.access} ${PATIENT}`;
  await site.whenServing();
  const client = await connect(site.address(), { tls: site.tls });
  onTestFinished(() => client.close());
  const session = formatHex(client.sessionId);
  await tools.run(`sessions ${session} ${access}`, "x509:CN=admin");
  await tools.run(`end-session ${session} ${access}`);
  await tools.run(`rebalance ${access} --admin-port ${site.ports.admin}`);
  await tools.run(
    `transfer-leader ${access} --admin-port ${site.ports.admin}`,
    "is now the leader",
  );
}

async function useFiles(tools: Tools): Promise<void> {
  const names = readdirSync(tools.site.file("data-1/version-2"));
  const snapshot = `data-1/version-2/${names.findLast((name) => name.startsWith("snapshot."))!}`;
  for (const words of [
    ...["log", "keys", "verify"].map((name) => `${name} data-1`),
    `snapshot ${snapshot}`,
    `summary ${snapshot} / 1`,
    `compare ${snapshot} ${snapshot}`,
  ]) {
    await tools.run(`inspect ${words} --key-file keys`);
  }
  await tools.run("rejoin 3.cfg --accept-data-loss");
  await tools.run("decrypt data-1 plain --key-file keys");
  await tools.run("restore archive restored --key-file keys");
  await tools.run("restore archive --into 2.cfg");
  await tools.run("recover 1.cfg --accept-data-loss");
}

test("an ensemble without findings keeps all its tools", async () => {
  const site = await SecuredEnsemble.layOut();
  const followed = await site.followAdvice();
  expect(await site.findings()).toEqual(ABOUT_NODES);
  const met = SAFETY_CODES.filter((code) => !NOT_MET.test(code));
  expect([...followed, ...ABOUT_NODES].sort()).toEqual(met.toSorted());
  await site.start();
  {
    await using client = await connect(site.address(), { tls: site.tls });
    await client.create("/app", "value", { acl });
    for (const path of ["/zookeeper/quota", "/zookeeper", "/"]) await client.setAcl(path, acl);
  }
  await expect.poll(() => site.findings()).toEqual([]);

  const tools = new Tools(site);
  await look(tools);
  await useNodes(tools);
  await backUp(tools);
  await administer(tools);
  await runAdminCommands(tools);
  await site.stop();
  await useFiles(tools);

  const copies = [
    "live.jsonl",
    "exact.jsonl",
    "past.jsonl",
    "plain/version-2",
    "restored/version-2",
  ];
  for (const name of copies) expect(statSync(site.file(name)).mode & 0o077, name).toBe(0);
  expect(readFileSync(site.file("past.jsonl"), "utf8")).toContain("CN=admin");
  const isUsed = (name: string) => tools.lines.some((line) => `${line} `.startsWith(`${name} `));
  const all = namesOf(await createIdleProgram());
  expect(all.filter((name) => !NO_TOOLS.test(name) && !isUsed(name))).toEqual([]);
});
