/**
 * Two ZooKeeper servers, of either release line, and one Ensemble server in one quorum, in every
 * role. The Ensemble server follows and leads, and each server fails and comes back. The tests of a
 * line share one ensemble and build on each other, in order.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { EnsembleClient } from "../../src/client/index.ts";
import { JuteWriter, OpCode, openAcl, writeCreateRequest } from "../../src/wire/index.ts";
import { connect } from "../support/strict-client.ts";
import { unusualWarnings } from "./support/apache-warnings.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { hasLogged } from "../support/checks/has-logged.ts";
import { connectTo, moveSession, useAll } from "../support/checks/mixed-use.ts";
import { RawClient } from "../integration/support/raw-client.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { killAndCompareDisks, untilSameDisks } from "../support/checks/same-state.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { Program } from "../support/ensemble/programs.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { dumpFacts, superUser } from "../support/checks/tree-dump.ts";

const APACHE = [1, 2];
const OURS = 3;
/**
 * More writes than a leader keeps in memory (`commitLogCount`). A server that missed them all needs
 * a snapshot.
 */
const MANY = 700;
/** For sessions that are left behind. Their expiry would be a transaction at an unknown moment. */
const ENDLESS_MS = 3_600_000;

for (const line of ["3.9", "3.8"] as const) {
  const install = (): Promise<unknown> => installApacheZooKeeper(line);
  await describeWithPeers(`A quorum of servers of Apache ${line} and ours`, [install], () => {
    playStory(line === "3.9" ? "apache" : "apache-3.8");
  });
}

function playStory(apache: Program): void {
  let group: TestEnsemble;
  let round = 0;

  beforeAll(async () => {
    // With -1, a ZooKeeper leader sends its history in memory or else a snapshot, as an Ensemble
    // leader does.
    const config = { ...superUser.config, commitLogCount: 500, snapshotSizeFactor: -1 };
    group = await layOutSteady(3, { ...config, maxSessionTimeout: ENDLESS_MS });
  });

  afterAll(async () => {
    await group.dispose();
  });

  const useMembers = (ids: readonly number[]): Promise<void> => {
    round += 1;
    return useAll(group, ids, `/round-${round}`);
  };

  const kindOf = (id: number): Program => (id === OURS ? "ensemble" : apache);

  const connectToId = (id: number): Promise<EnsembleClient> => connectTo(group, id);

  const move = (from: number, to: number): Promise<void> => moveSession(group, from, to);

  /**
   * Lets the leader, which must be of `kind`, log a write that no other server gets. Then restarts
   * the other servers without it. Returns the id of the old leader, which stays down.
   */
  async function leaveUncommitted(kind: Program): Promise<number> {
    const leader = await group.whenLed();
    expect(kindOf(leader)).toBe(kind);
    const others = group.ids.filter((id) => id !== leader);
    const port = group.member(leader).ports.client;
    const client = await RawClient.session({ port, timeoutMs: ENDLESS_MS });
    // A server without the transaction that created the session could not win the election.
    await untilSameDisks(group);
    await group.pause(others);
    const node = { path: "/uncommitted", data: null, acl: openAcl, flags: 0, ttlMs: undefined };
    const body = new JuteWriter();
    writeCreateRequest(body, node);
    const reply = client.request(OpCode.create, body.takeCopy());
    await expect.poll(() => hasLogged(group.member(leader), node.path)).toBe(true);
    await group.kill();
    expect(await reply).toBeNull();
    await Promise.all(others.map((id) => group.start(kindOf(id), [id])));
    return leader;
  }

  async function expectCut(): Promise<void> {
    await useMembers(group.ids);
    const client = await connectToId(OURS);
    expect(await client.exists("/uncommitted")).toBeNull();
    await client.close();
  }

  /** Starts a member. Returns its log from the start until it serves. */
  async function logOfStart(kind: Program, id: number): Promise<string> {
    const before = group.logText(id, kind);
    await group.start(kind, [id]);
    return group.logText(id, kind).slice(before.length);
  }

  async function writeMany(id: number, parent: string): Promise<void> {
    const client = await connectToId(id);
    await client.create(parent);
    await Promise.all(
      Array.from({ length: MANY }, (_, index) => client.create(`${parent}/${index}`, "x")),
    );
    await client.close();
  }

  test("the Ensemble server joins two ZooKeeper servers and follows", async () => {
    await group.start(apache, APACHE);
    await useMembers(APACHE);
    await group.start("ensemble", [OURS]);
    expect(APACHE).toContain(await group.whenLed());
    await useMembers(group.ids);
  });

  test("sessions move between the Ensemble server and ZooKeeper's leader and follower", async () => {
    const leader = await group.whenLed();
    const follower = APACHE.find((id) => id !== leader) ?? 0;
    await move(leader, OURS);
    await move(OURS, follower);
    await move(follower, OURS);
  });

  test("the Ensemble server catches up from a ZooKeeper leader, also by a snapshot", async () => {
    await group.kill([OURS]);
    const [one = 0] = APACHE;
    const client = await connectToId(one);
    await client.create("/missed", "few");
    // In a diff, the first part of this multi has the type of an error and the record of a create.
    const failing = client.transaction().create("/missed/never").delete("/nobody").commit();
    await expect(failing).rejects.toMatchObject({ failedIndex: 1 });
    await client.close();
    await group.start("ensemble", [OURS]);
    await useMembers(group.ids);
    await group.stop([OURS]);
    await writeMany(one, "/missed-by-ours");
    expect(await logOfStart("ensemble", OURS)).toMatch(
      /Truncating or replacing history.*"type":15/u,
    );
    await useMembers(group.ids);
  });

  test("a session survives kill -9 of the ZooKeeper leader, and the Ensemble server leads next", async () => {
    const client = await connect(group.connectString());
    await client.create("/held", "", { mode: "ephemeral" });
    // The highest id wins only among servers with the same history.
    await untilSameDisks(group);
    const leader = await group.whenLed();
    await group.kill([leader]);
    expect(await group.whenLed()).toBe(OURS);
    const left = group.ids.filter((id) => id !== leader);
    await group.whenServing(left);
    await expect.poll(() => client.state).toBe("connected");
    expect((await client.exists("/held"))?.ephemeralOwner).toBe(client.sessionId);
    await client.close();
    await useMembers(left);
    await group.start(apache, [leader]);
    expect(await group.whenLed()).toBe(OURS);
    await useMembers(group.ids);
  });

  test("sessions move to and from the Ensemble leader, and expire when the client is silent", async () => {
    const [one = 0, two = 0] = APACHE;
    await move(one, OURS);
    await move(OURS, two);
    await move(one, two);
    const port = group.member(one).ports.client;
    const busy = await connect(group.connectString(two), { sessionTimeoutMs: 3000 });
    await busy.create("/busy", "", { mode: "ephemeral" });
    const silent = await RawClient.session({ port, timeoutMs: 3000 });
    // The session expires because neither its server nor the leader hears of it any more.
    await expect.poll(() => silent.isClosed).toBe(true);
    expect((await busy.exists("/busy"))?.ephemeralOwner).toBe(busy.sessionId);
    await busy.close();
  });

  test("a ZooKeeper server catches up from the Ensemble leader, also by a snapshot", async () => {
    const [one = 0] = APACHE;
    await group.kill([one]);
    const client = await connectToId(OURS);
    await client.create("/missed-by-apache", "few");
    await client.close();
    await group.start(apache, [one]);
    await useMembers(group.ids);
    await group.stop([one]);
    await writeMany(OURS, "/missed-by-apache/many");
    expect(await logOfStart(apache, one)).toMatch(/Getting a snapshot from leader/u);
    await useMembers(group.ids);
    await group.stop([one]);
    await rm(join(group.member(one).dataFolder, "version-2"), { recursive: true });
    await group.start(apache, [one]);
    await useMembers(group.ids);
  });

  test("a ZooKeeper server leads after kill -9 of the Ensemble leader, which then follows", async () => {
    await group.kill([OURS]);
    await group.whenServing(APACHE);
    expect(APACHE).toContain(await group.whenLed());
    await useMembers(APACHE);
    await group.start("ensemble", [OURS]);
    await useMembers(group.ids);
  });

  test("the Ensemble leader truncates uncommitted writes in a ZooKeeper server's log", async () => {
    const stale = await leaveUncommitted(apache);
    expect(await group.whenLed()).toBe(OURS);
    await useMembers(group.ids.filter((id) => id !== stale));
    expect(await logOfStart(apache, stale)).toMatch(/Truncating log to get in sync/u);
    await expectCut();
  });

  test("a ZooKeeper leader truncates uncommitted writes in the Ensemble server's log", async () => {
    expect(await leaveUncommitted("ensemble")).toBe(OURS);
    // ZooKeeper truncates a log only while nothing has been proposed in the new epoch. Otherwise it
    // sends everything.
    expect(await logOfStart("ensemble", OURS)).toMatch(
      /Truncating or replacing history.*"type":14/u,
    );
    await expectCut();
  });

  test("all three servers have all their data after kill -9", async () => {
    const before = await dumpFacts(group.connectString(OURS));
    await killAndCompareDisks(group);
    await Promise.all([group.start("ensemble", [OURS]), group.start(apache, APACHE)]);
    const after = await dumpFacts(group.connectString(OURS));
    expect(after).toEqual(before);
    await useMembers(group.ids);
  });

  test("no server has logged an error, a wrong digest or an unusual warning", async () => {
    expect(complaintsOf(group)).toEqual([]);
    expect(await unusualWarnings(group)).toEqual([]);
  });
}
