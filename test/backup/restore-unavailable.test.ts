/** A transient store failure fails a restore; it never yields an incomplete result. */
import { expect, test } from "vitest";
import { UNKNOWN_ORIGIN } from "../../src/backup/archive/origin.ts";
import { writeProgress } from "../../src/backup/archive/progress-records.ts";
import { BackupError } from "../../src/backup/backup-error.ts";
import { readForRestore } from "../../src/backup/restore/read-for-restore.ts";
import { ArchivedHistory, MemoryStore } from "./support/archived-history.ts";

class FlakyStore extends MemoryStore {
  reads = 0;
  status = 503;
  fails: (name: string) => boolean = () => false;

  override async *read(name: string): AsyncGenerator<Buffer> {
    this.reads += 1;
    if (this.fails(name)) {
      const cause = Object.assign(new Error(name), { $metadata: { httpStatusCode: this.status } });
      throw new BackupError("unavailable", `Cannot read '${name}'`, { cause });
    }
    yield* super.read(name);
  }
}

/** Archives base backups at transactions 1 and 4, and only transactions 2 and `last` in the log. */
async function addHistory(store: FlakyStore, name: string, last: number): Promise<void> {
  const history = new ArchivedHistory(store, name);
  for (let number = 1; number <= last; number++) {
    history.create(`/n${number}`, number);
    if (number === 1 || number === 4) await history.addBase();
    else if (number === 2 || number === last) await history.addSegment(number, number);
  }
}

const early = { kind: "zxid", zxid: 0x100000002n } as const;

test.for([
  { what: "counters behind a gap", ends: [4], target: early },
  { what: "counters of a later history", ends: [2, 5], target: early },
  { what: "a forced restore", ends: [6], target: { kind: "latest", isForced: true } as const },
])("$what: a failed read changes nothing, or fails", async ({ ends, target }) => {
  const store = new FlakyStore();
  for (const [index, last] of ends.entries()) {
    await addHistory(store, index === 0 ? "demo" : "demo~2", last);
  }
  const read = async () => {
    store.reads = 0;
    const { tree, zxid, counters } = await readForRestore(store, "demo", target);
    return { nodeCount: tree.nodeCount, zxid, counters: [...counters] };
  };
  const right = await read();
  for (let at = store.reads; at > 0; at--) {
    store.fails = () => store.reads === at;
    const outcome = await read().catch((error: unknown) => (error as BackupError).code);
    expect.soft([right, "unavailable"], `read ${at}`).toContainEqual(outcome);
  }
});

test("a history that may not be read is only a warning", async () => {
  const store = new FlakyStore();
  for (const name of ["demo", "demo~2"]) await addHistory(store, name, 2);
  Object.assign(store, { status: 403, fails: (name: string) => name.startsWith("demo~2/") });
  const { warnings } = await readForRestore(store, "demo", early);
  expect(warnings).toEqual([expect.stringContaining("Cannot read the history 'demo~2'")]);
});

test("a forced restore skips a progress record that may not be read", async () => {
  const store = new FlakyStore();
  await addHistory(store, "demo", 2);
  const read = () => readForRestore(store, "demo", { kind: "latest", isForced: true });
  const { zxid, timeMs } = await read();
  const note = await writeProgress(
    store,
    "demo",
    { zxid, timeMs, untilMs: timeMs },
    UNKNOWN_ORIGIN,
  );
  store.fails = (name) => name === note;
  await expect(read()).rejects.toMatchObject({ code: "unavailable" });
  store.status = 403;
  expect((await read()).zxid).toBe(zxid);
});
