/**
 * Blocks of memory for output, which are used again once a socket has sent them. New memory would
 * cost a call out of JavaScript, page faults and garbage collections for every few replies.
 */

/** Blocks are kept in sizes of two to these powers: 512 bytes to 1 MiB. */
const POWER_MIN = 9;
const POWER_MAX = 20;
/** Most bytes that are kept in free blocks of one size. */
const KEPT_BYTES_MAX = 2 * 1024 * 1024;

const freeByPower = Array.from({ length: POWER_MAX + 1 }, (): Block[] => []);

export class Block {
  readonly bytes: Buffer;
  readonly view: DataView;
  readonly #free: Block[] | undefined;

  private constructor(size: number, free: Block[] | undefined) {
    this.bytes = Buffer.allocUnsafeSlow(size);
    this.view = new DataView(this.bytes.buffer);
    this.#free = free;
  }

  /** Returns a block of at least `size` bytes, with any content. It need not be released. */
  static acquire(size: number): Block {
    const power = Math.max(POWER_MIN, 32 - Math.clz32(size - 1));
    const free = freeByPower[power];
    if (free === undefined) return new Block(size, undefined);
    return free.pop() ?? new Block(1 << power, free);
  }

  /**
   * Gives the block back; may be the callback of a socket's write. After an error the block is not
   * used again, because the system may still read it.
   */
  readonly release = (error?: Error | null): void => {
    const free = this.#free;
    if (free === undefined || (error !== undefined && error !== null)) return;
    if (free.length * this.bytes.length < KEPT_BYTES_MAX) free.push(this);
  };
}
