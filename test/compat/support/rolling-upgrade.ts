/**
 * Three servers go from a release to today's code one by one, and back, while clients write. Needs
 * git, tar and that commit in the clone.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished } from "vitest";
import type { EnsembleClient } from "../../../src/client/index.ts";
import { unpack } from "../../promises/support/unpack.ts";
import { expectSameTrees } from "../../support/checks/mixed-use.ts";
import { killAndCompareDisks } from "../../support/checks/same-state.ts";
import { layOutSteady } from "../../support/ensemble/presets.ts";
import { untilPasswords, wantPasswords } from "../../support/ensemble/session-passwords.ts";
import { ENTRY_POINT } from "../../support/entry-point.ts";
import { eventually } from "../../support/eventually.ts";

const IN_FLIGHT = 8;
/** Acknowledged creations of each client between two steps. */
const WRITES_PER_STEP = 100;

/** A client that keeps writes in flight, and notes which were acknowledged. */
class Writer {
  readonly client: EnsembleClient;
  readonly root: string;
  readonly created: string[] = [];
  /** Acknowledged changes of the root's data. */
  changeCount = 0;
  /** Every error but a lost connection. */
  readonly errors: unknown[] = [];
  #isStopped = false;
  #count = 0;
  #lanes: Promise<void>[] = [];

  constructor(client: EnsembleClient, root: string) {
    this.client = client;
    this.root = root;
  }

  async start(): Promise<void> {
    await this.client.create(this.root);
    await this.client.create(`${this.root}/alive`, "", { mode: "ephemeral" });
    this.#lanes = Array.from({ length: IN_FLIGHT }, () => this.#run());
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#lanes);
  }

  async #run(): Promise<void> {
    while (!this.#isStopped && this.errors.length === 0) {
      const name = `n${this.#count++}`;
      await Promise.all([
        this.#attempt(async () => {
          await this.client.create(`${this.root}/${name}`, name);
          this.created.push(name);
        }),
        this.#attempt(async () => {
          await this.client.setData(this.root, name);
          this.changeCount += 1;
        }),
      ]);
      await sleep(40);
    }
  }

  async #attempt(write: () => Promise<void>): Promise<void> {
    try {
      await write();
    } catch (error) {
      if ((error as { code?: unknown }).code !== "connectionLoss") this.errors.push(error);
    }
  }
}

/** Lays out three servers. Each runs the release, unless `entries` has another program for it. */
async function layOut(commit: string) {
  const folder = mkdtempSync(path.join(tmpdir(), "ensemble-release-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const release = unpack(commit, folder).entry;
  const entries = new Map<number, string>();
  const group = await layOutSteady(
    3,
    { maxSessionTimeout: 180_000, snapCount: 5000 },
    {
      clientOptions: { sessionTimeoutMs: 180_000 },
      argsOf: ({ id, zooCfgPath }) => [entries.get(id) ?? release, "server", zooCfgPath],
    },
  );
  onTestFinished(() => group.dispose());
  return { group, release, entries };
}

/** Rolls a new ensemble back without preparing its session passwords, and upgrades it at once. */
export async function rollBackUnprepared(commit: string): Promise<void> {
  const { group, release, entries } = await layOut(commit);
  const clients: EnsembleClient[] = [];
  const owners = new Map<string, bigint>();
  const addClient = async (): Promise<void> => {
    const client = await group.client();
    clients.push(client);
    owners.set(
      await client.create(`/${clients.length}`, "", { mode: "ephemeral" }),
      client.sessionId,
    );
  };
  const expectSessions = async (): Promise<void> => {
    for (const [at, [name, sessionId]] of [...owners].entries()) {
      expect((await clients[at]!.exists(name))?.ephemeralOwner).toBe(sessionId);
      expect(clients[at]!.sessionId).toBe(sessionId);
    }
  };
  for (const id of group.ids) entries.set(id, ENTRY_POINT);
  await group.start("ensemble");
  for (let count = 0; count < 6; count++) await addClient();
  for (const id of group.ids.toReversed()) {
    await group.stop(id);
    entries.set(id, release);
    await group.start("ensemble", id);
  }
  await expectSessions();
  await addClient();
  await group.stop();
  for (const id of group.ids) entries.set(id, ENTRY_POINT);
  await group.start("ensemble");
  await untilPasswords(group, "keyed");
  await expectSessions();
}

export async function rollFromAndBack(commit: string): Promise<void> {
  const { group, release, entries } = await layOut(commit);
  await group.start("ensemble");
  // One client stays with each server, so that each kind of link carries requests. One moves.
  const writers: Writer[] = [];
  for (const ids of [...group.ids, group.ids]) {
    writers.push(new Writer(await group.client(ids), `/writer-${writers.length}`));
  }
  onTestFinished(() => {
    for (const writer of writers) void writer.stop();
  });
  for (const writer of writers) await writer.start();
  const sessionIds = writers.map(({ client }) => client.sessionId);

  const untilAllHaveWritten = async (): Promise<void> => {
    const goals = writers.map(({ created }) => created.length + WRITES_PER_STEP);
    const isDone = ({ created, errors }: Writer, at: number): boolean =>
      errors.length > 0 || created.length >= goals[at]!;
    await eventually("all clients write", () => writers.every(isDone));
    expect(writers.flatMap(({ errors }) => errors)).toEqual([]);
  };

  await untilAllHaveWritten();
  for (const entry of [ENTRY_POINT, release]) {
    if (entry === release) {
      await untilPasswords(group, "keyed");
      // A client that knows only one server cannot get another password after that is rolled back.
      await wantPasswords(group, "zookeeper");
    }
    // The leader goes last, so that it has followers of both versions, and then of the other only.
    const leader = await group.whenLed();
    const order = [...group.ids.filter((id) => id !== leader), leader];
    for (const id of order) {
      await (id === order[0] ? group.kill(id) : group.stop(id));
      entries.set(id, entry);
      await group.start("ensemble", id);
      await untilAllHaveWritten();
    }
  }
  await Promise.all(writers.map((writer) => writer.stop()));

  for (const [at, { client, root, created, changeCount, errors }] of writers.entries()) {
    expect(errors).toEqual([]);
    expect(client.sessionId).toBe(sessionIds[at]);
    await client.sync(root);
    const present = new Set((await client.getChildren(root)).children);
    expect(created.filter((name) => !present.has(name))).toEqual([]);
    expect((await client.exists(root))?.version).toBeGreaterThanOrEqual(changeCount);
    expect((await client.exists(`${root}/alive`))?.ephemeralOwner).toBe(sessionIds[at]);
  }
  await expectSameTrees(group, group.ids);
  const messages = group.ids
    .flatMap((id) => group.log(id))
    // The release takes the check of its id for an invalid greeting.
    .filter(({ reason }) => reason !== "Cannot decode greeting: address length -1")
    .map(({ message }) => message);
  expect(
    messages.filter((message) => /digest|invalid data|bad (?:bytes|packet)/iu.test(message)),
  ).toEqual([]);
  await killAndCompareDisks(group);
}
