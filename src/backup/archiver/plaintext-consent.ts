/**
 * An ensemble that is encrypted at rest gets no new plaintext archive without consent. One that it
 * has already goes on, also after a restore or with a new id, because a refusal would leave a gap.
 */
import { familyOf, membersOfFamily } from "../archive/histories.ts";
import { scanArchive } from "../archive/open-archive.ts";
import type { Origin } from "../archive/origin.ts";
import type { ArchiveStore } from "../stores/store.ts";
import type { EnsembleSource, Leader } from "./ensemble-source.ts";
import { readCandidate } from "./prove-history.ts";

interface Archiving {
  readonly store: ArchiveStore;
  readonly source: EnsembleSource;
  readonly name: string;
  readonly continues?: readonly string[] | undefined;
  readonly allowsPlaintext?: boolean | undefined;
}

/** Returns null if no consent is missing. Call it after the source was opened. */
export function findPlaintextProblem({ store, source, allowsPlaintext }: Archiving): string | null {
  if (source.encryptsAtRest !== true || store.encrypts === true || allowsPlaintext === true)
    return null;
  return (
    `The ensemble is encrypted at rest, but the archive ${store.title} is not. ` +
    "Give --recipient or --allow-plaintext; on Kubernetes, set spec.recipients or " +
    "spec.allowPlaintext in the EnsembleBackupStore"
  );
}

/** Whether the store has a history of this ensemble, or of one that it continues. */
export async function hasArchive(
  { store, name, continues = [] }: Archiving,
  folders: readonly string[],
  leader: Leader,
): Promise<boolean> {
  const families = new Set(folders.map(familyOf));
  const named = [leader.ensembleId ?? [], continues.slice(1)].flat();
  if (named.some((history) => families.has(familyOf(history)))) return true;
  // All ensembles without an id share the default name, so there the origin decides.
  const origins: Origin[] = [];
  for (const folder of membersOfFamily(folders, name)) {
    const archive = await scanArchive(store, folder, { from: { kind: "latest" } });
    const candidate = await readCandidate(store, archive);
    if (candidate !== null) origins.push(candidate.origin);
  }
  const isOwn = ({ historyId, members }: Origin): boolean =>
    historyId === null
      ? members.some((member) => leader.members.includes(member))
      : historyId === leader.historyId;
  return origins.some(isOwn);
}
