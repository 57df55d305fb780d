/**
 * Replaces each reply of a backup, a restore and a prune in turn. The outcome must be the right
 * data, or a failure that blames the store and not the archive.
 */
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { FailedBaseError } from "../../src/backup/archiver/archive-link.ts";
import { joinHistory } from "../../src/backup/archiver/join-history.ts";
import { openStore, prune, readForRestore, readTreeAt } from "../../src/backup/index.ts";
import { PART_BYTES } from "../../src/backup/stores/bucket-parts.ts";
import { listNames, readWhole, type ArchiveStore } from "../../src/backup/stores/store.ts";
import { ArchivedHistory, MemoryStore, START_MS } from "../backup/support/archived-history.ts";
import { ModelEnsemble } from "../sim/archives/model-ensemble.ts";
import { stubCloudEnvironment, type Emulator } from "./support/cloud-emulators.ts";
import { SERVICES } from "./support/cloud-services.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { StoreProxy } from "./support/store-proxy.ts";

vi.mock("node:timers/promises", () => ({ setTimeout: () => new Promise(setImmediate) }));

interface Fault {
  /** Answers in place of the store. */
  readonly answer?: (response: ServerResponse) => unknown;
  /** Spoils the reply to a request that the store has served. */
  readonly spoil?: (response: ServerResponse, body: Buffer) => unknown;
}

const STATUSES = [400, 401, 403, 404, 409, 412, 429, 500, 503];
const half = (body: Buffer): Buffer => body.subarray(0, body.length >> 1);
const FAULTS: (readonly [string, Fault])[] = [
  ...STATUSES.map((status): [string, Fault] => [
    `status ${status}`,
    { answer: (to) => to.writeHead(status).end() },
  ]),
  ["an empty 200", { answer: (to) => to.setHeader("etag", '"5f3a"').end() }],
  ["a truncated body", { spoil: (to, body) => to.end(half(body)) }],
  ["a reset", { spoil: (to) => to.destroy() }],
];
const LATEST = { kind: "latest" } as const;

const folder = mkdtempSync(path.join(tmpdir(), "ensemble-sweep-"));
let proxy: StoreProxy;
let locate: () => Promise<string>;

beforeAll(stubCloudEnvironment);
afterAll(() => rmSync(folder, { recursive: true }));

/** Runs work under a fault. Returns null if it reports that the store is unavailable. */
type Attempt = <T>(work: () => Promise<T>) => Promise<T | null>;

function inject(index: number, { answer, spoil }: Fault): void {
  let target: IncomingMessage | undefined;
  proxy.requests.length = 0;
  proxy.fault = (request, response) => {
    if (proxy.requests.length !== index + 1) return false;
    target = request;
    // Without a length, a truncated body is still well terminated.
    if (answer === undefined) proxy.dropped = "content-length";
    else request.resume().once("end", () => answer(response));
    return answer !== undefined;
  };
  proxy.intercept = (reply, response) => {
    if (response.req !== target) return false;
    proxy.dropped = "";
    reply.toArray().then(
      (chunks: Buffer[]) => spoil?.(response, Buffer.concat(chunks)),
      () => response.destroy(),
    );
    return true;
  };
}

/** Runs a trial without a fault, and then with each fault at each request. Returns a summary. */
async function sweep(trial: (attempt: Attempt) => Promise<void>): Promise<string> {
  let [requestCount, failedCount] = [0, 0];
  await trial((work) => {
    proxy.requests.length = 0;
    return work().finally(() => (requestCount = proxy.requests.length));
  });
  for (let index = 0; index < requestCount; index++) {
    for (const [name, fault] of FAULTS) {
      await trial(async (work) => {
        inject(index, fault);
        const result = await work().catch((error: unknown) => {
          expect(error, String(error)).toMatchObject({ code: "unavailable" });
          failedCount += 1;
          return null;
        });
        proxy.fault = () => false;
        proxy.dropped = "";
        expect(proxy.requests.length).toBeLessThan(3 * requestCount + 5);
        return result;
      }).catch((error: unknown) => {
        throw new Error(`After ${name} for ${proxy.requests[index]}`, { cause: error });
      });
    }
  }
  return `${requestCount} requests, ${requestCount * FAULTS.length} faults, ${failedCount} reported`;
}

/** Two base backups, each followed by a segment. */
async function makeHistory(): Promise<ArchivedHistory> {
  const history = new ArchivedHistory();
  history.create("/1", 1);
  for (const number of [2, 3]) {
    await history.addBase();
    history.create(`/${number}`, number);
    await history.addSegment(number, number);
  }
  return history;
}

async function copy(from: ArchiveStore, to: ArchiveStore, names?: string[]): Promise<ArchiveStore> {
  await Promise.all(
    (names ?? (await listNames(from, ""))).map((name) => to.create(name, from.read(name))),
  );
  return to;
}

const open = async () => openStore(await locate(), {}, { patienceMs: 0 });

async function sweepBackup(): Promise<string> {
  const clock = { wallMs: () => START_MS, monotonicMs: () => 0 };
  const traits = { name: "one", historyId: "one", members: ["a:1"], hasLocalSessions: false };
  return sweep(async (attempt) => {
    const [store, source] = [await open(), new ModelEnsemble(traits, { nowMs: START_MS })];
    source.write(0);
    const isDone = await attempt(async () => {
      const { link } = await joinHistory(
        { store, source, clock, name: "zk" },
        { wantsBase: true },
      ).catch((error: unknown) => {
        throw error instanceof FailedBaseError ? error.cause : error;
      });
      source.write(0);
      // The buffer must outlast a failure.
      await link.segments.flush().catch(() => link.segments.flush());
      return true;
    });
    source.stop();
    if (isDone === null) return;
    const { tree } = await readTreeAt(await copy(store, new MemoryStore()), "zk", LATEST);
    expect([tree.lastProcessedZxid, tree.digest]).toEqual([source.last.zxid, source.last.digest]);
  });
}

async function sweepParts(): Promise<string> {
  const [store, content] = [await open(), randomBytes(PART_BYTES + 1)];
  await store.create("a/0", []);
  return sweep(async (attempt) => {
    const isNew = await attempt(() => store.create("a/1", [content]));
    if (isNew !== null) expect(isNew && (await readWhole(store, "a/1")).equals(content)).toBe(true);
    await store.remove("a/1");
  });
}

async function sweepRestore(): Promise<string> {
  const history = await makeHistory();
  const store = await copy(history.store, await open());
  return sweep(async (attempt) => {
    const read = await attempt(() => readForRestore(store, "demo", LATEST));
    if (read !== null) expect(read.tree.digest).toBe(history.tree.digest);
  });
}

async function sweepPrune(): Promise<string> {
  const history = await makeHistory();
  const store = await copy(history.store, await open());
  const retention = { keepMs: null, daily: 0, weekly: 0, monthly: 0 };
  const options = { nowMs: history.timeMs, retention, graceMs: 0 };
  const all = await listNames(store, "");
  let expired: string[] | undefined;
  return sweep(async (attempt) => {
    const result = await attempt(async () => {
      const pruned = await prune(store, "demo", options);
      if (pruned.refusal !== undefined) throw pruned.refusal;
      return pruned;
    });
    const left = await listNames(store, "");
    const gone = all.filter((name) => !left.includes(name));
    await copy(history.store, store, gone);
    for (const name of left) if (!all.includes(name)) await store.remove(name);
    expired ??= gone;
    expect(expired).not.toEqual([]);
    expect(expired).toEqual(expect.arrayContaining(gone));
    if (result !== null) expect(result.removedCount).toBe(gone.length);
  });
}

for (const [name, service] of Object.entries(SERVICES)) {
  await describeWithPeers(name, service.installs, () => {
    let emulator: Emulator;
    // Emulators slow down with each object that they hold.
    beforeEach(async () => {
      emulator = await service.start(mkdtempSync(path.join(folder, name)));
      proxy = new StoreProxy();
      const endpoint = await proxy.start(emulator.endpoint, service.shorten);
      locate = () => service.locate(endpoint);
    });
    afterEach(async () => {
      proxy.stop();
      await emulator.stop();
    });
    test.for([
      ["a backup", sweepBackup],
      ["an upload in parts", sweepParts],
      ["a restore", sweepRestore],
      ["a prune", sweepPrune],
    ] as const)("%s is right or fails", { timeout: 300_000 }, async ([, run], { annotate }) => {
      await annotate(await run());
    });
  });
}
