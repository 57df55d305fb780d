/** Commands, the console and the library, where reported addresses lead to another ensemble. */
import { once, setMaxListeners } from "node:events";
import { appendFile } from "node:fs/promises";
import { createConnection, createServer, type AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { createSource } from "../../src/backup/index.ts";
import { connect, type Transport } from "../../src/client/index.ts";
import { nodeTransport } from "../../src/client/transport/transport-node.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import {
  layOutReconfigurable,
  reconfigure,
  startListing,
} from "../support/ensemble/reconfiguration.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { ConsoleAddress } from "./console/support/console-process.ts";
import { CommandRun } from "./support/command-run.ts";
import { statusOf } from "./support/status-of.ts";

let named: TestEnsemble;
let other: TestEnsemble;

async function startSite(): Promise<TestEnsemble> {
  const site = await TestEnsemble.layOut(2, {
    "admin.enableServer": true,
    "ensemble.joiners": true,
  });
  const lines = site.ids.map((id) => site.serverLine(id)).join("\n");
  for (const { zooCfgPath, ports } of site.members) {
    await appendFile(zooCfgPath, `admin.serverPort=${ports.admin}\n${lines}\n`);
  }
  return site.setUp(() => site.start("ensemble"));
}

beforeAll(async () => {
  named = await startSite();
  other = await startSite();
});

afterAll(() => Promise.all([named.dispose(), other.dispose()]));

/** Replaces the ports of one site with those of the other, which have as many digits. */
function misdirect(text: string): string {
  const portsOf = ({ members }: TestEnsemble) =>
    members.flatMap(({ ports }) => [ports.client, ports.quorum, ports.admin].map(String));
  const [from, to] = [portsOf(named), portsOf(other)];
  return text.replaceAll(/(?<=:|port: )\d+/gu, (port) => to[from.indexOf(port)] ?? port);
}

/** Forwards connections to the servers `ids` in turn. */
async function tunnel(ids: readonly number[], rewrite = misdirect) {
  const stop = new AbortController();
  setMaxListeners(0, stop.signal);
  let count = 0;
  const server = createServer((near) => {
    const port = named.clientPort(ids[count++ % ids.length]!);
    const far = createConnection({
      host: "127.0.0.1",
      port,
      signal: stop.signal,
    });
    near.on("error", () => far.destroy()).pipe(far);
    far.on("data", (chunk: Buffer) => near.write(rewrite(chunk.toString("latin1")), "latin1"));
    far.on("error", () => near.destroy()).on("end", () => near.end());
  }).listen({ host: "127.0.0.1", port: 0, signal: stop.signal });
  await once(server, "listening");
  const close = (): void => stop.abort();
  onTestFinished(close);
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, close };
}

const run = (command: string, servers: string, ...flags: string[]) =>
  new CommandRun(".", command, "-s", servers, "-t", String(DEADLINE_MS), ...flags);
const historyOf = async (site: TestEnsemble) => (await statusOf(site.connectString())).history;

/** Sessions and elections change it too. */
async function otherZxid() {
  const { members } = await statusOf(other.connectString());
  return members.find(({ role }) => role === "leader")!.zxid;
}

test("status and doctor keep the given address, and show the other as unconfirmed", async () => {
  const [{ address }, before] = [await tunnel([1]), await otherZxid()];
  expect(await statusOf(address)).toMatchObject({
    state: "degraded",
    history: await historyOf(named),
    members: [
      { name: address, problem: null },
      { role: null, problem: "unconfirmed" },
    ],
  });
  const doctor = run("doctor", address, "--json");
  await doctor.exit;
  expect(doctor.output).toContain("not confirmed to be in this ensemble");
  expect(await otherZxid()).toBe(before);
});

test("a tunnel stands for its member, and a load balancer for none", async () => {
  const namesBy = async (address: string) =>
    (await statusOf(address)).members.map(({ name }) => name).join();
  const [one, both] = [await tunnel([1], String), await tunnel([1, 2], String)];
  expect(await namesBy(one.address)).toBe(`${one.address},${named.connectString(2)}`);
  expect(await namesBy(both.address)).toBe(named.connectString());
});

test("transfer-leader does not use the admin port of another ensemble", async () => {
  const [{ address }, before] = [await tunnel([await named.whenLed()]), await otherZxid()];
  const transfer = run("transfer-leader", address);
  expect(await transfer.exit).not.toBe(0);
  expect(transfer.output).toContain("the port belongs to another server");
  expect(await otherZxid()).toBe(before);
});

test("an archiver follows the named ensemble", async () => {
  const tail = await createSource({ servers: (await tunnel([1])).address }).open();
  tail.close(new Error("done"));
  expect(tail.leader.historyId).toBe(await historyOf(named));
});

test("the console writes only to the named ensemble", async () => {
  const [[port], before] = [await findFreePorts(1), await otherZxid()];
  const web = run("console", (await tunnel([1])).address, "--port", String(port));
  onTestFinished(() => void web.child.kill());
  const [, address = ""] = await web.match(/(http:\S+token=\S+)\s/u);
  const site = new ConsoleAddress(address);
  const value = { encoding: "text", content: "" } as const;
  for (let count = 0; count < 12; count++) {
    await site.call("createNode", { path: "/n", value, isSequential: true, isOpen: true });
  }
  expect(await otherZxid()).toBe(before);
});

test("a client that loses its servers opens no session in another ensemble", async () => {
  const [{ address, close }, before] = [await tunnel([1]), await otherZxid()];
  let refusals = 0;
  const note = (_: string, fields?: Readonly<Record<string, unknown>>): void => {
    if (String(fields?.["reason"]).includes("not confirmed")) refusals++;
  };
  const logger = { debug: note, info: note, warn: note, error: note };
  await using client = await connect(address, { logger });
  await client.create("/first", "");
  await statusOf(address);
  close();
  await eventually("both addresses are refused repeatedly", () => refusals >= 4);
  expect(await otherZxid()).toBe(before);
});

test("a client gets a new session after all members are replaced", async () => {
  const site = await layOutReconfigurable(2);
  onTestFinished(() => site.dispose());
  await startListing(site, 1, [1]);
  await site.whenServing(1);
  let isCutOff = false;
  const transport: Transport = {
    connect(server, handlers) {
      const isNew = server.port === site.clientPort(2);
      if (!isNew || !isCutOff) return nodeTransport.connect(server, handlers);
      const timer = setTimeout(() => handlers.closed(new Error("partitioned")));
      return { send: () => undefined, close: () => clearTimeout(timer) };
    },
  };
  await using client = await connect(site.connectString(1), { transport, sessionTimeoutMs: 4000 });
  await client.create("/alive", "", { mode: "ephemeral" });
  isCutOff = true;
  await startListing(site, 2, [1, 2], { 2: "observer" });
  await reconfigure(site, [1], { add: [site.serverLine(2)] });
  await reconfigure(site, [2], { remove: [1] });
  await site.stop(1);
  const witness = await site.client(2);
  await expect.poll(() => witness.exists("/alive")).toBeNull();
  isCutOff = false;
  await expect.poll(() => client.exists("/alive")).toBeNull();
  expect(client.server).toBe(site.connectString(2));
});

test("servers that hide their member list report the number of voters", async () => {
  const closed = { "enforce.auth.enabled": true, "enforce.auth.schemes": "digest" };
  const site = await TestEnsemble.start(3, { ...closed, "4lw.commands.whitelist": "srvr" });
  onTestFinished(() => site.dispose());
  await expect
    .poll(() => statusOf(site.connectString()))
    .toMatchObject({ state: "well", mayFail: 1 });
  expect(await statusOf(site.connectString([2, 3]))).toMatchObject({
    state: "degraded",
    mayFail: 0,
  });
});

test("a member without a quorum is diagnosed, and is unconfirmed if its disk is empty", async () => {
  const site = await layOutReconfigurable(5);
  onTestFinished(() => site.dispose());
  for (const id of [1, 2, 3]) await startListing(site, id, site.ids);
  await site.whenServing([1, 2, 3]);
  await site.kill(3);
  const status = () => statusOf(site.connectString(1));
  await expect.poll(status).toMatchObject({ state: "down", unknown: [] });
  await site.kill(2);
  await startListing(site, 4, site.ids);
  await expect
    .poll(status)
    .toMatchObject({ state: "down", unknown: [expect.stringContaining("server 4: unconfirmed")] });
});
