/** The archiver when its store is slow or unavailable, or its connection ends at a bad time. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { ArchiveLink } from "../../../src/backup/archiver/archive-link.ts";
import { joinHistory } from "../../../src/backup/archiver/join-history.ts";
import { TailLink } from "../../../src/backup/archiver/tail-link.ts";
import {
  ArchiverStatus,
  BackupError,
  Maintenance,
  createBase,
  drill,
  findRanges,
  openArchive,
  planMaintenance,
  prune,
  readTreeAt,
  runArchiver,
  verifyArchive,
} from "../../../src/backup/index.ts";
import { DataTree } from "../../../src/tree/index.ts";
import {
  JuteWriter,
  PacketType,
  formatHex,
  snapshotPieces,
  writeQuorumPacket,
} from "../../../src/wire/index.ts";
import { ModelEnsemble } from "./model-ensemble.ts";
import { ArchivedHistory, MemoryStore, START_MS } from "../../backup/support/archived-history.ts";

vi.mock("node:timers/promises", () => ({ setTimeout: () => new Promise(setImmediate) }));

const outage = new BackupError("unavailable", "503");
const forbidden = (name: string): BackupError => {
  const cause = Object.assign(new Error(), { name, $metadata: { httpStatusCode: 403 } });
  return new BackupError("unavailable", name, { cause });
};
const ignore = (): void => undefined;

function setUp() {
  const time = { nowMs: START_MS };
  const clock = { wallMs: () => time.nowMs, monotonicMs: () => time.nowMs };
  const traits = { name: "one", historyId: "one", members: ["a:1"], hasLocalSessions: false };
  const [store, source] = [new MemoryStore(), new ModelEnsemble(traits, time)];
  source.write(0);
  const read = store.read.bind(store);
  const failReads = (names: RegExp, error = outage): void => {
    store.read = (name) => {
      if (names.test(name)) throw error;
      return read(name);
    };
  };
  const latest = async () => (await readTreeAt(store, "zk", { kind: "latest" })).zxid;
  return { time, store, source, failReads, latest, options: { store, source, clock, name: "zk" } };
}

test("buffered transactions are stored after an outage that the ensemble did not survive", async () => {
  const { store, source, options, latest } = setUp();
  const create = vi.spyOn(store, "create");
  const stop = new AbortController();
  let lostCount = 0;
  await runArchiver(options, stop.signal, ({ kind }) => {
    if (kind === "archived") {
      create.mockRejectedValue(outage);
      source.write(0);
      source.stop();
      source.open = () => Promise.reject(new Error("unreachable"));
    }
    if (kind === "lost" && ++lostCount === 5) create.mockRestore();
    if (lostCount === 7) stop.abort();
  });
  expect(await latest()).toBe(source.last.zxid);
});

test("a write that hangs is reported within a minute, until it completes", async () => {
  const { store, source, options, latest } = setUp();
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const [status, stop] = [new ArchiverStatus(store, options.clock), new AbortController()];
  const create = store.create.bind(store);
  let during: object | undefined;
  await runArchiver(options, stop.signal, (event) => {
    status.receive(event);
    if (event.kind !== "archived") return;
    if (during !== undefined) {
      stop.abort();
      return;
    }
    source.write(0);
    vi.spyOn(store, "create").mockImplementationOnce((name, content) => {
      vi.advanceTimersByTime(45_000);
      during = status.report();
      return create(name, content);
    });
  });
  expect(during).toMatchObject({
    following: false,
    writeFailing: true,
    problems: [expect.stringContaining("Still waiting")],
  });
  expect([status.isFollowing, await latest()]).toEqual([true, source.last.zxid]);
});

test.each([true, false])(
  "a base backup that has arrived is reported until its write ends (outage: %s)",
  async (isDown) => {
    const { store, options } = setUp();
    const [status, stop] = [new ArchiverStatus(store, options.clock), new AbortController()];
    const create = store.create.bind(store);
    let during: object | undefined;
    vi.spyOn(store, "create").mockImplementation((name, content) => {
      if (!name.endsWith("manifest.json")) return create(name, content);
      during = status.report();
      return isDown ? Promise.reject(outage) : create(name, content);
    });
    await runArchiver(options, stop.signal, (event) => {
      status.receive(event);
      if (event.kind === (isDown ? "lost" : "archived")) stop.abort();
    });
    expect(during).toMatchObject({ following: false, storingBase: true });
    expect(status.report()).not.toHaveProperty("storingBase");
  },
);

test.each([true, false])(
  "a stop fails only with unstored transactions (outage: %s)",
  async (isDown) => {
    const { store, source, options, latest } = setUp();
    const stop = new AbortController();
    const failure = await runArchiver(options, stop.signal, (event) => {
      if (event.kind !== "archived") return;
      if (isDown) vi.spyOn(store, "create").mockRejectedValue(outage);
      source.write(0);
      stop.abort();
    }).catch(String);
    const lost = `after ${formatHex(await latest())} could not be stored`;
    expect(failure).toEqual(isDown ? expect.stringContaining(lost) : undefined);
  },
);

test("a backup that waits says why, once for each reason", async () => {
  const { store, source, options } = setUp();
  vi.spyOn(store, "listFolders").mockRejectedValueOnce(outage).mockRejectedValueOnce(outage);
  vi.spyOn(source, "open").mockRejectedValueOnce(new BackupError("refused", "No leader\nRetry"));
  const said: string[] = [];
  await createBase({ ...options, onWait: (sentence) => said.push(sentence) }, 120_000);
  expect(said).toEqual(["503. Retrying for up to 2 min", "No leader. Retrying for up to 2 min"]);
});

test("a base that has arrived in full, and what follows it, outlive the connection", async () => {
  const { store, source, options, latest } = setUp();
  const create = store.create.bind(store);
  store.create = (name, content) => {
    if (name.includes("/log.")) {
      source.write(0);
      source.stop();
    }
    return create(name, content);
  };
  const { link } = await joinHistory(options, { wantsBase: false });
  await link.segments.flush();
  expect(await latest()).toBe(source.last.zxid);
});

test("a catch-up pauses for the store, and a live stream does not", async () => {
  const { store, source, options } = setUp();
  const tail = { ...(await source.open()), follow: ignore, setPaused: vi.fn() };
  const lineage = { origin: tail.leader, follows: 0n, latestMs: 0 };
  const tools = { ...options, touch: () => source.touch() };
  const link = new ArchiveLink(tail, { store, ensemble: "zk", lastZxid: 0n, lineage }, tools);
  const large = Buffer.concat([source.last.payload!], 20_000_000);
  link.started("continues", 0n);
  link.committed(0n, large);
  expect(link.resume()).toBe(true);
  link.reached(0n);
  link.committed(0n, large);
  expect(tail.setPaused.mock.calls).toEqual([[true], [false]]);
});

test("reading resumes if the last chunk of a snapshot meets backpressure", async () => {
  const writer = new JuteWriter(64);
  writeQuorumPacket(writer, { type: PacketType.snap, zxid: 0n, data: null, authInfo: null });
  const body = Array.from(
    snapshotPieces(new DataTree(), () => 1024),
    (piece) => Buffer.from(piece),
  );
  const bytes = Buffer.concat([writer.takeCopy(), ...body]);
  const server = createServer((peer) => peer.on("error", ignore).resume().write(bytes));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const link = new TailLink(1n, (connected) => socket.once("connect", connected));
  const opened = link.open([], 60_000).catch(ignore);
  onTestFinished(async () => {
    socket.destroy();
    await Promise.all([opened, once(server.close(), "close")]);
  });
  await new Promise<void>((end) => {
    const snapshot = () => ({ write: () => false, onDrain: ignore, node: ignore, end });
    link.follow(null, {
      started: ignore,
      offered: ignore,
      committed: ignore,
      reached: ignore,
      snapshot,
    });
  });
  expect(socket.isPaused()).toBe(false);
});

test("a scheduled base backup obeys the stop signal", async () => {
  const { store, source, options } = setUp();
  const times = { schedule: null, baseAfter: 1, retention: null };
  const keys = { recipient: [], identity: [] };
  const plan = planMaintenance(options, { ...times, archive: "", keys, source });
  await expect(plan.createBase(AbortSignal.abort())).rejects.toThrow();
  expect(store.objects.size).toBe(0);
});

test("an unavailable origin fails the attempt, unless a newer history matches", async () => {
  const { source, options, failReads } = setUp();
  await createBase(options);
  const copy = { ...options, source: source.copy({ ...source.traits, members: ["b:1"] }) };
  failReads(/^zk\/seen/u);
  await expect(createBase(copy)).rejects.toBe(outage);
  failReads(/^$/u);
  expect((await createBase(copy)).ensemble).toBe("zk~2");
  failReads(/^zk\//u);
  expect((await createBase(copy)).ensemble).toBe("zk~2");
});

test("a merge between two pages of a listing shows no gap", async () => {
  const history = new ArchivedHistory();
  for (let count = 1; count <= 6; count++) {
    history.create(`/n${count}`, count);
    await (count === 1 ? history.addBase() : history.addSegment(count, count));
  }
  const { store } = history;
  const firstPage = (await store.list("demo/log")).slice(0, 2);
  await drill(store, "demo", { nowMs: START_MS });
  const torn = [
    ...(await store.list("demo/base")),
    ...firstPage,
    ...(await store.list("demo", firstPage[1]!.name)),
  ];
  vi.spyOn(store, "list").mockResolvedValueOnce(torn);
  expect(findRanges(await openArchive(store, "demo"))).toHaveLength(1);
});

test.each([{ code: "ENOSPC" }, { name: "QuotaExceeded" }, { $metadata: { httpStatusCode: 507 } }])(
  "a full store (%j) is pruned at once, and the next run records that",
  async (fields) => {
    const { store, options } = setUp();
    for (let count = 0; count < 2; count++) await createBase(options);
    const full = new BackupError("unavailable", "full", {
      cause: Object.assign(new Error(), fields),
    });
    const create = vi.spyOn(store, "create").mockRejectedValue(full);
    const retention = { keepMs: null, daily: 0, weekly: 0, monthly: 0 };
    const run = () => prune(store, "zk", { nowMs: START_MS, retention, graceMs: 1000 });
    expect((await run()).removedCount).toBe(3);
    create.mockRestore();
    await run();
    expect(await verifyArchive(store, "zk", ignore)).toEqual([]);
  },
);

test("an archiver that starts on a full store prunes it to make room for a base backup", async () => {
  const { store, source, options, latest } = setUp();
  for (let count = 0; count < 3; count++) await createBase(options);
  source.write(0);
  source.purged = source.log.length - 1;
  const [create, quota] = [store.create.bind(store), store.objects.size];
  store.create = (name, content) =>
    store.objects.size < quota ? create(name, content) : Promise.reject(forbidden("QuotaExceeded"));
  const status = new ArchiverStatus(store, options.clock);
  const retention = { keepMs: null, daily: 0, weekly: 0, monthly: 0 };
  const plan = { ...options, schedule: null, baseAfter: 1000, retention, drill: null };
  const upkeep = new Maintenance(
    { ...plan, createBase: () => createBase(options) },
    status,
    ignore,
  );
  const attempt = (stop = new AbortController()) =>
    runArchiver(options, stop.signal, (event) => {
      status.receive(event);
      stop.abort();
    });
  await attempt();
  await upkeep.tick(new AbortController().signal);
  await attempt();
  expect(await latest()).toBe(source.last.zxid);
});

test("a slow catch-up reports its lag, and is not ready before it ends", async () => {
  const { time, store, source, options } = setUp();
  await createBase(options);
  source.write(0);
  const { zxid, payload, timeMs } = source.last;
  time.nowMs += 3_600_000;
  const steps: (() => void)[] = [];
  const open = source.open.bind(source);
  source.open = async () => {
    const tail = await open();
    const follow: typeof tail.follow = (from, receiver) => {
      if (!(receiver instanceof ArchiveLink)) {
        tail.follow(from, receiver);
        return;
      }
      receiver.started("continues", zxid);
      steps.push(
        () => receiver.committed(zxid, payload!),
        () => receiver.reached(zxid),
      );
    };
    return { ...tail, follow };
  };
  const status = new ArchiverStatus(store, options.clock);
  status.receive({ kind: "following", ensemble: "zk", from: null });
  await status.refresh();
  const stop = new AbortController();
  const seen: unknown[] = [];
  await runArchiver(options, stop.signal, (event) => {
    status.receive(event);
    if (event.kind !== "archived") return;
    seen.push([status.lagSeconds, status.findProblems().length]);
    if (steps.length === 0) stop.abort();
    steps.shift()?.();
  });
  expect(seen).toEqual([
    [null, 1],
    [(time.nowMs - timeMs) / 1000, 1],
    [0, 0],
  ]);
});

test.each([/^zk\/seen/u, /^zk\/base/u, /^zk\//u])(
  "denied access to %s blocks only the ensemble that can continue that history",
  async (names) => {
    const { time, source, options, failReads } = setUp();
    await createBase(options);
    const rebuilt = new ModelEnsemble({ ...source.traits, historyId: "two" }, time);
    for (let count = 0; count < 9; count++) rebuilt.write(0);
    rebuilt.purged = rebuilt.log.length - 1;
    failReads(names);
    await expect(createBase({ ...options, source: rebuilt })).rejects.toThrow("503");
    failReads(names, forbidden("AccessDenied"));
    await expect(createBase(options)).rejects.toThrow("AccessDenied");
    const { ensemble, notices } = await createBase({ ...options, source: rebuilt });
    expect([ensemble, notices[0]]).toEqual(["zk~2", expect.stringContaining("AccessDenied")]);
  },
);

test("a new history never reuses a directory whose only manifest is corrupt", async () => {
  const { store, options } = setUp();
  await new ArchivedHistory(store, "zk").addBase();
  for (const name of store.objects.keys()) {
    if (name.endsWith("manifest.json")) store.objects.set(name, Buffer.from("{"));
  }
  await createBase(options);
  expect(await store.listFolders()).toEqual(["zk", "zk~2"]);
});

test.each([
  [null, "zk"],
  ["The ensemble diverged", undefined],
])("a full store is pruned only after the snapshot's proof: %s", async (reason, pruned) => {
  const { store, source, options } = setUp();
  store.create = () => Promise.reject(forbidden("QuotaExceeded"));
  const tail = { ...(await source.open()), follow: ignore };
  const lineage = { origin: tail.leader, follows: 0n, latestMs: 0 };
  const earlier = { zxid: 0n, stamps: null, end: { zxid: 0n, timeMs: 0 }, latestMs: 0 };
  const proof = { earlier, evaluate: () => reason };
  const tools = { ...options, touch: () => Promise.resolve() };
  const link = new ArchiveLink(
    tail,
    { store, ensemble: "zk", lastZxid: null, lineage, proof },
    tools,
  );
  const failure = link.ready.catch((error: unknown) => error as { ensemble?: string });
  link.started("snapshot", 1n);
  const [body, resume] = [link.snapshot(), vi.fn()];
  body.onDrain(resume);
  await new Promise(setImmediate);
  body.end();
  expect({ ensemble: undefined, ...(await failure) }).toMatchObject({ ensemble: pruned });
  expect(resume).toHaveBeenCalled();
});

test.each([
  { purge: "never", rangeCount: 1 },
  { purge: "before it connects", rangeCount: 3 },
  { purge: "while it connects", rangeCount: 3 },
])("base backups during an archiver's outage: %j", async ({ purge, rangeCount }) => {
  const { store, source, options, latest } = setUp();
  const archiveOneWrite = async () => {
    const { link, base } = await joinHistory(options, { wantsBase: false });
    source.write(0);
    await link.segments.flush();
    link.close(new Error("stopped"));
    return base;
  };
  await archiveOneWrite();
  let beforeBase = 0;
  for (let count = 0; count < 2; count++) {
    for (let write = 0; write < 3; write++) source.write(0);
    beforeBase = source.log.length - 1;
    await createBase(options);
  }
  if (purge === "before it connects") source.purged = beforeBase;
  const open = source.open.bind(source);
  source.open = async () => {
    const tail = await open();
    const follow: typeof tail.follow = (from, receiver) => {
      if (purge !== "never" && receiver instanceof ArchiveLink) source.purged = beforeBase;
      tail.follow(from, receiver);
    };
    return { ...tail, follow };
  };
  expect(await archiveOneWrite()).toBeNull();
  expect(findRanges(await openArchive(store, "zk"))).toHaveLength(rangeCount);
  expect(await latest()).toBe(source.last.zxid);
  expect(await verifyArchive(store, "zk", ignore)).toEqual([]);
});
