/** Corruption that leaves a backup readable, so that only one checksum or tag can reveal it. */
import { join } from "node:path";
import { zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { parseManifest } from "../../src/backup/archive/manifest-format.ts";
import { streamLog } from "../../src/backup/archive/log-content.ts";
import { readBaseLog, visitNodes } from "../../src/backup/archive/read-base.ts";
import { readTreeAt } from "../../src/backup/point-in-time/read-tree.ts";
import { Replay } from "../../src/backup/point-in-time/rebuild-tree.ts";
import { createIdentity, readIdentity } from "../../src/backup/stores/seal-keys.ts";
import { unwrapKey, wrapKey } from "../../src/backup/stores/wrap-key.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { ArchivedHistory } from "./support/archived-history.ts";

async function archive() {
  const history = new ArchivedHistory();
  history.create("/a", 1);
  await history.addSegment(1, 1);
  await history.addBase();
  const { store } = history;
  const find = (part: string) =>
    [...store.objects].find(([name]) => name.includes(part)) ?? expect.unreachable();
  const [name, text] = find("manifest");
  return { history, store, find, base: parseManifest(String(text), name) };
}

test("an edited manifest is refused, also without its checksum", async () => {
  const [name, text] = (await archive()).find("manifest");
  for (const edit of [{ nodeCount: 99 }, { sha256: undefined }, { format: 1 }]) {
    const edited = JSON.stringify({ ...(JSON.parse(String(text)) as object), ...edit });
    expect(() => parseManifest(edited, name)).toThrow("wrong checksum");
  }
});

test("a base backup's log must match the manifest", async () => {
  const { store, find, base } = await archive();
  const payloads: Buffer[] = [];
  const read = (sha256: string | null) =>
    readBaseLog(
      store,
      { ...base, log: { ...base.snapshot, name: find("/log/")[0], sha256 } },
      (payload) => payloads.push(payload),
    );
  await read(null);
  expect(payloads).toHaveLength(1);
  await expect(read("other")).rejects.toThrow("wrong checksum");
});

test("a snapshot's own checksum is verified if the manifest has none", async () => {
  const { store, find, base } = await archive();
  const [name, packed] = find("/snapshot.");
  const bytes = zstdDecompressSync(packed);
  bytes.write("/b", bytes.indexOf("/a"));
  store.objects.set(name, zstdCompressSync(bytes));
  const old = { ...base, snapshot: { ...base.snapshot, sha256: null } };
  await expect(visitNodes(store, old, () => undefined)).rejects.toThrow("wrong checksum");
});

test("a base backup's log is read in parts, and any damage to it is corruption", async () => {
  const history = new ArchivedHistory();
  const { store } = history;
  const payloads = [1, 2, 3].map((count) => history.create(`/${"n".repeat(count * 1e5)}`, count));
  await history.addSegment(1, 3);
  const [[name, packed]] = [...store.objects] as [[string, Buffer]];
  const parts = await Array.fromAsync(streamLog(store, name));
  expect(parts.length).toBeGreaterThan(1);
  expect(Buffer.concat(parts.flat()).equals(Buffer.concat(payloads))).toBe(true);
  const short = zstdCompressSync(zstdDecompressSync(packed).subarray(0, -1));
  for (const damaged of [short, packed.subarray(0, 40), Buffer.from("no zstd"), Buffer.alloc(0)]) {
    store.objects.set(name, damaged);
    await expect(Array.fromAsync(streamLog(store, name))).rejects.toMatchObject({
      code: "damaged",
    });
  }
});

test("a wrapped key with a wrong tag is refused", async () => {
  const file = join(temporaryFolder(), "key");
  const recipient = await createIdentity(file);
  const identity = readIdentity(file);
  const { sender } = wrapKey(Buffer.alloc(32), [identity.recipient]);
  const keys = { [recipient]: Buffer.alloc(48).toString("base64url") };
  expect(() => unwrapKey({ sender, keys }, [identity])).toThrow("is corrupt");
});

test("a transaction with a wrong digest is refused, in a segment and in a base backup", async () => {
  const { history, store, base } = await archive();
  Object.defineProperty(history.tree, "digest", { value: 1n });
  history.create("/b", 2);
  await history.addSegment(2, 2);
  await expect(readTreeAt(store, "demo", { kind: "latest" })).rejects.toThrow("wrong digest");
  const log = { ...base.snapshot, name: [...store.objects.keys()].at(-1) ?? "", sha256: null };
  await expect(Replay.begin({ store }, { ...base, exactFrom: history.zxid, log })).rejects.toThrow(
    "wrong digest",
  );
});
