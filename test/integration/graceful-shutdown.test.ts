/** At every planned end of a connection, each write is answered or has no effect. */
import { expect, onTestFinished, test } from "vitest";
import type { MembershipChange } from "../../src/client/index.ts";
import { CountingWriters } from "../support/clients/counting-writers.ts";
import type { ZooCfg } from "../support/ensemble/member-layout.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { layOutReconfigurable, startListing } from "../support/ensemble/reconfiguration.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { findFreePorts } from "../support/processes/ports.ts";

/** The writers send no pings while they wait for each other to connect. */
const PATIENT = { syncLimit: 20, maxSessionTimeout: 60_000 };

async function start(count: number, config: ZooCfg = {}): Promise<TestEnsemble> {
  const group = await layOutReconfigurable(count, { ...PATIENT, ...config });
  onTestFinished(() => group.dispose());
  for (const id of group.ids) await startListing(group, id, group.ids);
  await group.whenServing();
  return group;
}

test.for(["follower", "leader"])("a %s that stops loses no answer", async (role) => {
  const group = await start(3);
  const id = role === "leader" ? await group.whenLed() : (await group.followers())[0]!;
  const writers = await CountingWriters.start(group, group.ids, 12);
  await group.stop(id);
  expect(writers.closedCount).toBe(12);
  await writers.expectAllAnswered(group.ids.filter((other) => other !== id));
});

test.for([0, 2])("a reconfiguration with %i workers loses no answer", async (workers) => {
  const group = await start(4, { "ensemble.clientWorkers": workers });
  let members = group.ids;
  /** The change is asked at the server that it concerns, so its own answer counts too. */
  const change = async (id: number, next: MembershipChange, closed: number): Promise<void> => {
    const writers = await CountingWriters.start(group, members);
    const client = await group.client(id);
    await client.reconfigure(next);
    await client.close();
    await eventually("the connections end", () => writers.closedCount >= closed);
    await group.whenLed(members);
    expect(writers.closedCount).toBe(closed);
    await writers.expectAllAnswered(members);
  };
  const follower = (await group.followers())[0]!;
  const asObserver = { add: [group.serverLine(follower, "observer")] };
  await change(follower, asObserver, 6);
  await change(follower, { add: [group.serverLine(follower, "participant")] }, 6);
  const first = await group.whenLed();
  await change(first, { add: [group.serverLine(first, "observer")] }, 0);
  await change(first, { remove: [first] }, 6);
  members = members.filter((id) => id !== first);
  const second = await group.whenLed(members);
  const writers = await CountingWriters.start(group, members);
  await (await group.client(second)).reconfigure({ remove: [second] });
  members = members.filter((id) => id !== second);
  await group.whenLed(members);
  expect(writers.closedCount).toBe(0);
  await writers.expectAllAnswered(members);
});

test("a removed follower serves until it stops, and loses no answer", async () => {
  const group = await start(3);
  const id = (await group.followers())[0]!;
  const writers = await CountingWriters.start(group, [id]);
  await (await group.client(id)).reconfigure({ remove: [id] });
  expect(writers.closedCount).toBe(0);
  await group.stop(id);
  await writers.expectAllAnswered(group.ids.filter((other) => other !== id));
});

test("a leader that cannot hand over completes its followers' writes", async () => {
  const group = await start(2);
  const leader = await group.whenLed();
  const writers = await CountingWriters.start(group, group.ids);
  await group.stop(leader);
  await group.start("ensemble", leader);
  await writers.expectAllAnswered(group.ids);
});

test("an observer loses no answer when the follower before it leaves", async () => {
  const [observerMasterPort = 0] = await findFreePorts(1);
  const layout = { observers: [4], hasOwnAddresses: true };
  const group = await layOutSteady(4, { ...PATIENT, observerMasterPort }, layout);
  onTestFinished(() => group.dispose());
  await group.start("ensemble", [1, 2, 3]);
  // The only follower that runs is the one that the observer learns from.
  const [master = 0, spare = 0] = await group.followers();
  await group.stop(spare);
  await group.start("ensemble", 4);
  await group.start("ensemble", spare);
  const writers = await CountingWriters.start(group, [4], 12);
  await group.stop(master);
  await eventually("the connections end", () => writers.closedCount === 12);
  await writers.expectAllAnswered([spare]);
  await group.start("ensemble", master);
  await group.whenServing(4);
  const next = await CountingWriters.start(group, [4], 12);
  await group.stop(await group.whenLed([1, 2, 3]));
  await next.expectAllAnswered([spare]);
});
