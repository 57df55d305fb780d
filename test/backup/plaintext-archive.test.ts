/** A server that is encrypted at rest gets no new plaintext archive without consent. */
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { createBase, createSource, openStore } from "../../src/backup/index.ts";
import type { ArchiverOptions } from "../../src/backup/index.ts";
import { createIdentity } from "../../src/backup/stores/seal-keys.ts";
import { systemTimers } from "../../src/system/index.ts";
import { startLocal } from "../server/support/local-server.ts";
import { writeKeys } from "../support/disk-keys.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const ADVICE = "--recipient or --allow-plaintext";

async function start(settings = "") {
  const folder = temporaryFolder();
  const keyFile = writeKeys(join(folder, "keys"), 1);
  const { port } = await startLocal(`ensemble.encryption.keyFile=${keyFile}\n${settings}`);
  const store = await openStore(join(folder, "archive"));
  const source = createSource({ servers: `127.0.0.1:${port}` });
  const backUp = async (options: Partial<ArchiverOptions> = {}): Promise<string> =>
    (
      await createBase({ store, source, name: "zk", clock: systemTimers, ...options })
    ).notices.join();
  return { folder, store, source, backUp };
}

test("a plaintext archive begins only with consent, and then goes on with a warning", async () => {
  const { store, backUp } = await start();
  await expect(backUp()).rejects.toThrow(ADVICE);
  expect(await store.listFolders()).toEqual([]);
  expect(await backUp({ allowsPlaintext: true })).toBe("");
  expect(await backUp()).toContain(ADVICE);
  // Another ensemble's archive in the store is no consent, unless this one was restored from it.
  await expect(backUp({ name: "other" })).rejects.toThrow(ADVICE);
  expect(await backUp({ name: "other", continues: ["other", "zk~1"] })).toContain(ADVICE);
});

test("another ensemble's history of the same name is no consent", async () => {
  const [{ store, backUp }, other] = [await start(), await start()];
  await backUp({ allowsPlaintext: true });
  await expect(other.backUp({ store })).rejects.toThrow(ADVICE);
  await expect(other.backUp({ store, continues: ["zk", "gone"] })).rejects.toThrow(ADVICE);
  const named = await start("ensemble.id=named");
  await expect(named.backUp({ store })).rejects.toThrow(ADVICE);
  expect(await store.listFolders()).toEqual(["zk"]);
  expect(await other.backUp({ store, continues: ["zk~2", "zk~1"] })).toContain(ADVICE);
  expect(await other.backUp({ store })).toContain(ADVICE);
});

test("an ensemble that has got an id keeps its plaintext archive", async () => {
  const { store, source, backUp } = await start();
  await backUp({ allowsPlaintext: true });
  const open = source.open.bind(source);
  vi.spyOn(source, "open").mockImplementation(async () => {
    const tail = await open();
    Object.assign(tail.leader, { ensembleId: "named" });
    return tail;
  });
  expect(await backUp()).toContain(ADVICE);
  expect(await store.listFolders()).toContain("named");
});

test("an encrypted archive needs no consent", async () => {
  const { folder, backUp } = await start();
  const recipient = [await createIdentity(join(folder, "private.pem"))];
  expect(await backUp({ store: await openStore(join(folder, "sealed"), { recipient }) })).toBe("");
});

test("a server that only decrypts needs no consent", async () => {
  const { backUp } = await start("ensemble.encryption.decryptOnly=true");
  expect(await backUp()).toBe("");
});
