/**
 * An open archive. Corruption shows only on read, and archivers merge and prune concurrently. The
 * reader records each object that fails, so that the next plan excludes it.
 */
import { BackupError } from "../backup-error.ts";
import type { RecoveryTarget } from "../names/recovery-target.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { hasSegment, withBadObjects, type Archive, type BadObject } from "./archive.ts";
import { objectsOf } from "./manifest-format.ts";
import type { OldContents } from "./old-segments.ts";
import { openArchive, scanArchive } from "./open-archive.ts";
import { isTransient, requireAvailable } from "./store-failures.ts";

/** An object has failed while it was read. */
export class UnusableObject extends Error {
  override readonly name = "UnusableObject";
  readonly damage: BadObject;

  constructor(damage: BadObject) {
    super(damage.error.message, { cause: damage.error });
    this.damage = damage;
  }
}

export class ArchiveReader {
  readonly store: ArchiveStore;
  readonly #oldContents: OldContents;
  readonly #found: BadObject[] = [];
  #archive: Archive;
  #isForced = false;

  private constructor(store: ArchiveStore, archive: Archive, oldContents: OldContents) {
    this.store = store;
    this.#archive = archive;
    this.#oldContents = oldContents;
  }

  /** @param from skips everything older than the base backup for this target. */
  static async open(
    store: ArchiveStore,
    ensemble: string,
    from?: RecoveryTarget,
  ): Promise<ArchiveReader> {
    const oldContents: OldContents = new Map();
    const archive = await (from === undefined
      ? openArchive(store, ensemble, { oldContents })
      : scanArchive(store, ensemble, { oldContents, from }));
    const reader = new ArchiveReader(store, archive, oldContents);
    reader.#isForced = from?.isForced === true;
    return reader;
  }

  get archive(): Archive {
    return this.#archive;
  }

  /** Lists the whole history again. */
  async reopen(): Promise<void> {
    const options = { oldContents: this.#oldContents };
    const archive = await scanArchive(this.store, this.#archive.ensemble, options);
    this.#archive = withBadObjects(archive, this.#found);
  }

  /** Makes the objects that failed so far eligible again. */
  async clearBadObjects(): Promise<void> {
    this.#found.length = 0;
    await this.reopen();
  }

  /** Excludes an object from later plans. @throws if the whole store fails. */
  async reject(damage: BadObject): Promise<void> {
    const { name, error } = damage;
    const isContent = error instanceof BackupError && ["damaged", "usage"].includes(error.code);
    if (!isContent) {
      await this.reopen();
      const isOfBase = this.#archive.bases.flatMap(objectsOf).includes(name);
      // It was merged or pruned. The new listing shows whether anything is missing.
      if (!isOfBase && !hasSegment(this.#archive, name, damage.zxid)) return;
    }
    this.#found.push(damage);
    this.#archive = withBadObjects(this.#archive, [damage]);
  }

  /** @throws BackupError `unavailable`. A forced read skips permanently unreadable objects. */
  requireAvailable(fromZxid?: bigint): void {
    const counts = ({ error }: BadObject): boolean => !this.#isForced || isTransient(error);
    requireAvailable([...this.#archive.damage.values()].filter(counts), fromZxid);
  }

  /** Retries `work` until no object fails. Each attempt excludes one more object. */
  async withFallback<Result>(work: (archive: Archive) => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        return await work(this.#archive);
      } catch (error) {
        if (!(error instanceof UnusableObject)) {
          this.requireAvailable();
          throw error;
        }
        await this.reject(error.damage);
      }
    }
  }
}
