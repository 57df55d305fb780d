/** Summarises each history in a store: its servers and recovery window. Needs no key. */
import { toError } from "../../base/index.ts";
import type { ArchiveStore } from "../stores/store.ts";
import type { Archive } from "./archive.ts";
import { findOrigin } from "./find-origin.ts";
import { listHistories, membersOfFamily } from "./histories.ts";
import { openArchive } from "./open-archive.ts";
import { findKnownPoints, findRanges } from "./recovery-ranges.ts";

export interface HistorySummary {
  /** The name that chooses it. The first of several under one name ends with `~1`. */
  readonly name: string;
  /** `host:port` of its last known voters; none in format 1 (0.1.0). */
  readonly members: readonly string[];
  /** The first and the last time of each unbroken range, in ms. */
  readonly spans: readonly (readonly [number, number])[];
  /** The time of its last known transaction, restorable or not. */
  readonly endMs?: number | undefined;
  /** The estimated memory for the tree of its largest base backup. */
  readonly footprintBytes?: number;
}

/** How much more a znode takes in memory than in a snapshot. */
const NODE_EXTRA_BYTES = 76;
/** The assumed size in a snapshot, where a manifest does not state it. */
const NODE_TYPICAL_BYTES = 300;

/** The warnings name the directories that cannot be read. @throws if the store cannot be listed. */
export async function summariseHistories(
  store: ArchiveStore,
): Promise<{ readonly histories: HistorySummary[]; readonly warnings: string[] }> {
  const { names, ...listed } = await listHistories(store);
  const warnings = [...listed.warnings];
  const histories: HistorySummary[] = [];
  for (const folder of names) {
    try {
      const archive = await openArchive(store, folder);
      const name = membersOfFamily(names, folder).length > 1 ? `${folder}~1` : folder;
      const { members } = await findOrigin(store, archive);
      const endMs = findKnownPoints(archive).at(-1)?.timeMs;
      const footprintBytes = archive.bases.reduce((most, { nodeCount, dataBytes, snapshot }) => {
        const bytes = dataBytes ?? snapshot.bytes + nodeCount * NODE_TYPICAL_BYTES;
        return Math.max(most, bytes + nodeCount * NODE_EXTRA_BYTES);
      }, 0);
      histories.push({ name, members, spans: findSpans(archive), endMs, footprintBytes });
    } catch (error) {
      warnings.push(`${folder}: ${toError(error).message}`);
    }
  }
  return { histories, warnings };
}

/** A range extends to the last time that an archiver saw the ensemble idle. */
function findSpans(archive: Archive): HistorySummary["spans"] {
  return findRanges(archive).map(({ from, to }) => {
    const quiet = archive.notes.filter(({ zxid }) => zxid === to.zxid);
    return [from.timeMs, quiet.reduce((ms, { untilMs }) => Math.max(ms, untilMs), to.timeMs)];
  });
}
