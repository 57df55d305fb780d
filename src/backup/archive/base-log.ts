/** Streams a base backup's log to the store. It has all writes during the transfer. */
import { PassThrough, type Readable } from "node:stream";
import { encodeLogHeader } from "../../storage/index.ts";
import { JuteWriter, runOf } from "../../wire/index.ts";
import type { BasePart } from "./manifest-format.ts";

const CHUNK_BYTES = 256 * 1024;
/** Bridges the latency of the store. ZooKeeper queues in memory while an archiver does not read. */
const WAITING_BYTES_MAX = 16 * 1024 * 1024;

export class BaseLog {
  readonly #chunk = new JuteWriter();
  readonly #body = new PassThrough({ writableHighWaterMark: WAITING_BYTES_MAX });
  readonly #stored: Promise<BasePart>;

  constructor(store: (body: Readable) => Promise<BasePart>) {
    this.#chunk.writeRaw(encodeLogHeader());
    this.#stored = store(this.#body);
    this.#stored.catch(() => undefined);
  }

  /** Returns false if no more should be added until `drained` resolves. */
  add(payload: Buffer): boolean {
    this.#chunk.writeRaw(runOf(payload).bytes);
    return this.#chunk.length < CHUNK_BYTES || this.#body.write(this.#chunk.takeCopy());
  }

  /** @throws the error of the store. */
  async drained(): Promise<void> {
    await Promise.race([this.#stored, new Promise((resolve) => this.#body.once("drain", resolve))]);
  }

  end(): Promise<BasePart> {
    this.#body.end(this.#chunk.takeCopy());
    return this.#stored;
  }

  abandon(): void {
    this.#body.destroy();
  }
}
