import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { openArchive } from "../../src/backup/archive/open-archive.ts";
import { findRanges } from "../../src/backup/archive/recovery-ranges.ts";
import { readTreeAt } from "../../src/backup/point-in-time/read-tree.ts";
import {
  createIdentity,
  readIdentity,
  readRecipients,
  withChecksum,
} from "../../src/backup/stores/seal-keys.ts";
import { SealedStore } from "../../src/backup/stores/sealed-store.ts";
import { readWhole } from "../../src/backup/stores/store.ts";
import { drill } from "../../src/backup/maintenance/drill.ts";
import { mergeSegments } from "../../src/backup/maintenance/merge-segments.ts";
import { prune } from "../../src/backup/maintenance/prune.ts";
import { verifyArchive } from "../../src/backup/maintenance/verify-archive.ts";
import { ArchivedHistory, MemoryStore, START_MS } from "./support/archived-history.ts";

const MIB = 1024 * 1024;

let folder: string;
let inner: MemoryStore;
/** The store of who has only the public key, and that of who has both. */
let writer: SealedStore;
let reader: SealedStore;

beforeEach(async () => {
  folder = mkdtempSync(path.join(tmpdir(), "ensemble-keys-"));
  inner = new MemoryStore();
  ({ writer, reader } = await newKeys("one"));
});

afterEach(() => {
  rmSync(folder, { recursive: true });
});

async function newKeys(name: string): Promise<{ writer: SealedStore; reader: SealedStore }> {
  const file = path.join(folder, name);
  const recipients = readRecipients(await createIdentity(file));
  const identities = [readIdentity(file)];
  return {
    writer: new SealedStore(inner, { recipients, identities: [] }),
    reader: new SealedStore(inner, { recipients, identities }),
  };
}

const contentOf = (length: number): Buffer =>
  Buffer.alloc(
    length,
    Uint8Array.from({ length: 251 }, (_, index) => index),
  );

describe("SealedStore", () => {
  test.each([0, 20, MIB - 1, MIB, MIB + 1, 3 * MIB])(
    "returns %i bytes as written",
    async (length) => {
      const content = contentOf(length);
      expect(await writer.create("a.zst", [content.subarray(0, 100), content.subarray(100)])).toBe(
        true,
      );
      expect(inner.objects.get("a.zst")!.includes(content.subarray(0, 20))).toBe(length === 0);
      expect((await readWhole(reader, "a.zst")).equals(content)).toBe(true);
    },
  );

  const frame = MIB + 16;
  test.each<[string, RegExp, (sealed: Buffer, begin: number) => Buffer]>([
    [
      "a changed byte of frame 2",
      /frame 2 was modified/u,
      (sealed, begin) => {
        sealed[begin + frame + 5]! ^= 1;
        return sealed;
      },
    ],
    [
      "frames in another order",
      /frame 1 was modified, reordered/u,
      (sealed, begin) => {
        const first = Buffer.from(sealed.subarray(begin, begin + frame));
        sealed.copy(sealed, begin, begin + frame, begin + 2 * frame);
        first.copy(sealed, begin + frame);
        return sealed;
      },
    ],
    [
      "a cut after frame 2",
      /truncated after frame 2/u,
      (sealed, begin) => sealed.subarray(0, begin + 2 * frame),
    ],
    [
      "a cut within frame 2",
      /frame 2 was modified, reordered or truncated/u,
      (sealed, begin) => sealed.subarray(0, begin + 2 * frame - 9),
    ],
    [
      "a cut after the header",
      /frame 1 was modified, reordered or truncated/u,
      (sealed, begin) => sealed.subarray(0, begin),
    ],
    [
      "a cut within the header",
      /header is corrupt or truncated/u,
      (sealed) => sealed.subarray(0, 50),
    ],
    [
      "another end in the header",
      /frame 1 was modified/u,
      (sealed) => Buffer.from(sealed.toString("latin1").replace("0x64", "0x65"), "latin1"),
    ],
    [
      "another key in the header",
      /its wrapped key for x25519:.* is corrupt/u,
      (sealed) =>
        Buffer.from(sealed.toString("latin1").replace('"sender":"', '"sender":"A'), "latin1"),
    ],
  ])("names the object that has %s", async (_, message, change) => {
    await writer.create("a.zst", [contentOf(2.5 * MIB)], { zxid: 100n, timeMs: 5 });
    const sealed = inner.objects.get("a.zst")!;
    const begin = sealed.indexOf("}\n") + 2;
    inner.objects.set("a.zst", change(Buffer.from(sealed), begin));
    const reading = readWhole(reader, "a.zst");
    await expect(reading).rejects.toMatchObject({ code: "damaged" });
    await expect(reading).rejects.toThrow(/^Cannot use 'a\.zst' in memory: /u);
    await expect(reading).rejects.toThrow(message);
  });

  test("notices that two objects were swapped", async () => {
    await writer.create("a.zst", [contentOf(10)]);
    await writer.create("b.zst", [contentOf(10)]);
    inner.objects.set("b.zst", inner.objects.get("a.zst")!);
    await expect(readWhole(reader, "b.zst")).rejects.toThrow("or is from another object");
  });

  test("tells who can read an object, where the key is missing", async () => {
    await writer.create("a.zst", [contentOf(10)]);
    const other = await newKeys("other");
    for (const store of [writer, other.reader]) {
      await expect(readWhole(store, "a.zst")).rejects.toThrow(
        /^'a\.zst' in memory is encrypted: expected the private key of x25519:\S{43} as --identity$/u,
      );
    }
  });

  test("adds no plain data to an encrypted archive, but reads that of before", async () => {
    const plain = new SealedStore(inner, { recipients: [], identities: [] });
    await plain.create("a.zst", [contentOf(10)]);
    await writer.create("b.zst", [contentOf(10)]);
    expect((await readWhole(reader, "a.zst")).equals(contentOf(10))).toBe(true);
    const later = new SealedStore(inner, { recipients: [], identities: [] });
    await expect(later.create("c.zst", [contentOf(10)])).rejects.toThrow("as --recipient");
    expect(inner.objects.has("c.zst")).toBe(false);
  });
});

describe("an encrypted archive", () => {
  let history: ArchivedHistory<SealedStore>;

  beforeEach(async () => {
    history = new ArchivedHistory(writer);
    for (let count = 1; count <= 6; count++) {
      history.create(`/n${count}`, count + 1);
      if (count === 2) await history.addBase();
    }
    await history.addSegment(3, 4);
    await history.addSegment(5, 6);
  });

  test("is continued, listed and pruned without a private key", async () => {
    const archive = await openArchive(writer, "demo");
    const [range] = findRanges(archive);
    expect(range?.to).toEqual({ zxid: 0x100000006n, timeMs: START_MS + 6 * 60_000 });
    // Another archiver has written the same segment, and this one continues after it.
    history.create("/n7", 8);
    await history.addSegment(5, 7);
    expect(findRanges(await openArchive(writer, "demo"))[0]?.to.zxid).toBe(0x100000007n);
    const retention = { keepMs: 0, daily: 0, weekly: 0, monthly: 0 };
    const options = { nowMs: START_MS, retention, graceMs: 0 };
    expect(await prune(writer, "demo", options)).toEqual({
      removedCount: 0,
      waitingCount: 0,
      warnings: [],
    });
  });

  test("is merged only for the readers that it had", async () => {
    const segmentCount = (): number =>
      [...inner.objects.keys()].filter((it) => it.includes("/log/")).length;
    const identities = [readIdentity(path.join(folder, "one"))];
    const recipients = readRecipients(await createIdentity(path.join(folder, "other")));
    await mergeSegments(new SealedStore(inner, { recipients, identities }), "demo");
    expect(segmentCount()).toBe(2);
    await mergeSegments(reader, "demo");
    expect(segmentCount()).toBe(1);
  });

  test("is restored and drilled with one, and shows no data", async () => {
    const latest = { kind: "latest" } as const;
    expect(await readTreeAt(reader, "demo", latest)).toMatchObject({ zxid: 0x100000006n });
    expect(await verifyArchive(reader, "demo", () => undefined)).toEqual([]);
    await expect(readTreeAt(writer, "demo", latest)).rejects.toThrow("expected the private key of");
    await expect(verifyArchive(writer, "demo", () => undefined)).rejects.toThrow("the private key");
    await expect(drill(writer, "demo", { nowMs: START_MS })).rejects.toThrow(
      "expected the private key of",
    );
    expect(await drill(reader, "demo", { nowMs: START_MS })).toMatchObject({
      manifest: { exactFrom: 0x100000006n },
    });
    for (const [name, content] of inner.objects) {
      expect(content.includes("/n1"), name).toBe(false);
      if (name.endsWith("manifest.json")) expect(content.toString()).toContain('"sha256": null');
    }
  });
});

describe("keys", () => {
  test("are in a file that only its owner can read, and that is never replaced", async () => {
    const file = path.join(folder, "one");
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const before = readFileSync(file);
    await expect(createIdentity(file)).rejects.toThrow(file);
    expect(readFileSync(file).equals(before)).toBe(true);
  });

  test("of readers can be in a file, one in each line", async () => {
    const keys = [
      await createIdentity(path.join(folder, "a")),
      await createIdentity(path.join(folder, "b")),
    ];
    const file = path.join(folder, "readers");
    writeFileSync(file, `# the operators\n${keys.join("\n")}\n`);
    expect(readRecipients(file).map(({ text }) => text)).toEqual(keys);
  });

  test("of the wrong kind are refused, with the file's name", async () => {
    const file = path.join(folder, "other");
    expect(() => readRecipients(path.join(folder, "one"))).toThrow("one' has a private key");
    const key = withChecksum(await createIdentity(path.join(folder, "c")));
    expect(readRecipients(key)[0]?.text).toBe(key.slice(0, -5));
    const typos = Array.from(
      { length: 42 },
      (_, at) => key.slice(0, 7 + at) + (key[7 + at] === "A" ? "B" : "A") + key.slice(8 + at),
    );
    const isRefused = (text: string): boolean => {
      try {
        return readRecipients(text).length === 0;
      } catch {
        return true;
      }
    };
    expect(typos.filter(isRefused)).toEqual(typos);
    // A key of 0.2.0 has no checksum.
    expect(typos.map((typo) => typo.slice(0, -5)).filter(isRefused).length).toBeGreaterThan(25);
    expect(() => readRecipients("x25519:short")).toThrow(
      "'x25519:short' in the command line is no",
    );
    writeFileSync(file, "secret\n");
    expect(() => readRecipients(file)).toThrow(`'secret' in '${file}' is not a public key`);
    expect(() => readIdentity(file)).toThrow(`Cannot read a private key from '${file}'`);
    writeFileSync(file, "\n");
    expect(() => readRecipients(file)).toThrow(`'${file}' has no public key`);
  });
});
