/** Starts on damaged encrypted files. None may bring data that was not written. */
import { expect, test } from "vitest";
import { StorageError } from "../../src/storage/index.ts";
import { appendAll, freshStorage, range, recoverFrom } from "../storage/support/storage-world.ts";
import { keysOf } from "../support/disk-keys.ts";
import { MemoryFiles } from "../support/memory-files.ts";
import { scaled } from "../support/scale.ts";
import { fixRandomness } from "./support/fix-randomness.ts";
import { FUZZING, fuzz } from "./support/fuzz.ts";

// A fixed salt, so that a seed always gives the same files.
fixRandomness({
  randomFillSync: (bytes: Buffer, at: number, count: number) => bytes.fill("salt", at, at + count),
});

const keys = keysOf(1);

test.for(["log.1", "snapshot.0"])(
  "a damaged %s is reported as damage, or gives a prefix of the history",
  FUZZING,
  async (name) => {
    const written = new MemoryFiles();
    const storage = await freshStorage("/data", { files: written, keys });
    await appendAll(storage, range(1n, 12n));
    await storage.close();
    const file = `/data/version-2/${name}`;
    const bytes = Buffer.from(written.contents().get(file)!);
    const startWith = async (content: Buffer) => {
      const files = new MemoryFiles(new Map(written.contents()).set(file, content));
      const { target } = await recoverFrom("/data", { files, keys });
      return {
        nodes: target.tree.nodes(),
        txns: target.payloads.map((one) => one.toString("hex")),
      };
    };
    const { nodes, txns } = await startWith(bytes);
    expect(txns).toHaveLength(12);
    await fuzz(scaled(150), async (damage) => {
      try {
        const found = await startWith(damage(bytes));
        expect(found).toEqual({ nodes, txns: txns.slice(0, found.txns.length) });
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        expect(error.code).toMatch(/^corrupt-/u);
      }
    });
  },
);
