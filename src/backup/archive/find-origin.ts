/** Reads the newest of the notes and manifests that name a history's servers. */
import { originName } from "../names/object-names-format.ts";
import type { ArchiveStore } from "../stores/store.ts";
import type { Archive } from "./archive.ts";
import { UNKNOWN_ORIGIN, readOriginNote, type Origin } from "./origin.ts";

/** Returns the servers that last wrote to a history, as far as known. */
export async function findOrigin(store: ArchiveStore, archive: Archive): Promise<Origin> {
  const note = archive.notes.at(-1);
  const base = archive.bases.findLast((each) => each.lineage);
  const isNewer = note !== undefined && note.zxid >= (base?.exactFrom ?? 0n);
  const noted = isNewer ? await readOriginNote(store, note.name) : null;
  const known = noted ?? base?.lineage?.origin;
  return known ?? (await readOriginNote(store, originName(archive.ensemble))) ?? UNKNOWN_ORIGIN;
}
