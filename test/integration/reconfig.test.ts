/**
 * Members join, move and leave while clients write. No acknowledged write is lost. After a restart
 * the membership that was in force counts, whatever the configuration files say.
 */
import { mkdir, readFile, readdir } from "node:fs/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.ts";
import type { EnsembleClient, MembershipChange, Transport } from "../../src/client/index.ts";
import { nodeTransport } from "../../src/client/transport/transport-node.ts";
import { INVITATION_VERSION } from "../../src/wire/index.ts";
import { dumpTree, formatDump } from "../support/checks/tree-dump.ts";
import {
  layOutReconfigurable,
  reconfigure,
  startListing,
  whenWaiting,
} from "../support/ensemble/reconfiguration.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { Workload } from "./support/workload.ts";
import { findViolations } from "./support/write-history.ts";

/** Lays out `folderCount` servers, and starts the first `count` of them as an ensemble. */
async function start(count: number, folderCount: number, config = {}): Promise<TestEnsemble> {
  // These tests replace leaders, so they keep the default election timeout.
  const ensemble = await layOutReconfigurable(folderCount, { syncLimit: 8, ...config });
  onTestFinished(() => ensemble.dispose());
  const ids = ensemble.ids.slice(0, count);
  for (const id of ids) await startListing(ensemble, id, ids);
  await ensemble.whenServing(ids);
  return ensemble;
}

/** Starts a server that knows the members `ids`, and makes it a voter. */
async function join(ensemble: TestEnsemble, id: number, ids: readonly number[]): Promise<void> {
  await startListing(ensemble, id, [...ids, id], { [id]: "observer" });
  await whenWaiting(ensemble, id, ids);
  await (await ensemble.client(ids)).reconfigure({ add: [ensemble.serverLine(id)] });
  await ensemble.whenServing(id);
}

async function failureOf(client: EnsembleClient, change: MembershipChange, fromVersion = -1n) {
  const outcome = client.reconfigure(change, { fromVersion });
  return outcome.then(
    () => "success",
    (error: unknown) => (error as { code: string }).code,
  );
}

/** Waits until these servers show the same members. */
async function whenAgreed(ensemble: TestEnsemble, ...ids: readonly number[]): Promise<string> {
  let texts: readonly string[] = [];
  const clients = await Promise.all(ids.map((id) => ensemble.client(id)));
  await eventually(`servers ${ids.join(", ")} show the same members`, async () => {
    texts = await Promise.all(clients.map(async (client) => (await client.getConfig()).text));
    return new Set(texts).size === 1;
  });
  return texts[0]!;
}

/** Starts a client that writes all the time, and that always moves to new members. */
async function startMover(connectString: string): Promise<{
  readonly client: EnsembleClient;
  readonly ports: readonly number[];
  finish(): Promise<unknown[]>;
}> {
  const ports: number[] = [];
  const transport: Transport = {
    connect: (server, handlers) => {
      ports.push(server.port);
      return nodeTransport.connect(server, handlers);
    },
  };
  const client = await connect(connectString, { transport, random: { next: () => 0 } });
  const failures: unknown[] = [];
  let isWriting = true;
  const writing = (async () => {
    while (isWriting) {
      await client.setData("/", "x").catch((error: unknown) => failures.push(error));
    }
  })();
  return {
    client,
    ports,
    async finish() {
      isWriting = false;
      await writing;
      await client.close();
      return failures;
    },
  };
}

describe("A reconfiguration", () => {
  test("adds a server as an observer, then makes it a voter, and fires watches", async () => {
    const ensemble = await start(3, 4);
    const client = await ensemble.client([1, 2, 3]);
    const events: string[] = [];
    const before = await client.getConfig({ watch: ({ path }) => events.push(path) });
    const mover = await startMover(ensemble.connectString([1, 2, 3]));
    expect(before.version).toBeGreaterThan(0n);
    await startListing(ensemble, 4, [1, 2, 3, 4], { 4: "observer" });
    await whenWaiting(ensemble, 4, [1, 2, 3]);
    expect(await ensemble.mode(4)).toBeUndefined();
    const joined = await client.reconfigure({ add: [ensemble.serverLine(4, "observer")] });
    expect(joined.text).toContain(ensemble.serverLine(4, "observer"));
    expect(joined.stat).toMatchObject({ version: -1, mzxid: joined.version });
    expect(events).toEqual(["/zookeeper/config"]);
    await eventually("a client moves to the new server", () => {
      return mover.ports.at(-1) === ensemble.clientPort(4) && mover.client.state === "connected";
    });
    expect(await mover.finish()).toEqual([]);
    const promoted = await reconfigure(ensemble, [1, 2, 3], { add: [ensemble.serverLine(4)] });
    expect(promoted.text).toContain(ensemble.serverLine(4));
    expect(await whenAgreed(ensemble, 1, 2, 3, 4)).toBe(promoted.text);
  });

  test("is refused with the right error code when it is invalid, and changes nothing", async () => {
    const ensemble = await start(3, 5, { standaloneEnabled: true });
    const client = await ensemble.client([1, 2, 3]);
    const { version, text } = await client.getConfig();
    const observer = { add: [ensemble.serverLine(4, "observer")] };
    expect(await failureOf(client, observer, version - 1n)).toBe("badVersion");
    expect(await failureOf(client, { remove: [2, 3] })).toBe("badArguments");
    expect(await failureOf(client, { add: ["server.4=h:1:2"] })).toBe("badArguments");
    const absent = {
      members: [ensemble.serverLine(1), ensemble.serverLine(4), ensemble.serverLine(5)],
    };
    expect(await failureOf(client, absent)).toBe("newConfigNoQuorum");
    expect((await client.getConfig()).text).toBe(text);
    expect(await failureOf(client, observer, version)).toBe("success");
    expect(await failureOf(client, observer, version)).toBe("badVersion");
  });

  test("needs write access to the configuration's node", async () => {
    const superDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="; // super:test
    const key = "DigestAuthenticationProvider.superDigest";
    const ensemble = await start(3, 4, { skipACL: "no", [key]: superDigest });
    const client = await ensemble.client(2);
    const change = { add: [ensemble.serverLine(4, "observer")] };
    await startListing(ensemble, 4, [1, 2, 3, 4]);
    await whenWaiting(ensemble, 4, [1, 2, 3]);
    expect(await failureOf(client, change)).toBe("noAuth");
    expect(await failureOf(client, { add: [ensemble.serverLine(4)] })).toBe("noAuth");
    expect(await ensemble.mode(4)).toBeUndefined();
    await client.addAuth("digest", "super:test");
    expect(await failureOf(client, change)).toBe("success");
  });

  test("replaces all voters by servers that have waited, at the first attempt", async () => {
    const ensemble = await start(1, 3);
    await (await ensemble.client(1)).create("/kept", "x");
    for (const id of [2, 3]) {
      await startListing(ensemble, id, [1, id], { [id]: "observer" });
      await whenWaiting(ensemble, id, [1]);
    }
    const members = [2, 3].map((id) => ensemble.serverLine(id));
    await (await ensemble.client(1)).reconfigure({ members });
    await ensemble.whenLed([2, 3]);
    expect((await (await ensemble.client(3)).getData("/kept")).data?.toString()).toBe("x");
  });

  test("that is an invitation lets a server catch up, and changes nothing", async () => {
    const ensemble = await start(1, 2);
    const client = await ensemble.client(1);
    const { text } = await client.getConfig();
    await startListing(ensemble, 2, [1, 2], { 2: "observer" });
    await whenWaiting(ensemble, 2, [1]);
    const change = { add: [ensemble.serverLine(2)] };
    expect(await failureOf(client, change, INVITATION_VERSION)).toBe("badVersion");
    await ensemble.whenServing(2);
    expect(await whenAgreed(ensemble, 1, 2)).toBe(text);
  });

  test("is refused when reconfigEnabled is false, and writes no file", async () => {
    const ensemble = await start(3, 4, { reconfigEnabled: false });
    const client = await ensemble.client(1);
    expect(await failureOf(client, { remove: [3] })).toBe("reconfigDisabled");
    expect((await client.getConfig()).version).toBe(0n);
    const names = await readdir(ensemble.member(1).folder);
    expect(names.filter((name) => name.startsWith("zoo.cfg"))).toEqual(["zoo.cfg"]);
  });

  test("can remove the leader, and another server takes over", async () => {
    const ensemble = await start(3, 3);
    const leader = await ensemble.whenLed([1, 2, 3]);
    const others = [1, 2, 3].filter((id) => id !== leader);
    const client = await ensemble.client(others);
    await client.create("/before", "x");
    await reconfigure(ensemble, others, { remove: [leader] });
    await ensemble.whenLed(others);
    const after = await ensemble.client(others);
    expect((await after.getData("/before")).data?.toString()).toBe("x");
    await after.create("/after", "y");
    // The removed server has no vote any more, but still gets everything.
    const removed = await ensemble.client(leader);
    await removed.sync("/");
    expect((await removed.getData("/after")).data?.toString()).toBe("y");
    expect(await whenAgreed(ensemble, 1, 2, 3)).not.toContain(`server.${leader}=`);
  });

  test("changes the addresses of all members, one by one", async () => {
    const ensemble = await start(3, 3);
    const client = await ensemble.client([1, 2, 3]);
    await client.create("/kept", "x");
    for (const id of [1, 2, 3]) {
      const others = [1, 2, 3].filter((other) => other !== id);
      await ensemble.movePorts(id);
      await reconfigure(ensemble, others, { add: [ensemble.serverLine(id)] });
      await eventually(`server ${id} serves where it is now`, async () =>
        ["leader", "follower"].includes((await ensemble.mode(id)) ?? ""),
      );
    }
    const moved = await ensemble.client([1, 2, 3]);
    expect((await moved.getData("/kept")).data?.toString()).toBe("x");
    const text = await whenAgreed(ensemble, 1, 2, 3);
    for (const id of [1, 2, 3]) expect(text).toContain(ensemble.serverLine(id));
    await moved.create("/after");
  });
});

describe("After a restart", () => {
  test("a removed server follows members that its file does not list, once it is added again", async () => {
    const ensemble = await start(1, 2);
    await join(ensemble, 2, [1]);
    const { text } = await reconfigure(ensemble, [2], { remove: [1] });
    expect(await whenAgreed(ensemble, 1, 2)).toBe(text);
    await ensemble.stop(1);
    await ensemble.stop(2);
    await ensemble.start("ensemble", 2);
    await startListing(ensemble, 1, [1]);
    await whenWaiting(ensemble, 1, [2]);
    expect(await ensemble.mode(1)).toBeUndefined();
    const again = await reconfigure(ensemble, [2], { add: [ensemble.serverLine(1)] });
    expect(await whenAgreed(ensemble, 1, 2)).toBe(again.text);
  });

  test("the committed membership counts, not outdated configuration files", async () => {
    const ensemble = await start(3, 4);
    await join(ensemble, 4, [1, 2, 3]);
    const { text } = await reconfigure(ensemble, [1, 2, 4], { remove: [3] });
    expect(await whenAgreed(ensemble, 1, 2, 4)).toBe(text);
    await ensemble.kill([1, 2, 3, 4]);
    for (const id of [1, 2]) await startListing(ensemble, id, [1, 2, 3]);
    await startListing(ensemble, 4, [1, 2, 3, 4], { 4: "observer" });
    await ensemble.whenServing([1, 2, 4]);
    expect(await whenAgreed(ensemble, 1, 2, 4)).toBe(text);
    // Two of three voters are enough, whatever the removed server 3 does.
    await ensemble.kill(1);
    await ensemble.whenServing([2, 4]);
    const client = await ensemble.client([2, 4]);
    await client.create("/goes-on");
    // The removed server's own file still lists it as a voter, but it gets no vote and no data.
    await startListing(ensemble, 3, [1, 2, 3]);
    await whenWaiting(ensemble, 3, [2, 4]);
    expect(await ensemble.mode(3)).toBeUndefined();
    expect(await whenAgreed(ensemble, 2, 4)).toBe(text);
  });

  test("the committed membership is kept although its file could not be written", async () => {
    const ensemble = await layOutReconfigurable(3);
    onTestFinished(() => ensemble.dispose());
    for (const id of [1, 2, 3]) {
      // Blocks the first file that the server would write.
      await mkdir(`${ensemble.member(id).zooCfgPath}.dynamic.100000000.tmp`);
      await startListing(ensemble, id, [1, 2, 3]);
    }
    await ensemble.whenServing([1, 2, 3]);
    const before = await readFile(ensemble.member(1).zooCfgPath, "utf8");
    const { version } = await (await ensemble.client(1)).getConfig();
    expect(version).toBe(0x100000000n);
    await ensemble.kill([1, 2, 3]);
    expect(await readFile(ensemble.member(1).zooCfgPath, "utf8")).toBe(before);
    for (const id of [1, 2, 3]) await ensemble.startServer(id);
    await ensemble.whenServing([1, 2, 3]);
    expect((await (await ensemble.client(1)).getConfig()).version).toBe(version);
  });
});

test("An ensemble scales from one voter to five, three and one without losing writes", async () => {
  const ensemble = await start(1, 5);
  const load = await Workload.start(ensemble.connectString([1, 2, 3, 4, 5]), "/load");
  const members = [1];
  for (const id of [2, 3, 4, 5]) {
    await join(ensemble, id, members);
    members.push(id);
    await load.progress(10);
  }
  expect(await whenAgreed(ensemble, ...members)).toMatch(/(.*:participant;.*\n){5}version=/u);
  const leader = await ensemble.whenLed(members);
  const leaving = [leader, ...members.filter((id) => id !== leader)].slice(0, 2);
  let left = members.filter((id) => !leaving.includes(id));
  await reconfigure(ensemble, left, { remove: leaving });
  await ensemble.kill(leaving);
  await load.progress(20);
  const [last, ...others] = left;
  // Through the server that stays, which must know of the commit before the others die.
  await reconfigure(ensemble, [last!], { remove: others });
  await ensemble.kill(others);
  left = [last!];
  await load.progress(20);
  const history = await load.finish();
  const tree = await dumpTree(ensemble.connectString(left));
  expect(findViolations(history, tree)).toEqual([]);
  await ensemble.kill(left);
  await ensemble.startServer(last!);
  await ensemble.whenServing(last);
  const again = await dumpTree(ensemble.connectString(left));
  expect(formatDump(again)).toEqual(formatDump(tree));
});
