/**
 * Blocks of memory for output, which are used again once a socket has sent them. New memory would
 * cost a call out of JavaScript, page faults and garbage collections for every few replies.
 */
import { SPARE_BYTES } from "./big-endian.ts";

/** Blocks are kept in sizes of two to these powers: 512 bytes to 16 MiB. */
const POWER_MIN = 9;
const POWER_MAX = 24;
/** Most bytes that are kept in free blocks of one size. */
const KEPT_BYTES_MAX = 2 * 1024 * 1024;

/** The free blocks of one size. */
interface Shelf {
  readonly kept: Block[];
  /** Further ones serve the next burst, unless the garbage collector needs their memory first. */
  readonly spare: WeakRef<Block>[];
}

const shelves = Array.from({ length: POWER_MAX + 1 }, (): Shelf => ({ kept: [], spare: [] }));

export class Block {
  readonly bytes: Buffer;
  readonly view: DataView;
  readonly #shelf: Shelf | undefined;
  #weak: WeakRef<Block> | undefined;

  private constructor(size: number, shelf: Shelf | undefined) {
    this.bytes = Buffer.allocUnsafeSlow(size + SPARE_BYTES).subarray(0, size);
    this.view = new DataView(this.bytes.buffer);
    this.#shelf = shelf;
  }

  /** Returns a block of at least `size` bytes, with any content. It need not be released. */
  static acquire(size: number): Block {
    const power = Math.max(POWER_MIN, 32 - Math.clz32(size - 1));
    const shelf = shelves[power];
    if (shelf === undefined) return new Block(size, undefined);
    let block = shelf.kept.pop();
    while (block === undefined && shelf.spare.length > 0) block = shelf.spare.pop()?.deref();
    return block ?? new Block(1 << power, shelf);
  }

  /**
   * Gives the block back; may be the callback of a socket's write. After an error the block is not
   * used again, because the system may still read it.
   */
  readonly release = (error?: Error | null): void => {
    const shelf = this.#shelf;
    if (shelf === undefined || (error !== undefined && error !== null)) return;
    if ((shelf.kept.length + 1) * this.bytes.length <= KEPT_BYTES_MAX) shelf.kept.push(this);
    else shelf.spare.push((this.#weak ??= new WeakRef(this)));
  };
}
