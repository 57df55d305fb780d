/**
 * An archive in memory for a single base backup, so that a killed process leaves no data. Its
 * snapshot can be read only once, and makes room for the tree that is loaded from it.
 */
import { Readable } from "node:stream";
import { assertDefined } from "../../base/index.ts";
import type { ArchiveStore } from "./store.ts";

const BLOCK_BYTES = 4 * 1024 * 1024;

export function createScratchStore(): ArchiveStore {
  const objects = new Map<string, ArrayBuffer[]>();
  const names = (): string[] => [...objects.keys()].sort();
  return {
    title: "memory",
    listFolders: () => Promise.resolve([...new Set(names().flatMap((it) => it.split("/", 1)))]),
    list(folder, after = "") {
      const found = names().filter((it) => it > after && it.startsWith(folder && `${folder}/`));
      return Promise.resolve(found.map((name) => ({ name, bytes: null })));
    },
    read(name) {
      const blocks = assertDefined(objects.get(name), "Only listed objects are read");
      const isSnapshot = name.includes("/snapshot.");
      if (isSnapshot) objects.delete(name);
      const take = (block: ArrayBuffer): Buffer => {
        const copy = Buffer.from(new Uint8Array(block));
        // Unlike garbage collection, this returns the memory to the system at once.
        if (isSnapshot) block.resize(0);
        return copy;
      };
      return Readable.from(blocks.values().map(take), { highWaterMark: 1 });
    },
    async create(name, content) {
      const blocks: ArrayBuffer[] = [];
      for await (const chunk of content) {
        let block = blocks.at(-1);
        if (block === undefined || block.byteLength + chunk.length > BLOCK_BYTES) {
          blocks.push((block = new ArrayBuffer(0, { maxByteLength: BLOCK_BYTES + chunk.length })));
        }
        block.resize(block.byteLength + chunk.length);
        new Uint8Array(block).set(chunk, block.byteLength - chunk.length);
      }
      if (objects.has(name)) return false;
      objects.set(name, blocks);
      return true;
    },
    remove: (name) => Promise.resolve(void objects.delete(name)),
  };
}
