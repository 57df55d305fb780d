/** Fails or cancels each file system call of a restore and of the directory store in turn. */
import { chmodSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { describe, expect, test } from "vitest";
import { BackupError, openStore } from "../../src/backup/index.ts";
import { restoreInto } from "../../src/backup/restore/restore-into.ts";
import { readServerForRestore } from "../../src/backup/restore/restore-server.ts";
import { restore, type Restored } from "../../src/backup/restore/restore.ts";
import { createIdentity } from "../../src/backup/stores/seal-keys.ts";
import { listNames, readWhole } from "../../src/backup/stores/store.ts";
import { nullLogger } from "../../src/base/index.ts";
import { SWITCH_GUARD_NAME, noKeys } from "../../src/storage/index.ts";
import { writeAtomically } from "../../src/system/files/index.ts";
import { takeKernelLock } from "../../src/system/files/kernel-lock.ts";
import { contentBelow, withFailingCalls, type FailsCall } from "../support/failing-calls.ts";
import { SLOW, sampled } from "../support/scale.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { BEGIN_MS, ServerHistory } from "./support/server-history.ts";

type Content = Record<string, string>;
type Mode = "transient" | "permanent" | "cancel";

const never = (): boolean => false;

function failAt(at: number, mode: Mode, stop?: AbortController): FailsCall {
  return (_, number) => {
    if (mode === "cancel" && number === at) stop?.abort();
    return mode === "transient" ? number === at : mode === "permanent" && number >= at;
  };
}

function pick(content: Content, names: RegExp): Content {
  return Object.fromEntries(Object.entries(content).filter(([name]) => names.test(name)));
}

function reset(root: string, wanted: Content): void {
  const found = contentBelow(root);
  for (const name of Object.keys(found)) {
    if (!(name in wanted)) rmSync(root + name, { recursive: true, force: true });
  }
  for (const [name, content] of Object.entries(wanted)) {
    if (found[name] === content) continue;
    if (content === "directory") mkdirSync(root + name);
    else writeFileSync(root + name, content, "hex");
  }
}

/** Returns the content without the files of locks, which must be free. */
function unlockedContent(root: string, where: string): Content {
  const content = contentBelow(root);
  for (const name of Object.keys(pick(content, /\.guard$/u))) {
    const lock = takeKernelLock(root + name);
    expect(lock, where).not.toBe("taken");
    if (typeof lock !== "string") lock.release();
  }
  return pick(content, /^(?!.*ensemble\.lock)/u);
}

/** The files that a server reads. */
const LIVE = /^\/\w+\/version-2\/\w/u;

/** Samples permanent failures and cancellations, unless FULL_SWEEP=1. */
function isSwept(calls: readonly string[], index: number, mode: Mode): boolean {
  if (process.env["FULL_SWEEP"] === "1") return true;
  // The restore into a new directory covers the writing of a draft.
  if (/^\w+ \/data\/\.restoring-/u.test(calls[index]!) && !/^r(?:m|ename)/u.test(calls[index]!))
    return false;
  if (mode === "transient") return true;
  return mode === "cancel"
    ? index % 10 === 0
    : /^(?:rename|mkd|rm|unlink)/u.test(calls[index - 1] ?? "");
}

async function sweepRestore(
  root: string,
  mode: Mode,
  run: (signal: AbortSignal) => Promise<Restored>,
): Promise<void> {
  const attempt = (fails: FailsCall, { signal } = new AbortController()) =>
    withFailingCalls(root, fails, () => run(signal));
  const before = unlockedContent(root, "before");
  reset(root, before);
  const { calls, error: unexpected } = await attempt(never);
  expect(unexpected).toBeUndefined();
  const after = unlockedContent(root, "after");
  const kept = Object.values(before).filter((bytes) => Object.values(after).includes(bytes));
  const isUndo = Object.keys(after).length < Object.keys(before).length;
  const retried = new Set<string>();
  for (const [index, call] of sampled(calls.entries())) {
    if (!isSwept(calls, index, mode)) continue;
    const where = `call ${index + 1}: ${call}`;
    reset(root, before);
    const stop = new AbortController();
    const { result, error } = await attempt(failAt(index + 1, mode, stop), stop);
    const found = unlockedContent(root, where);
    const has = (state: Content) => isDeepStrictEqual(pick(found, LIVE), pick(state, LIVE));
    expect.soft(Object.values(found), where).toEqual(expect.arrayContaining(kept));
    if (result !== undefined) {
      // Unreadable old data must not prevent a restore, but needs a warning.
      expect.soft(has(after) || result.warnings.length > 0, where).toBe(true);
      continue;
    }
    expect
      .soft(String((error as { code?: string }).code), where)
      .not.toMatch(/damaged|corrupt|gap|found/u);
    const isGuarded = `/log/version-2/${SWITCH_GUARD_NAME}` in found;
    if (mode !== "permanent" && !isUndo) expect.soft(found, where).toEqual(before);
    else expect.soft(isGuarded || has(before) || has(after), where).toBe(true);
    const state = JSON.stringify(found).replaceAll(/restoring-\w+/gu, "");
    if (has(after) || retried.has(state)) continue;
    retried.add(state);
    // A retry is a new process, to which the holder's file of this one would be stale.
    reset(root, found);
    const retry = await attempt(never);
    if (isUndo && isGuarded)
      expect.soft(String(retry.error), where).toContain("no action is needed");
    else expect.soft(retry.error, where).toBeUndefined();
    expect.soft(unlockedContent(root, where), where).toEqual(after);
  }
}

describe.for<Mode>(["transient", "permanent", "cancel"])("a restore: %s", (mode) => {
  const common = { logger: nullLogger, clock: { wallMs: () => BEGIN_MS, monotonicMs: () => 0 } };
  const readerOf = (source: string, logSource?: string) => () =>
    readServerForRestore({ source, logSource, keys: noKeys, target: { kind: "latest" } });

  function layOut() {
    const server = new ServerHistory().add(5);
    server.roll();
    const options = {
      ...{ ...common, dataDir: server.data, dataLogDir: server.log, request: "" },
      ...{ confirm: () => Promise.resolve(), keepOthersOut: () => Promise.resolve() },
      role: "voter" as const,
      wantedAsItIs: null,
      read: (replaced: string | null) =>
        readServerForRestore({
          ...(replaced === null
            ? { source: server.data, logSource: server.log }
            : { source: replaced }),
          keys: noKeys,
          target: { kind: "zxid", zxid: server.zxid - 2n },
        }),
    };
    return { server, options };
  }

  test("into a new directory", async () => {
    const { folder, data, log } = layOut().server;
    const options = { ...common, dataDir: join(folder, "new"), read: readerOf(data, log) };
    await sweepRestore(folder, mode, (signal) => restore({ ...options, signal }));
  });

  test("into a server's directories", SLOW, async () => {
    const { server, options } = layOut();
    await sweepRestore(server.folder, mode, (signal) => restoreInto({ ...options, signal }));
  });

  test("that undoes another", SLOW, async () => {
    const { server, options } = layOut();
    const { aside } = await restoreInto(options);
    const undo = { ...options, wantedAsItIs: basename(aside!), read: readerOf(aside!) };
    await sweepRestore(server.folder, mode, (signal) => restoreInto({ ...undo, signal }));
  });
});

describe.for<Mode>(["transient", "permanent"])("the directory store: %s", (mode) => {
  const name = "zk/base/0000000100000001-20260601T000000.000Z/snapshot.100000001.zst";
  const chunks = [Buffer.from("one"), Buffer.from("two")];

  test("a retried create leaves a complete, durable and shared object", async () => {
    const root = temporaryFolder();
    chmodSync(root, 0o2770);
    const store = await openStore(root);
    await store.create(name, chunks);
    const after = contentBelow(root);
    const create = (fails: FailsCall) =>
      withFailingCalls(root, fails, () => store.create(name, chunks));
    reset(root, {});
    for (const [index, call] of (await create(never)).calls.entries()) {
      reset(root, {});
      const { error } = await create(failAt(index + 1, mode));
      if (error === undefined) expect.soft(contentBelow(root), call).toEqual(after);
      const retry = await create(never);
      expect.soft(retry.calls, call).toContain(`fsync ${join("/", name, "..")}`);
      if (mode === "permanent") await store.removeUnfinished?.("zk", Infinity);
      else expect.soft(statSync(join(root, "zk")).mode & 0o070, call).toBe(0o070);
      expect.soft(contentBelow(root), call).toEqual(after);
    }
  });

  test("an unreadable encrypted object is neither missing nor corrupt", async () => {
    const [root, key] = [temporaryFolder(), join(temporaryFolder(), "key")];
    await createIdentity(key);
    const store = await openStore(root, { identity: [key] });
    await store.create(name, [Buffer.alloc(1_200_000)]);
    const use = async () => [
      await store.listFolders(),
      await listNames(store, "zk"),
      await store.hasSameReaders?.(name),
      (await readWhole(store, name)).length,
    ];
    const clean = await withFailingCalls(root, never, use);
    expect(clean.result).toEqual([["zk"], [name], true, 1_200_000]);
    for (const [index, call] of clean.calls.entries()) {
      const { result, error } = await withFailingCalls(root, failAt(index + 1, mode), use);
      if (result === undefined) expect.soft(error, call).toMatchObject({ cause: { code: "EIO" } });
      else expect.soft(result, call).toEqual(clean.result);
      expect.soft(error, call).not.toBeInstanceOf(BackupError);
    }
  });
});

test("the directory store does not blame its disk for a failed source", async () => {
  const root = temporaryFolder();
  const error = new BackupError("refused", "The server has closed the connection");
  function* content(): Generator<Buffer> {
    yield Buffer.from("one");
    throw error;
  }
  await expect((await openStore(root)).create("a", content())).rejects.toBe(error);
  expect(contentBelow(root)).toEqual({});
});

test.for([
  { what: "private key", write: createIdentity },
  { what: "replaced file", write: async (file: string) => writeAtomically(file, "text") },
])("a $what is durable, and a failed write leaves nothing", async ({ write }) => {
  const root = temporaryFolder();
  const run = async (): Promise<unknown> => write(join(root, "file"));
  await withFailingCalls(root, (call) => call.startsWith("writeFile"), run);
  expect(contentBelow(root)).toEqual({});
  expect((await withFailingCalls(root, never, run)).calls).toContain("fsync ");
});
