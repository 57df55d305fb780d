/** `ensemble doctor` on real files and real servers. No test depends on the speed of the disk. */
import { appendFileSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.ts";
import { Perms } from "../../src/wire/index.ts";
import { layOutEnsemble, type ZooCfg } from "../support/ensemble/member-layout.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { waitUntilServing } from "../support/processes/server-process.ts";
import { describeWithSmallDisks, smallDisk } from "../support/small-disk.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { runDoctor } from "./support/run-doctor.ts";

const GOOD: ZooCfg = { "autopurge.purgeInterval": 1, "4lw.commands.whitelist": "*" };

const like = (pattern: RegExp | string): unknown => expect.stringMatching(pattern);

async function layOut(config: ZooCfg = {}) {
  const baseFolder = temporaryFolder();
  const [member] = await layOutEnsemble(3, { baseFolder, config: { ...GOOD, ...config } });
  if (member === undefined) throw new Error("No member");
  return member;
}

async function layOutWithAdmin(config: ZooCfg, prepare?: (ensemble: TestEnsemble) => void) {
  const ensemble = await TestEnsemble.layOut(3, { ...GOOD, syncLimit: 40, ...config });
  onTestFinished(() => ensemble.dispose());
  for (const id of ensemble.ids) {
    const [port] = await findFreePorts(1);
    const file = ensemble.member(id).zooCfgPath;
    const admin = `admin.enableServer=true\nadmin.serverPort=${String(port)}`;
    writeFileSync(file, readFileSync(file, "utf8").replace("admin.enableServer=false", admin));
  }
  prepare?.(ensemble);
  return ensemble;
}

/** On a busy machine, servers take long to load their code. */
async function whenServing(ensemble: TestEnsemble, ids: readonly number[]): Promise<void> {
  const servers = ids.map((id) => ensemble.process(id));
  await waitUntilServing(servers);
}

test("a good file has no errors, and its folder stays as it is", async () => {
  const { zooCfgPath, folder } = await layOut();
  const before = readdirSync(folder, { recursive: true });
  const diagnosis = await runDoctor(zooCfgPath);
  for (const check of ["service", "unsafe-settings", "names", "ids", "open-door", "monitoring"]) {
    expect([check, diagnosis.status(check)]).toEqual([check, "passed"]);
  }
  expect(diagnosis.gaps("disk-slow")).toEqual([]);
  expect(diagnosis.gaps("clocks")).toEqual(["no running ensemble was specified"]);
  expect(readdirSync(folder, { recursive: true })).toEqual(before);
});

test("all mistakes of a file are named at once, also without myid", async () => {
  const { zooCfgPath, dataFolder } = await layOut({
    "autopurge.purgeInterval": 0,
    forceSync: "no",
    snapCuont: 5,
    // A name with an empty label is refused before any name server is asked.
    "server.3": "zk3..invalid:2888:3888",
  });
  rmSync(path.join(dataFolder, "myid"));
  const diagnosis = await runDoctor(zooCfgPath, "-Dzookeeper.skipACL=yes", "--skip", "disk-slow");
  expect(diagnosis.exitCode).toBe(1);
  expect(diagnosis.findings("ids")).toEqual([like(/myid: expected a file with this server's id/u)]);
  expect(diagnosis.findings("names")).toEqual([like(/Cannot resolve 'zk3..invalid'/u)]);
  expect(diagnosis.findings("disk-fills")).toContainEqual(like(/^error .* Purging is off/u));
  expect(diagnosis.findings("unsafe-settings")).toEqual(
    [/forceSync=no/u, /skipACL=yes/u, /did you mean 'snapCount'/u].map(like),
  );
});

test("a file that cannot be used passes no check", async () => {
  const { zooCfgPath } = await layOut({ tickTime: "soon" });
  const diagnosis = await runDoctor(zooCfgPath);
  expect(diagnosis.findings("service")).toEqual([like(/zoo.cfg:\d+: tickTime: expected a whole/u)]);
  expect([diagnosis.exitCode, diagnosis.status("voters")]).toEqual([1, "notChecked"]);
});

test("a port that another program has is named", async () => {
  const { zooCfgPath, ports } = await layOut();
  const other = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => other.listen(ports.election, "127.0.0.1", resolve));
  onTestFinished(() => void other.close());
  const diagnosis = await runDoctor(zooCfgPath, "--only", "ports");
  expect(diagnosis.findings("ports")).toEqual([
    like(`Another program listens on ${ports.election}`),
  ]);
});

test.each([
  [["none.cfg"], "none.cfg: expected an existing configuration file"],
  [["-s", "a:b"], "expected a port"],
  [["-s", "127.0.0.1:1", "--admin-port", "1,2"], "a port, or one for each server"],
  [["--skip", "voter"], "did you mean 'voters'?"],
])("wrong arguments are refused: %s", async (args, message) => {
  await expect(runDoctor(...args)).rejects.toThrow(message);
});

describeWithSmallDisks("on a small disk in memory", () => {
  test("the file system and the lack of room are named", async () => {
    const { zooCfgPath } = await layOut({ dataLogDir: smallDisk(1024 * 1024).folder });
    const diagnosis = await runDoctor(zooCfgPath, "--only", "disk-fills,data-in-tmp");
    expect(diagnosis.findings("data-in-tmp")).toContainEqual(like(/dataLogDir .* \(tmpfs\)/u));
    expect(diagnosis.findings("disk-fills")).toContainEqual(like(/^error .* has 1 MB free, but/u));
  });
});

test("a running ensemble: healthy, then misused, then without a quorum", async () => {
  const secret = `super:${Buffer.alloc(20, 7).toString("base64")}`;
  const config = { maxClientCnxns: 20, "DigestAuthenticationProvider.superDigest": secret };
  const ensemble = await layOutWithAdmin(config);
  for (const id of ensemble.ids) await ensemble.startServer(id);
  await whenServing(ensemble, ensemble.ids);
  const servers = ["-s", ensemble.connectString()];
  const healthy = await runDoctor(...servers, "--skip", "disk-slow");
  const quiet = ["service", "unsafe-settings", "names", "ids", "lists", "ports", "too-large"];
  for (const check of [...quiet, "connections", "open-door", "monitoring"]) {
    expect([check, healthy.status(check)]).toEqual([check, "passed"]);
  }
  expect([healthy.exitCode, healthy.findings("clocks"), healthy.gaps("memory")]).toEqual([
    0,
    [],
    [],
  ]);
  const adminPort = /serverPort=(\d+)/u.exec(readFileSync(ensemble.member(1).zooCfgPath, "utf8"));
  const answer = await (
    await fetch(`http://127.0.0.1:${adminPort?.[1] ?? ""}/commands/host`)
  ).text();
  expect(answer).toContain("superDigest");
  expect(answer).not.toContain(secret);

  const clients = await Promise.all(
    Array.from({ length: 16 }, () => connect(ensemble.connectString([1]))),
  );
  const client = clients[0]!;
  await client.create("/big", Buffer.alloc(900_000));
  await client.create("/many");
  const names = Array.from({ length: 90 }, (_, at) => `/many/${at}${"x".repeat(10_000)}`);
  await Promise.all(names.map((name) => client.create(name)));
  const acl = [{ perms: Perms.read, id: { scheme: "ip", id: "10.0.0.1" } }];
  await client.create("/vault", "", { acl });
  await client.create("/locked");
  await client.create("/locked/in");
  await client.setAcl("/locked", acl);
  const misused = async () => runDoctor(...servers, "--only", "too-large,connections");
  // The doctor reads from a follower, which may be behind.
  await expect.poll(async () => (await misused()).gaps("too-large")).toEqual([like(/ACLs hide/u)]);
  await expect
    .poll(async () => (await misused()).findings("too-large"))
    .toEqual([/90 children of \/many/u, /data of \/big is 900 kB/u].map(like));
  expect((await misused()).findings("connections")).toEqual([like(/127.0.0.1 has 16 of 20/u)]);
  const brief = await runDoctor(...servers, "--only", "too-large", "--max-nodes", "3");
  expect(brief.gaps("too-large")).toContain("the tree scan stopped after 3 znodes");
  await Promise.all(clients.map((one) => one.close()));

  await ensemble.kill([1, 2]);
  const quorumless = async () => runDoctor(...servers, "--skip", "disk-slow");
  await expect.poll(async () => (await quorumless()).exitCode).toBe(4);
  const down = await quorumless();
  expect(down.findings("service")[0]).toMatch(/has no leader, and 1 of 3 servers responded/u);
  expect(down.status("unsafe-settings")).toBe("notChecked");
});

test("systems are recognised by their nodes, and their traps are named", async () => {
  const config = { maxSessionTimeout: 40_000, "4lw.commands.whitelist": "conf, cons, ruok" };
  const ensemble = await TestEnsemble.layOut(1, config);
  onTestFinished(() => ensemble.dispose());
  await ensemble.startServer(1);
  await whenServing(ensemble, [1]);
  const diagnose = () => runDoctor("-s", ensemble.connectString(), "--only", "systems");
  expect((await diagnose()).status("systems")).toBe("passed");

  const join = async (sessionTimeoutMs: number, presence: string, ...others: string[]) => {
    const client = await connect(ensemble.connectString(), { sessionTimeoutMs });
    onTestFinished(() => client.close());
    for (const node of others) await client.create(node, "", { parents: "persistent" });
    await client.create(presence, "", { parents: "persistent", mode: "ephemeral" });
    return client;
  };
  await join(90_000, "/hbase/rs/one", "/hbase/hbaseid");
  await join(30_000, "/search/solr/live_nodes/one", "/search/solr/collections/flink/books");
  await join(30_000, "/flink/default/leader");
  const patroni = ["/service/pg/initialize", "/service/pg/config"];
  const client = await join(60_000, "/service/pg/members/one", ...patroni);
  await client.create("/vault/in", "", { parents: "persistent" });
  await client.setAcl("/vault", [{ perms: Perms.read, id: { scheme: "ip", id: "10.0.0.1" } }]);
  const diagnosis = await diagnose();
  expect(diagnosis.findings("systems").sort()).toEqual(
    [
      /HBase \(\/hbase\) cannot run stat,/u,
      /HBase \(\/hbase\) requests a session timeout of 90 s by default, but gets 40 s/u,
      /Patroni \(\/service\/pg\) requests a session timeout of 60 s, but gets 40 s/u,
      /Solr \(\/search\/solr\) cannot run mntr,/u,
    ].map(like),
  );
  expect(diagnosis.gaps("systems")).toEqual([like(/ACLs hide/u)]);
});

test("servers that differ from each other are named", async () => {
  const ensemble = await layOutWithAdmin({}, (files) => {
    appendFileSync(files.member(2).zooCfgPath, "jute.maxbuffer=2000000\nforceSync=no\n");
    writeFileSync(path.join(files.member(3).dataFolder, "myid"), "1\n");
    const { zooCfgPath, ports } = files.member(3);
    // Server 3 has a copy of server 1's id, and a list that leads this id to its own ports.
    const text = readFileSync(zooCfgPath, "utf8").replace(/^server\.[13]=.*\n/gmu, "");
    writeFileSync(zooCfgPath, `${text}server.1=127.0.0.1:${ports.quorum}:${ports.election}\n`);
  });
  const late = "const{now}=Date;Date.now=()=>now()-3600e3";
  await ensemble.startServer(1);
  await ensemble.startServer(2, {
    env: {
      NODE_OPTIONS: `--import=data:text/javascript,${encodeURI(late)}`,
    },
  });
  await whenServing(ensemble, [1, 2]);
  const [one, two, three] = ensemble.ids.map((id) => ensemble.connectString([id]));
  const before = await runDoctor("-s", ensemble.connectString(), "--skip", "disk-slow");
  expect(before.findings("service")).toEqual([like(`^error ${three}: Not responding`)]);
  expect(before.findings("too-large")).toEqual([like(`^error ${one}: .* but 2000000 on others`)]);
  expect(before.findings("unsafe-settings")).toContainEqual(like(`^error ${two}: forceSync=no`));
  expect(before.findings("clocks")).toEqual([like(/The clock is (60 min|1 h) /u)]);

  await ensemble.startServer(3);
  const after = async () => runDoctor("-s", ensemble.connectString(), "--only", "ids,lists");
  await expect
    .poll(async () => (await after()).findings("ids"))
    .toEqual([like(/These servers have the same id, 1/u)]);
  expect((await after()).findings("lists")).toEqual([
    like(`^error ${three}: Its member list differs`),
  ]);
});
