/** Values whose sum stays the same, while their length grows from 4 KiB to 512 KiB in a year. */
import { ZkError, type EnsembleClient } from "../../../src/client/index.ts";

export const DOCUMENTS_PATH = "/documents";

const TOTAL_BYTES = 6 * 1024 * 1024;
const FIRST_BYTES = 4096;
const DOUBLINGS = 7;
/** How often all of them are replaced in a year. */
const TURNOVERS = 12;

export class Documents {
  /** The oldest comes first. */
  readonly #held: { readonly path: string; readonly bytes: number }[] = [];
  #heldBytes = 0;
  #writtenBytes = 0;

  /** Does the writes that are due at this share of the year. It may be repeated after an error. */
  async ageTo(share: number, client: EnsembleClient): Promise<void> {
    const bytes = Math.round(FIRST_BYTES * 2 ** (DOUBLINGS * share));
    while (this.#writtenBytes < TOTAL_BYTES * (1 + TURNOVERS * share)) {
      const count = Math.ceil(TOTAL_BYTES / 64 / bytes);
      const paths = Array.from(
        { length: count },
        (_, at) => `${DOCUMENTS_PATH}/${this.#writtenBytes}-${at}`,
      );
      const data = Buffer.alloc(bytes, "x");
      await Promise.all(paths.map((path) => client.create(path, data).catch(unlessDone)));
      for (const path of paths) this.#held.push({ path, bytes });
      this.#writtenBytes += count * bytes;
      this.#heldBytes += count * bytes;
    }
    let gone = 0;
    let left = this.#heldBytes;
    while (left > TOTAL_BYTES) left -= this.#held[gone++]!.bytes;
    const oldest = this.#held.slice(0, gone);
    await Promise.all(oldest.map(({ path }) => client.delete(path).catch(unlessDone)));
    this.#held.splice(0, gone);
    this.#heldBytes = left;
  }
}

function unlessDone(error: unknown): void {
  if (!(error instanceof ZkError) || !["nodeExists", "noNode"].includes(error.code)) throw error;
}
