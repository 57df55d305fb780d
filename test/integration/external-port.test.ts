/** `ensemble.externalPort` on real servers, with the library and the commands. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.ts";
import { OpCode, parseQuorumConfig } from "../../src/wire/index.ts";
import { TestAuthority } from "../support/certificates.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { BehindNat, JOINER } from "../support/ensemble/behind-nat.ts";
import { formatZooCfg } from "../support/ensemble/member-layout.ts";
import { reconfigure } from "../support/ensemble/reconfiguration.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";
import { startLeader } from "./support/in-process-server.ts";
import { lossyProxy } from "./support/lossy-proxy.ts";
import { RawClient, body } from "./support/raw-client.ts";
import { statusOf } from "./support/status-of.ts";

const HOST = "127.0.0.1";
const CONFIG = "/zookeeper/config";

async function startSite(): Promise<BehindNat> {
  const site = await BehindNat.start(HOST);
  onTestFinished(() => site.servers.dispose());
  return site;
}

function clientsIn(text: string): (string | undefined)[] {
  return [...parseQuorumConfig(text).servers.values()].map(
    ({ clientAddress: at }) => at && `${at.host}:${at.port}`,
  );
}

test("only clients of the external port see the advertised addresses", async () => {
  const site = await startSite();
  const advertised = [1, 2, 3].map((id) => site.address(id));
  await using outside = await connect(site.address(1));
  const inside = await site.servers.client(1);
  const [stored, shown] = [await inside.getConfig(), await outside.getConfig()];
  expect(stored.text.split("\n").slice(0, -1)).toEqual([1, 2, 3].map((id) => site.line(id)));
  expect(clientsIn(shown.text)).toEqual(advertised);
  expect(shown.stat).toEqual({ ...stored.stat, dataLength: shown.text.length });
  for (const word of ["conf", "srvr more"]) {
    const ask = (port: number) => askFourLetterWord(HOST, port, word);
    expect(await ask(site.externalPort(1))).toContain(`;${site.address(2)}\n`);
    expect(await ask(site.servers.clientPort(1))).toContain(`${site.line(2)}\n`);
  }
});

test("watches fire for a new member, and outside again once it is advertised", async () => {
  const site = await startSite();
  const advertised = [1, 2, 3].map((id) => site.address(id));
  const [outside, inside] = [await connect(site.address(1)), await site.servers.client(1)];
  onTestFinished(() => outside.close());
  const events: string[] = [];
  const read = async (): Promise<unknown> => {
    await inside.getConfig({ watch: () => void events.push("inside") });
    return clientsIn((await outside.getConfig({ watch: () => void events.push("outside") })).text);
  };
  await read();
  await site.join();
  await expect.poll(() => events.toSorted()).toEqual(["inside", "outside"]);
  expect(await read()).toEqual([...advertised, undefined]);
  events.length = 0;
  await site.advertiseJoiner();
  await expect.poll(() => events).toEqual(["outside"]);
  expect(await read()).toEqual([...advertised, site.address(JOINER)]);
  expect(events).toEqual(["outside"]);

  // The session moves to the one member that the client has discovered last.
  await outside.create("/alive", "", { mode: "ephemeral" });
  await reconfigure(site.servers, [JOINER], { remove: [1, 2, 3] });
  await site.servers.stop([1, 2, 3]);
  await expect.poll(() => outside.getEphemerals()).toEqual(["/alive"]);
  expect(outside.server).toBe(site.address(JOINER));
});

test.for([false, true])("the reply to a reconfig has them; lost once: %s", async (isLost) => {
  const site = await startSite();
  const leader = await site.servers.whenLed([1, 2, 3]);
  const [leaving = 0, staying = 0] = [1, 2, 3].filter((id) => id !== leader);
  let losses = 0;
  const proxy = await lossyProxy(site.externalPort(leader), (chunk) => {
    const isReconfig = chunk.length >= 12 && chunk.readInt32BE(8) === OpCode.reconfig;
    return isLost && isReconfig && losses++ === 0;
  });
  await using client = await connect(proxy, { exactlyOnce: true });
  const { text, stat } = await client.reconfigure({ remove: [leaving] });
  expect(losses).toBe(Number(isLost));
  expect(clientsIn(text)).toEqual([leader, staying].sort().map((id) => site.address(id)));
  expect(stat.dataLength).toBe(text.length);
});

test("commands need one advertised address, and none of the members' own names", async () => {
  const site = await startSite();
  const [folder, server] = [temporaryFolder(), site.address(1)];
  const run = async (...args: string[]): Promise<string> => {
    const command = new CommandRun(folder, ...args);
    expect(await command.exit, command.output).toBe(0);
    return command.output;
  };
  const members = [1, 2, 3].map((id) => ({ name: site.address(id), problem: null }));
  await expect.poll(() => statusOf(server)).toMatchObject({ state: "well", members });
  expect(await run("status", "-s", server)).toContain("3 of 3 voters are in sync");
  expect(await run("shell", "-s", server, "config")).toContain(`;${site.address(3)}`);
  expect(await run("lock", "-s", server, "/lock", "--", "echo", "held")).toContain("held");
  await run("shell", "-s", server, "create", "/saved", "yes");
  await run("backup", "create", "-s", server, join(folder, "archive"));
  expect(await run("backup", "export", join(folder, "archive"), "/saved")).toContain("yes");
  // The ordinary port gives names that this process cannot resolve.
  const { members: own } = await statusOf(site.servers.connectString(1));
  expect(own.map(({ problem }) => problem === null)).toEqual([true, false, false]);
});

function issueTls(): { ca: string; lines: string[] } {
  const authority = new TestAuthority();
  const own = authority.issue({ subject: { CN: "server" }, addresses: [HOST] });
  const store = join(temporaryFolder(), "own.pem");
  writeFileSync(store, own.key + own.cert);
  const lines = [`ssl.keyStore.location=${store}`, "ssl.clientAuth=none"];
  return { ca: authority.credentials.cert, lines };
}

test("on a server with only secureClientPort, the external port requires TLS", async () => {
  const [[secure, external = 0], folder] = [await findFreePorts(2), temporaryFolder()];
  const { ca, lines } = issueTls();
  const own = {
    dataDir: folder,
    secureClientPort: secure!,
    secureClientPortAddress: HOST,
    "ensemble.externalPort": external,
    "admin.enableServer": false,
  };
  writeFileSync(join(folder, "zoo.cfg"), formatZooCfg(own) + lines.join("\n"));
  const server = new CommandRun(folder, "server", join(folder, "zoo.cfg"));
  const options = { tls: { ca }, firstConnectTimeoutMs: DEADLINE_MS };
  await using client = await connect(`${HOST}:${external}`, options);
  expect(await client.create("/secured"), server.output).toBe("/secured");
  await expect(RawClient.open(external)).rejects.toThrow();
});

describe.for([0, 2])("with %i client workers, the external port", (workers) => {
  async function start(...settings: string[]) {
    const [external = 0] = await findFreePorts(1);
    const lines = [
      "admin.enableServer=false",
      `ensemble.clientWorkers=${workers}`,
      `ensemble.externalPort=${external}`,
      "ensemble.advertisedAddress=zk{id}.example.test:2181",
    ];
    return { external, port: await startLeader([...lines, ...settings].join("\n")) };
  }

  test("requires TLS if the client port does", async () => {
    const required = ["client.portUnification=true", "ensemble.ssl.required=true"];
    const { ca, lines } = issueTls();
    const { external } = await start(...lines, ...required);
    await using client = await connect(`${HOST}:${external}`, { tls: { ca } });
    expect((await client.getConfig()).text).toContain(";zk1.example.test:2181\n");
    await expect(RawClient.open(external)).rejects.toThrow();
  });

  test("requires authentication if the client port does", async () => {
    const { external } = await start("enforce.auth.enabled=true", "enforce.auth.schemes=digest");
    const address = `${HOST}:${external}`;
    await using known = await connect(address, { auth: [{ scheme: "digest", auth: "a:b" }] });
    expect((await known.getConfig()).text).toContain(";zk1.example.test:2181\n");
    const { client } = await RawClient.open(external);
    expect((await client.call(1, OpCode.getData, body.read(CONFIG))).err).not.toBe(0);
  });

  test("shares the client port's limit on connections", async () => {
    const { external, port } = await start("maxCnxns=1");
    const open = (at: number) => RawClient.open(at).catch(() => null);
    let held = null as Awaited<ReturnType<typeof open>>;
    await expect.poll(async () => (held = await open(port))).not.toBeNull();
    expect(await open(external)).toBeNull();
    await held?.client.close();
    await expect.poll(() => open(external)).not.toBeNull();
  });
});
