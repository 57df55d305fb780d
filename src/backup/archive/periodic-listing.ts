/** Opens an archive again and again, at an average cost that does not grow with its segments. */
import type { ArchiveStore } from "../stores/store.ts";
import type { Archive } from "./archive.ts";
import { openArchive, type OpenOptions } from "./open-archive.ts";

/** For each so many packed segments, one call lists only the newest: an hour's, without merging. */
const SEGMENTS_PER_CALL = 3600;

export class PeriodicListing {
  #last: Archive | undefined;
  #shortCallsLeft = 0;

  /** Makes the next call list everything. */
  reset(): void {
    this.#last = undefined;
  }

  async open(store: ArchiveStore, ensemble: string, options: OpenOptions = {}): Promise<Archive> {
    const earlier = this.#last?.ensemble === ensemble ? this.#last : undefined;
    const keepsPacks = earlier !== undefined && this.#shortCallsLeft-- > 0;
    const archive = await openArchive(store, ensemble, { ...options, earlier, keepsPacks });
    const packedCount = archive.segments.reduce((sum, { pack }) => sum + (pack?.count ?? 0), 0);
    if (!keepsPacks || packedCount === 0)
      this.#shortCallsLeft = Math.floor(packedCount / SEGMENTS_PER_CALL);
    this.#last = archive;
    return archive;
  }
}
