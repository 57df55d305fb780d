/** Tells an archiver which base backups it must keep for `EnsembleBackup` objects. */
import { familyOf, formatPins, type Pin } from "../../backup/index.ts";
import { KubeError } from "../../kube/index.ts";
import type { KubeObject, Manifest } from "../../kube/index.ts";
import type { BackupSpec, ScheduleSpec, StoreSpec } from "../api/backup-schemas.ts";
import { readAccepted, type Ensemble } from "../api/index.ts";
import { buildPinsMap, formerArchives, withCommon } from "../desired/backup-children.ts";
import type { BackupOwner } from "../desired/backup-children.ts";
import { deleteChild, findByName, isOurs } from "../objects/child-writer.ts";
import { createdMsOf } from "../objects/cluster-reader.ts";
import { readStatus } from "../objects/phase-status.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import { OperatorError } from "../operator-error.ts";
import type { BackupTools } from "./backup-context.ts";
import { readOwner } from "./backup-object.ts";
import { BACKUP, STORE } from "./resources.ts";
import { placeOfStore } from "./shared-history.ts";
import { mayShareLocation } from "./store-place.ts";
import { keyOfUnwatched, syncUnwatched } from "./unwatched-children.ts";

type Schedule = BackupOwner<ScheduleSpec>;

/** Tolerated skew between the clocks of the API server and of a backup's node. */
const SKEW_MS = 5 * 60_000;

/**
 * Writes the pin file, also for a schedule that is refused. Beside a rival it removes the file,
 * which stops the pruning of an archiver that cannot be changed. Returns a warning if that fails.
 */
export async function syncPins(
  schedule: Schedule,
  rival: string | undefined,
  tools: BackupTools,
): Promise<string | null> {
  const { cache } = tools;
  const { namespace, spec, uid } = schedule;
  const ensemble = cache.get(ENSEMBLE, { namespace, name: spec.ensemble });
  const store = cache.get(STORE, { namespace, name: spec.store });
  const owner = withCommon(schedule, {
    ensemble: ensemble && readIfValid(ensemble),
    store: store && readOwner<StoreSpec>(store),
  });
  const pins = cache.inGroup(BACKUP, namespace).flatMap((backup) => pinOf(backup, schedule) ?? []);
  const map = buildPinsMap(owner, formatPins(pins)) as Manifest;
  const failure = await syncUnwatched(map, rival === undefined, uid, tools);
  if (failure === null) return null;
  const effect = (await removePins(map, tools))
    ? "Nothing is pruned"
    : "An EnsembleBackup may be pruned";
  return `${effect}, because ConfigMap ${map.metadata.name} cannot be written: ${failure}`;
}

export function readIfValid(ensemble: KubeObject): Ensemble | undefined {
  try {
    return readAccepted(ensemble);
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    return undefined;
  }
}

/** Makes the next `syncPins()` check the ConfigMap, even if no pin has changed. */
export function distrustPins({ uid }: Schedule, { unwatched }: BackupTools): void {
  unwatched.delete(keyOfUnwatched("ConfigMap", uid));
}

/** Without its pin file, an archiver prunes nothing. Returns whether the file is gone. */
async function removePins(map: Manifest, tools: BackupTools): Promise<boolean> {
  try {
    const stale = await findByName(tools.client, map);
    if (stale === undefined) return true;
    if (!isOurs(stale, map)) return false;
    await deleteChild(stale, tools);
    return true;
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return false;
  }
}

/**
 * Whether a backup is in the location, and in one of the histories, that a schedule prunes. Without
 * the Ensemble, those may be any. @throws KubeError
 */
export async function couldPruneBackup(
  { cache, client }: BackupTools,
  schedule: Schedule,
  ensemble: Ensemble | undefined,
): Promise<boolean> {
  const { namespace, spec } = schedule;
  const families = ensemble && [
    ensemble.status?.ensembleUid,
    ...formerArchives(spec, ensemble).map(familyOf),
  ];
  const place = placeOfStore(cache, namespace, spec.store);
  const stores = cache.inGroup(BACKUP, namespace).flatMap((backup) => {
    const pin = pinOf(backup, schedule);
    if (pin === null) return [];
    const own = readOwner<BackupSpec>(backup).spec;
    const isOfHistory =
      "sinceMs" in pin
        ? own.ensemble === spec.ensemble
        : (families?.includes(familyOf(pin.history)) ?? true);
    return isOfHistory ? [own.store] : [];
  });
  for (const store of new Set(stores)) {
    const its = placeOfStore(cache, namespace, store);
    if (await mayShareLocation(client, namespace, [its, place])) return true;
  }
  return false;
}

/**
 * A backup is pinned by its time until its zxid is known, so the pin precedes its first object.
 * Completed backups of all stores count, because two stores may have one location.
 */
function pinOf(backup: KubeObject, schedule: Schedule): Pin | null {
  const { phase, archive, zxid } = readStatus(backup);
  if (archive !== undefined && zxid !== undefined) return { history: archive, zxid: BigInt(zxid) };
  const { store } = readOwner<BackupSpec>(backup).spec;
  const isPending = phase === undefined || phase === "Running";
  return isPending && store === schedule.spec.store
    ? { sinceMs: createdMsOf(backup) - SKEW_MS }
    : null;
}
