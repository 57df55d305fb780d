/** A store that reports how much is read from it and written to it. */
import { pagesOf, type ArchiveStore, type LogEnd, type Pages, type StoredObject } from "./store.ts";

/** Since the store was opened. */
export interface StoreTraffic {
  readonly objectsRead: number;
  readonly bytesRead: number;
  readonly bytesWritten: number;
}

export class ObservedStore implements ArchiveStore {
  readonly title: string;
  readonly encrypts: boolean;
  readonly #store: ArchiveStore;
  readonly #onTraffic: (traffic: StoreTraffic) => void;
  readonly #traffic = { objectsRead: 0, bytesRead: 0, bytesWritten: 0 };

  constructor(store: ArchiveStore, onTraffic: (traffic: StoreTraffic) => void) {
    this.title = store.title;
    this.encrypts = store.encrypts ?? false;
    this.#store = store;
    this.#onTraffic = onTraffic;
  }

  listFolders(): Promise<string[]> {
    return this.#store.listFolders();
  }

  list(folder: string, after?: string): Promise<StoredObject[]> {
    return this.#store.list(folder, after);
  }

  pages(folder: string, after?: string, known?: Iterable<string>): Pages {
    return pagesOf(this.#store, folder, after, known);
  }

  async *read(name: string): AsyncGenerator<Buffer> {
    this.#traffic.objectsRead += 1;
    for await (const chunk of this.#store.read(name)) {
      this.#traffic.bytesRead += chunk.length;
      this.#onTraffic(this.#traffic);
      yield chunk;
    }
  }

  create(
    name: string,
    content: Iterable<Buffer> | AsyncIterable<Buffer>,
    end?: LogEnd,
  ): Promise<boolean> {
    return this.#store.create(name, this.#counted(content), end);
  }

  remove(name: string): Promise<void> {
    return this.#store.remove(name);
  }

  async readEnd(name: string): Promise<LogEnd | null> {
    return (await this.#store.readEnd?.(name)) ?? null;
  }

  async hasSameReaders(name: string): Promise<boolean> {
    return (await this.#store.hasSameReaders?.(name)) ?? true;
  }

  async removeUnfinished(folder: string, untilMs: number): Promise<number> {
    return (await this.#store.removeUnfinished?.(folder, untilMs)) ?? 0;
  }

  async *#counted(content: Iterable<Buffer> | AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of content) {
      this.#traffic.bytesWritten += chunk.length;
      this.#onTraffic(this.#traffic);
      yield chunk;
    }
  }
}
