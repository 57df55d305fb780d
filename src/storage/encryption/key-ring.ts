/**
 * The keys of a running server, and the number of its files that need each key. The keys can be
 * replaced, but only by keys with which the server could start again.
 */
import type { Logger } from "../../base/index.ts";
import type { Folder } from "../folders/folder.ts";
import { StorageError } from "../storage-error.ts";
import { findKey, type DiskKey, type DiskKeys } from "./disk-keys.ts";
import { findNeededKeys, refuseMissingKeys, type NeededKey } from "./needed-keys.ts";

export class KeyRing implements DiskKeys {
  readonly #logger: Logger;
  #keys: DiskKeys;
  #folders: readonly Folder[] = [];
  #needed: readonly NeededKey[] = [];
  #counting: Promise<void> = Promise.resolve();

  constructor(keys: DiskKeys, logger: Logger) {
    this.#keys = keys;
    this.#logger = logger;
  }

  get keyFile(): string | null {
    return this.#keys.keyFile;
  }

  get all(): readonly DiskKey[] {
    return this.#keys.all;
  }

  get writing(): DiskKey | null {
    return this.#keys.writing;
  }

  /** The number of logs and snapshots by the id of their key, or "none" for plain ones. */
  get fileCounts(): ReadonlyMap<string, number> {
    const counts = new Map(["none", ...this.all.map(({ id }) => id)].map((id) => [id, 0]));
    for (const { keyId } of this.#needed) {
      const id = keyId ?? "none";
      counts.set(id, (counts.get(id) ?? 0) + 1);
    }
    return counts;
  }

  /** The ids of the keys without which the server could not start again. */
  get idsInUse(): string[] {
    const ids = [this.writing?.id, ...this.#needed.map(({ keyId }) => keyId)];
    return [...new Set(ids.filter((id) => typeof id === "string"))];
  }

  /** Counts the files for the first time. @throws StorageError, such as `missing-key`. */
  async attach(folders: readonly Folder[]): Promise<void> {
    this.#folders = folders;
    this.#needed = await findNeededKeys(folders);
    refuseMissingKeys(this.#needed, this);
    this.#report();
  }

  /** Counts the files again. Never rejects. */
  recount(): Promise<void> {
    this.#counting = this.#counting.then(async () => {
      try {
        this.#needed = await findNeededKeys(this.#folders);
      } catch (error) {
        this.#logger.warn("Failed to count files by encryption key", { error });
      }
    });
    return this.#counting;
  }

  /**
   * Puts other keys in force.
   * @throws StorageError `missing-key` when they lack a key in use; nothing changes then.
   */
  replace(keys: DiskKeys): void {
    refuseMissingKeys(this.#needed, keys);
    // A file with this key may be in flight, and not counted yet.
    const id = this.writing?.id;
    if (id !== undefined && findKey(keys, id) === undefined) {
      const message = `'${keys.keyFile ?? ""}' lacks the key ${id}, which encrypts new files`;
      throw new StorageError("missing-key", message);
    }
    this.#keys = keys;
    this.#report();
  }

  #report(): void {
    this.#logger.info("Disk encryption keys loaded", {
      newFiles: this.writing?.id ?? "plain",
      filesByKey: Object.fromEntries(this.fileCounts),
    });
  }
}
