/** `--since` and `--until` read only their range, and print what a read of everything prints. */
import { randomBytes } from "node:crypto";
import { expect, onTestFinished, test, vi } from "vitest";
import { ArchiveHistory, ArchiveReader, FolderStore } from "../../src/backup/index.ts";
import { findRecentDeletions } from "../../src/backup/search/recent-deletions.ts";
import { registerBackup, registerBlame, registerInspect } from "../../src/cli/index.ts";
import { nodeFiles } from "../../src/storage/index.ts";
import { OpCode, openAcl, type Txn } from "../../src/wire/index.ts";
import { ArchivedHistory } from "../backup/support/archived-history.ts";
import { ServerHistory } from "../backup/support/server-history.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { linesOf } from "./support/run-commands.ts";

const PARTS = 25;
const PART_BYTES = 300_000;
const [ADMIN, OWNER] = [1n, 2n];

/** Writes a history, and reads it with the commands. */
interface Source {
  readonly words: Readonly<Record<"blame" | "log", readonly string[]>>;
  commit(txn: Txn, session: bigint): void;
  pause(ms: number): void;
  /** Ends a log or a segment. */
  cut(): Promise<void>;
  snapshot(): Promise<void>;
  /** The time of the last transaction. */
  now(): string;
  countBytes(add: (bytes: number) => void): { mockRestore(): void };
}

async function archive(): Promise<Source & { readonly store: FolderStore }> {
  const folder = temporaryFolder();
  const history = new ArchivedHistory(new FolderStore(folder));
  await history.addBase();
  let next = 1;
  return {
    store: history.store,
    words: { blame: ["blame", folder], log: ["backup", "log", folder] },
    commit: (txn, session) => {
      history.skewMs -= 59_000;
      history.commit(txn, session);
    },
    pause: (ms) => void (history.skewMs += ms),
    cut: () => history.addSegment(next, (next = history.payloads.length) - 1),
    snapshot: () => history.addBase(),
    now: () => new Date(history.timeMs).toISOString(),
    countBytes: (add) => {
      const read = FolderStore.prototype.read.bind(history.store);
      return vi.spyOn(FolderStore.prototype, "read").mockImplementation(async function* (name) {
        for await (const chunk of read(name)) {
          add(chunk.length);
          yield chunk;
        }
      });
    },
  };
}

async function server(): Promise<Source> {
  const history = new ServerHistory();
  const { data, log } = history;
  return {
    words: { blame: ["blame", data, "--data-log-dir", log], log: ["inspect", "log", log] },
    commit: (txn, session) => history.apply(txn, session),
    pause: (ms) => void (history.timeMs += ms),
    cut: async () => void history.roll(),
    snapshot: async () => void history.snapshot(),
    now: () => new Date(history.timeMs).toISOString(),
    countBytes: (add) => {
      const open = nodeFiles.open.bind(nodeFiles);
      return vi.spyOn(nodeFiles, "open").mockImplementation(async (...args) => {
        const opened = await open(...args);
        const read = opened.read.bind(opened);
        opened.read = async (...range) => {
          const bytes = await read(...range);
          add(bytes);
          return bytes;
        };
        return opened;
      });
    },
  };
}

function create(path: string, parentCVersion: number, ephemeral = false): Txn {
  return { type: OpCode.create, path, data: null, acl: openAcl, ephemeral, parentCVersion };
}

/** Writes two sessions with ephemeral znodes, and much else. Returns the time of each part. */
async function fill(source: Source): Promise<string[]> {
  for (const id of [ADMIN, OWNER]) source.commit({ type: OpCode.createSession, timeoutMs: 9 }, id);
  source.commit(create("/app", 2), ADMIN);
  source.commit(create("/admin-7", 3, true), ADMIN);
  source.commit(create("/app/lock", 1, true), OWNER);
  source.commit(create("/app/member", 2, true), OWNER);
  const times: string[] = [];
  let version = 0;
  for (let part = 0; part < PARTS; part++) {
    for (const data of [Buffer.alloc(0), randomBytes(PART_BYTES), Buffer.alloc(0)])
      source.commit({ type: OpCode.setData, path: "/app", data, version: ++version }, OWNER);
    times.push(source.now());
    await source.cut();
  }
  return times;
}

/** Ends the history with a small part. Returns when its deletions begin. */
async function finish(source: Source, closedPaths: string[] | null): Promise<string> {
  source.commit(create("/last", 4), ADMIN);
  source.pause(3_600_000);
  source.commit({ type: OpCode.delete, path: "/app/lock" }, ADMIN);
  const since = source.now();
  source.commit({ type: OpCode.closeSession, paths: closedPaths }, OWNER);
  source.commit({ type: OpCode.delete, path: "/app" }, ADMIN);
  await source.cut();
  return since;
}

/** Returns the result of `work`, and how many parts' worth of bytes it has read. */
async function measure<Result>(source: Source, work: () => Promise<Result>) {
  let bytes = 0;
  const spy = source.countBytes((count) => (bytes += count));
  onTestFinished(() => spy.mockRestore());
  const result = await work();
  spy.mockRestore();
  return { result, parts: bytes / PART_BYTES };
}

async function run(source: Source, command: "blame" | "log", ...options: string[]) {
  const words = [...source.words[command], "--json", ...options];
  const registers = [registerBackup, registerBlame, registerInspect];
  const { result, parts } = await measure(source, () => linesOf(registers, words));
  return { found: result.map((line) => JSON.parse(line) as Record<string, unknown>), parts };
}

const sources = [
  ["an archive", archive],
  ["a server's files", server],
] as const;

test.for(sources)("blame --since reads its range of %s, and knows the rest", async ([, open]) => {
  const source = await open();
  await fill(source);
  await source.snapshot();
  const since = await finish(source, null);
  const whole = await run(source, "blame", "/app");
  const ranged = await run(source, "blame", "/app", "--since", since);
  expect(whole.parts).toBeGreaterThan(PARTS);
  expect(ranged.parts).toBeLessThan(4);
  expect(ranged.found[0]!["deletions"]).toEqual(whole.found[0]!["deletions"]);
  const began = expect.stringMatching(/^2026-/u) as string;
  expect(ranged.found[0]!["deletions"]).toMatchObject([
    { root: "/app", ephemeralCount: 1, session: { began, ephemerals: ["/admin-7"] } },
    { root: "/app/member", session: { id: "0x2", began } },
  ]);
});

test.for(sources)("without a recent snapshot, blame reads no more of %s", async ([, open]) => {
  const source = await open();
  await fill(source);
  const since = await finish(source, ["/app/member"]);
  const { found, parts } = await run(source, "blame", "/app", "--since", since);
  expect(parts).toBeLessThan(4);
  expect(found).toMatchObject([{ deletionCount: 2, deletions: [{ root: "/app" }, {}] }]);
});

test.for(sources)("a range that cuts a deletion in %s finds all of it", async ([, open]) => {
  const source = await open();
  await fill(source);
  const times: string[] = [];
  for (const path of ["/app/lock", "/app/member", "/app"]) {
    source.commit({ type: OpCode.delete, path }, ADMIN);
    times.push(source.now());
    await source.cut();
    source.pause(50_000);
  }
  const middle = times[1]!;
  const { found, parts } = await run(source, "blame", "/", "--since", middle, "--until", middle);
  expect(found).toMatchObject([{ deletions: [{ root: "/app", nodeCount: 3 }] }]);
  expect(parts).toBeLessThan(PARTS * 0.8);
});

test.for(sources)("blame warns of a deletion that outlasts its search of %s", async ([, open]) => {
  const source = await open();
  const paths = Array.from({ length: 200 }, (_, at) => `/n${at}`);
  for (const [at, path] of paths.entries()) source.commit(create(path, at + 2), ADMIN);
  const times: string[] = [];
  for (const path of paths) {
    source.pause(9000);
    source.commit({ type: OpCode.delete, path }, ADMIN);
    if (times.push(source.now()) % 10 === 0) await source.cut();
  }
  const gapsOf = async (...options: string[]) => {
    return (await run(source, "blame", "/", ...options)).found[0]!["gaps"];
  };
  const warning = [expect.stringContaining("'/' may reach beyond the searched range")];
  expect(await gapsOf("--since", times[150]!)).toEqual(warning);
  expect(await gapsOf("--until", times[50]!)).toEqual(warning);
  expect(await gapsOf("--since", times[40]!, "--until", times[160]!)).toEqual([]);
});

test.for(sources)("the log of %s is read from --since to --until", async ([, open]) => {
  const source = await open();
  const times = await fill(source);
  const [since, until] = [times[20]!, times[22]!];
  const whole = await run(source, "log");
  const { found, parts } = await run(source, "log", "--since", since, "--until", until);
  expect(found).toHaveLength(7);
  expect(found).toEqual(
    whole.found.filter(({ time }) => String(time) >= since && String(time) <= until),
  );
  expect(parts).toBeLessThan(7);
});

test.for(sources)("a session's end without paths is completed from %s", async ([, open]) => {
  const source = await open();
  await fill(source);
  const since = await finish(source, null);
  const { found } = await run(source, "log", "--since", since, "--path", "/app/member");
  expect(found).toMatchObject([{ type: "closeSession", paths: ["/app/member"] }]);
});

test("the console's search reads its period", async () => {
  const source = await archive();
  await fill(source);
  await finish(source, ["/app/member"]);
  const history = new ArchiveHistory(await ArchiveReader.open(source.store, "demo"));
  const search = { path: "/", withinMs: 3000, limit: 8 };
  const { result, parts } = await measure(source, () => findRecentDeletions(history, search));
  expect(result).toMatchObject({ count: 1, deletions: [{ root: "/app" }] });
  expect(parts).toBeLessThan(2);
});

test("a time that the clock has passed twice is found in both places", async () => {
  const folder = temporaryFolder();
  const history = new ArchivedHistory(new FolderStore(folder));
  await history.addBase();
  for (const [index, hours] of [0, 5, 0, 0, 5].entries()) {
    history.skewMs = hours * 3_600_000;
    history.create(`/n${index}`, index + 1);
    await history.addSegment(index + 1, index + 1);
  }
  const since = new Date(history.timeMs - 3_600_000).toISOString();
  const lines = await linesOf([registerBackup], ["backup", "log", folder, "--since", since]);
  expect(lines.map((line) => /path=(\S+)/u.exec(line)?.[1])).toEqual(["/n1", "/n4"]);
});
