/** Summarises each history in a store: its servers and recovery window. Needs no key. */
import { toError } from "../../base/index.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import type { ArchiveStore } from "../stores/store.ts";
import type { Archive } from "./archive.ts";
import { findOrigin } from "./find-origin.ts";
import { listHistories, membersOfFamily } from "./histories.ts";
import { beginOf, partsOf } from "./manifest-format.ts";
import { openArchive } from "./open-archive.ts";
import { chainFrom, findKnownEnd, findKnownPoints, findRanges } from "./recovery-ranges.ts";
import type { Stamps } from "./stamps.ts";
import { readSuccession, type Succession } from "./succession.ts";

export interface HistorySummary {
  /** The name that chooses it. The first of several under one name ends with `~1`. */
  readonly name: string;
  /** `host:port` of its last known voters; none in format 1 (0.1.0). */
  readonly members: readonly string[];
  /** The first and the last time of each unbroken range, in ms. */
  readonly spans: readonly (readonly [number, number])[];
  /** The time of its last known transaction, restorable or not. */
  readonly endMs?: number | undefined;
  /** The zxid of that transaction. */
  readonly endZxid?: bigint;
  /** When its oldest base backup was begun, and the first zxid that can be restored from that. */
  readonly begin?: RecoveryPoint | undefined;
  /** The stored size of its newest base backup and the log after it. */
  readonly bytes?: number;
  readonly succession?: Succession["continues"] | null;
  readonly restoredTo?: Succession["ends"] | undefined;
  /** Those of its base backups, oldest first. */
  readonly stamps?: readonly Stamps[];
}

/** The warnings say why directories are unread. @throws if the store cannot be listed. */
export async function summariseHistories(
  store: ArchiveStore,
): Promise<{ histories: HistorySummary[]; unread: string[]; warnings: string[] }> {
  const { names, ...listed } = await listHistories(store);
  const unread = [...listed.unread];
  const warnings = [...listed.warnings];
  const histories: HistorySummary[] = [];
  for (const folder of names) {
    try {
      const archive = await openArchive(store, folder);
      const name = membersOfFamily(names, folder).length > 1 ? `${folder}~1` : folder;
      const { members } = await findOrigin(store, archive);
      const endMs = findKnownPoints(archive).at(-1)?.timeMs;
      const first = archive.bases[0];
      const last = archive.bases.at(-1);
      const needed = last ? [...partsOf(last), ...chainFrom(archive, last.exactFrom)] : [];
      const record = await readSuccession(store, folder);
      histories.push({
        ...{ name, members, spans: findSpans(archive), endMs, endZxid: findKnownEnd(archive) },
        begin: first && { zxid: first.exactFrom, timeMs: beginOf(first) },
        bytes: needed.reduce((sum, { bytes }) => sum + bytes, 0),
        succession: record?.continues ?? null,
        restoredTo: record?.ends,
        stamps: archive.bases.flatMap(({ stamps }) => stamps ?? []),
      });
    } catch (error) {
      unread.push(folder);
      warnings.push(`${folder}: ${toError(error).message}`);
    }
  }
  return { histories, unread, warnings };
}

/** A range extends to the last time that an archiver saw the ensemble idle. */
function findSpans(archive: Archive): HistorySummary["spans"] {
  return findRanges(archive).map(({ from, to }) => {
    const quiet = archive.notes.filter(({ zxid }) => zxid === to.zxid);
    return [from.timeMs, quiet.reduce((ms, { untilMs }) => Math.max(ms, untilMs), to.timeMs)];
  });
}
