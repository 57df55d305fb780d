/**
 * A snapshot that is arriving from the leader. Its contents become a tree and its bytes a file
 * while it arrives. The link is read at the pace of the disk, so little of the snapshot is in
 * memory besides the tree. Nothing is read before the first piece is requested; by then the old
 * tree must be gone.
 */
import { Fifo } from "../../base/index.ts";
import { StorageError } from "../../storage/index.ts";
import { DataTree } from "../../tree/index.ts";
import { WireError, type SnapshotSink, type SnapshotTaker } from "../../wire/index.ts";

/** Controls of the link that the snapshot arrives on. */
export interface ReceiptLink {
  hold(): void;
  release(): void;
  close(): void;
  /** Called when a piece is on its way to the disk. */
  progress(): void;
}

/** Bytes that may wait for the disk; one more piece is possible. */
const WAITING_BYTES_MAX = 1024 * 1024;

export class IncomingSnapshot implements SnapshotTaker {
  readonly zxid: bigint;
  readonly sink: SnapshotSink;
  readonly #link: ReceiptLink;
  readonly #restore: ReturnType<typeof DataTree.restore>;
  readonly #pieces = new Fifo<Buffer>();
  #waitingBytes = 0;
  #isComplete = false;
  #isTaken = false;
  #isGone = false;
  #tree: DataTree | undefined;
  #wake: (() => void) | undefined;

  /**
   * @param zxid the snapshot contains all transactions up to this one.
   * @param reads353 whether TTL nodes may have the format of ZooKeeper 3.5.3.
   */
  constructor(zxid: bigint, link: ReceiptLink, reads353 = false) {
    this.zxid = zxid;
    this.#restore = DataTree.restore(reads353);
    this.sink = this.#restore.sink;
    this.#link = link;
    link.hold();
  }

  /** The tree; undefined until the last piece was taken. */
  get tree(): DataTree | undefined {
    return this.#tree;
  }

  bytes(chunk: Buffer): void {
    this.#pieces.push(chunk);
    this.#waitingBytes += chunk.length;
    if (this.#waitingBytes > WAITING_BYTES_MAX) this.#link.hold();
    this.#wake?.();
  }

  /** Marks the snapshot as complete. Later packets stay on the link until it is released. */
  end(): void {
    this.#isComplete = true;
    this.#link.hold();
    this.#wake?.();
  }

  /** Marks the link as gone: no more will arrive. */
  abort(): void {
    this.#isGone = true;
    this.#wake?.();
  }

  /** Closes the link, whose decoder would keep the partial tree in memory. */
  abandon(): void {
    if (this.#isGone) return;
    this.#link.hold();
    this.#link.close();
  }

  /**
   * Yields the bytes of the body; can be called only once.
   * @throws StorageError `cancelled` when the body does not arrive completely, or makes no tree.
   */
  async *pieces(): AsyncGenerator<Buffer, void, undefined> {
    if (this.#isTaken) throw abortedError("it cannot be read twice");
    this.#isTaken = true;
    this.#link.release();
    for (;;) {
      const piece = this.#pieces.shift();
      if (piece !== undefined) {
        this.#waitingBytes -= piece.length;
        yield piece;
        this.#link.progress();
        if (this.#waitingBytes < WAITING_BYTES_MAX && !this.#isComplete) this.#link.release();
      } else if (this.#isComplete) {
        this.#tree = this.#finish();
        return;
      } else if (this.#isGone) {
        throw abortedError("the connection to the leader was lost");
      } else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
  }

  #finish(): DataTree {
    try {
      return this.#restore.finish(this.zxid);
    } catch (error) {
      if (error instanceof WireError) throw abortedError(error.message);
      throw error;
    }
  }
}

function abortedError(reason: string): StorageError {
  return new StorageError("cancelled", `Snapshot transfer aborted: ${reason}`);
}
