/**
 * Encodes child lists for replies. Short lists are encoded each time. Longer ones are cached until
 * a child is added or removed. The longest are streamed while the tree changes, and still show the
 * state at their start: a child that is deleted before its turn has its name written first.
 */
import { JuteWriter } from "../../wire/index.ts";
import { ChildCursor } from "../nodes/child-cursor.ts";
import { Family, type NodeMemory } from "../nodes/node-memory.ts";
import { NO_ROW } from "../nodes/stat-pages.ts";

const CACHED_CHILDREN_MIN = 32;
const CACHED_LISTS_MAX = 1024;
const CACHE_BYTES_MAX = 8 * 1024 * 1024;

/** Bytes of names above which a list is long. */
const LONG_BYTES = 256 * 1024;
const PIECE_BYTES = 64 * 1024;

/** The end of a reply, which is too long to be encoded in one turn. */
export interface ReplyRest {
  /** The length of all pieces together. */
  readonly bytes: number;
  /** Returns the next piece, which belongs to the caller, or null after the last. */
  next(): Buffer | null;
  /** Must be called if not all pieces are taken. */
  cancel(): void;
}

interface OpenListing {
  readonly cursor: ChildCursor;
  readonly names: JuteWriter;
}

/** The lists of one tree. Nodes are given by their rows. */
export class Listings {
  readonly #memory: NodeMemory;
  /** Oldest first. */
  readonly #cache = new Map<number, Buffer>();
  #cacheBytes = 0;
  readonly #open = new Map<number, Set<OpenListing>>();

  constructor(memory: NodeMemory) {
    this.#memory = memory;
  }

  /** Returns the length of what `write` appends. */
  bytesOf(parent: number): number {
    return this.#memory.getFamily(parent, Family.nameBytes);
  }

  /** True if `write` would hold up other clients. */
  isLong(parent: number): boolean {
    return this.bytesOf(parent) > LONG_BYTES;
  }

  /** Appends the names as string fields, in order of creation. */
  write(parent: number, writer: JuteWriter): void {
    const memory = this.#memory;
    if (memory.getFamily(parent, Family.childCount) < CACHED_CHILDREN_MIN || this.isLong(parent)) {
      this.#memory.writeNames(parent, writer);
      return;
    }
    const names = this.#cache.get(parent);
    if (names === undefined) this.#encodeAndCache(parent, writer);
    else writer.writeRaw(names);
  }

  /** Returns the present names in pieces, followed by `ending`. */
  open(parent: number, ending: Buffer): ReplyRest {
    const memory = this.#memory;
    const skipBytes = memory.pathBytesOf(parent) + 1;
    const listing = { cursor: new ChildCursor(memory, parent), names: new JuteWriter() };
    const all = (this.#open.get(parent) ?? new Set()).add(listing);
    this.#open.set(parent, all);
    const cancel = (): void => {
      if (all.delete(listing) && all.size === 0) this.#open.delete(parent);
    };
    const next = (): Buffer | null => {
      if (!all.has(listing)) return null;
      const { cursor, names } = listing;
      while (names.length < PIECE_BYTES) {
        const child = cursor.next();
        if (child === NO_ROW) {
          names.writeRaw(ending);
          cancel();
          break;
        }
        memory.writeName(child, skipBytes, names);
      }
      return names.takeCopy();
    };
    return { bytes: this.bytesOf(parent) + ending.length, next, cancel };
  }

  /** Must be called when a node gets a child. */
  adding(parent: number): void {
    this.#forget(parent);
  }

  /** Must be called before a node loses a child. */
  removing(parent: number, child: number): void {
    this.#forget(parent);
    if (this.#open.size === 0) return;
    const skipBytes = this.#memory.pathBytesOf(parent) + 1;
    for (const { cursor, names } of this.#open.get(parent) ?? []) {
      if (cursor.lose(child)) this.#memory.writeName(child, skipBytes, names);
    }
  }

  #encodeAndCache(parent: number, writer: JuteWriter): void {
    const start = writer.length;
    this.#memory.writeNames(parent, writer);
    const names = Buffer.allocUnsafeSlow(writer.length - start);
    names.set(writer.peek().subarray(start));
    this.#cache.set(parent, names);
    this.#cacheBytes += names.length;
    for (const oldest of this.#cache.keys()) {
      if (this.#cacheBytes <= CACHE_BYTES_MAX && this.#cache.size <= CACHED_LISTS_MAX) break;
      this.#forget(oldest);
    }
  }

  #forget(parent: number): void {
    const names = this.#cache.get(parent);
    if (names === undefined) return;
    this.#cache.delete(parent);
    this.#cacheBytes -= names.length;
  }
}
