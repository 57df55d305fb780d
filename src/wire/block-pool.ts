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
interface FreeList {
  readonly kept: Block[];
  /** Further ones serve the next burst, unless the garbage collector needs their memory first. */
  readonly spare: WeakRef<Block>[];
}

const freeLists = Array.from({ length: POWER_MAX + 1 }, (): FreeList => ({ kept: [], spare: [] }));

export class Block {
  readonly bytes: Buffer;
  readonly view: DataView;
  readonly #freeList: FreeList | undefined;
  #weak: WeakRef<Block> | undefined;

  private constructor(size: number, freeList: FreeList | undefined) {
    this.bytes = Buffer.allocUnsafeSlow(size + SPARE_BYTES).subarray(0, size);
    this.view = new DataView(this.bytes.buffer);
    this.#freeList = freeList;
  }

  /** Returns a block of at least `size` bytes, with any content. It need not be released. */
  static acquire(size: number): Block {
    const power = Math.max(POWER_MIN, 32 - Math.clz32(size - 1));
    const freeList = freeLists[power];
    if (freeList === undefined) return new Block(size, undefined);
    let block = freeList.kept.pop();
    while (block === undefined && freeList.spare.length > 0) block = freeList.spare.pop()?.deref();
    return block ?? new Block(1 << power, freeList);
  }

  /**
   * Gives the block back; may be the callback of a socket's write. After an error the block is not
   * used again, because the system may still read it.
   */
  readonly release = (error?: Error | null): void => {
    const freeList = this.#freeList;
    if (freeList === undefined || (error !== undefined && error !== null)) return;
    if ((freeList.kept.length + 1) * this.bytes.length <= KEPT_BYTES_MAX) freeList.kept.push(this);
    else freeList.spare.push((this.#weak ??= new WeakRef(this)));
  };
}
