/** Faults of the ensemble, during which a system must go on working. */
import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "vitest";
import { registerAdminCommands } from "../../../src/cli/admin/command.ts";
import type { EnsembleClient } from "../../../src/index.ts";
import { linesOf } from "../../cli/support/run-commands.ts";
import { askFourLetterWord } from "../../support/clients/four-letter-word.ts";
import type { Stage } from "./support.ts";

interface Workload {
  /** One piece of the system's work, which also checks earlier ones. It must never fail. */
  readonly job: () => Promise<unknown>;
  /** Ephemeral znodes, or their parents, that must stay the same. */
  readonly kept: readonly string[];
  /** @default true */
  readonly killsLeader?: boolean;
}

type Job = Pick<Workload, "job">;

/** A killed leader, wherever the system is connected, and a rolling restart. */
export function putThrough(stage: Stage, workload: Workload): Promise<void> {
  return keepingSessions(stage, workload, async () => {
    if (workload.killsLeader !== false) await killLeader(stage, workload);
    await restartAll(stage, workload);
  });
}

/** Another server is killed as leader, and then the system's own server pauses as leader. */
export function keepConnected(stage: Stage, workload: Workload): Promise<void> {
  const { ensemble } = stage;
  return keepingSessions(stage, workload, async () => {
    const before = await mainConnection(stage, workload);
    const { id } = before;
    await makeLeader(stage, (id % 3) + 1);
    await killLeader(stage, workload);
    await makeLeader(stage, id);
    const neighbour = await ensemble.client(id);
    await during(workload, async () => {
      // Just before a heartbeat, a 10 s session has only 3.3 s left of its read timeout.
      await nextHeartbeat(ensemble.clientPort(id), before.address);
      await neighbour.sync();
      await ensemble.pause(id);
      // The deposed leader finds a write waiting, even if the system is idle.
      const others = ensemble.ids.filter((other) => other !== id);
      const deposed = Promise.all([sleep(3_000), ensemble.whenLed(others)]);
      await Promise.all([neighbour.setData("/", ""), deposed.then(() => ensemble.resume(id))]);
    });
    await neighbour.close();
    expect(await mainConnection(stage, workload)).toEqual(before);
  });
}

/** The system's own server is killed as leader, and then all servers restart. */
export async function disconnect(stage: Stage, workload: Workload): Promise<void> {
  await makeLeader(stage, (await mainConnection(stage, workload)).id);
  await killLeader(stage, workload);
  await restartAll(stage, workload);
}

export async function putThroughAll(stage: Stage, workload: Workload): Promise<void> {
  await keepConnected(stage, workload);
  await keepingSessions(stage, workload, () => disconnect(stage, workload));
}

async function keepingSessions(
  { client }: Stage,
  { job, kept }: Workload,
  faults: () => Promise<void>,
) {
  await job();
  const before = await ownersOf(client, kept);
  expect(before.length).toBeGreaterThanOrEqual(kept.length);
  await faults();
  expect(await ownersOf(client, kept)).toEqual(before);
}

/** Repeats the job during a step, and waits for a whole one after it. */
export async function during({ job }: Job, step: () => Promise<unknown>): Promise<void> {
  let isOver = false;
  const working = async (): Promise<void> => {
    while (!isOver) await job();
    await job();
  };
  const stepping = step().finally(() => (isOver = true));
  await Promise.all([working(), stepping]).finally(() => stepping);
}

async function nextHeartbeat(port: number, address: string): Promise<void> {
  const sent = async () => {
    const lines = (await askFourLetterWord("127.0.0.1", port, "stat")).split("\n");
    const line = lines.find((one) => one.includes(`/${address}[`));
    return Number(/sent=(\d+)/u.exec(line ?? "")?.[1]);
  };
  const count = await sent();
  await expect.poll(sent).toBeGreaterThan(count);
}

export async function killLeader({ ensemble }: Stage, workload: Job): Promise<void> {
  const killed = await ensemble.whenLed();
  await during(workload, () => ensemble.kill(killed));
  await ensemble.start("ensemble", killed);
}

export async function restartAll({ ensemble }: Stage, workload: Job): Promise<void> {
  for (const id of [...(await ensemble.followers()), await ensemble.whenLed()]) {
    await during(workload, async () => {
      await ensemble.stop(id);
      await ensemble.start("ensemble", id);
    });
  }
}

async function runAdmin({ ensemble }: Stage, ...words: string[]): Promise<string> {
  await ensemble.whenServing();
  const line = [...words, "-s", ensemble.connectString(), "-t", "60s", "--json"];
  return (await linesOf([registerAdminCommands], line)).join();
}

export async function makeLeader(stage: Stage, id: number): Promise<void> {
  if ((await stage.ensemble.whenLed()) !== id)
    await runAdmin(stage, "transfer-leader", "--to", `${id}`);
  await stage.ensemble.whenLed([id]);
}

/** The main session owns the oldest ephemeral znode at the first kept path. */
async function mainConnection(stage: Stage, { kept }: Workload) {
  const [oldest] = await ownersOf(stage.client, kept.slice(0, 1));
  const session = `0x${oldest.owner.toString(16)}`;
  const text = await runAdmin(stage, "sessions", session);
  const { sessions } = JSON.parse(text) as { sessions: [{ serverId: number; address: string }] };
  const [{ serverId, address }] = sessions;
  expect(address).toMatch(/:\d+$/u);
  return { id: serverId, address };
}

async function ownersOf(client: EnsembleClient, paths: readonly string[]) {
  await client.sync();
  const found = paths.map(async (path) => {
    const children = [...(await client.getChildrenWithData(path))];
    const nodes = [["", await client.getData(path)] as const, ...children];
    return nodes
      .filter(([, { stat }]) => stat.ephemeralOwner !== 0n)
      .map(([name, { stat }]) => ({ path, name, czxid: stat.czxid, owner: stat.ephemeralOwner }));
  });
  return (await Promise.all(found)).flat().sort((a, b) => Number(a.czxid - b.czxid));
}
