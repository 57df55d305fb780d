/**
 * Records the archiver's progress. This lets a reader distinguish a lost log tail from an idle
 * ensemble, and restore to a time after the last transaction.
 */
import { parseSeenName, seenName, type ProgressRecord } from "../names/object-names-format.ts";
import { inBatches } from "../stores/in-batches.ts";
import { listNames, type ArchiveStore } from "../stores/store.ts";
import { formatOrigin, type Origin } from "./origin.ts";

export async function listProgress(
  store: ArchiveStore,
  ensemble: string,
): Promise<ProgressRecord[]> {
  const names = await listNames(store, `${ensemble}/seen`);
  return names.map(parseSeenName).filter((note) => note !== null);
}

/** Writes a note, and returns its name. */
export async function writeProgress(
  store: ArchiveStore,
  ensemble: string,
  note: Omit<ProgressRecord, "name">,
  origin: Origin,
): Promise<string> {
  const name = seenName(ensemble, note);
  await store.create(name, [formatOrigin(origin)]);
  return name;
}

/** Deletes the progress records that `name` supersedes. */
export async function removeOldProgress(
  store: ArchiveStore,
  ensemble: string,
  name: string,
): Promise<void> {
  // Names sort by zxid, and then by time.
  const earlier = (await listProgress(store, ensemble)).filter((other) => other.name < name);
  // The newest go first, so that holds on old ones do not make them accumulate.
  await inBatches([...earlier.slice(-2), ...earlier.slice(0, -2)], (other) =>
    store.remove(other.name),
  );
}
