/**
 * What a pod tells the operator about the histories in a store. It travels as the pod's termination
 * message, of which Kubernetes keeps only 4096 bytes.
 */
import { BackupError, type HistorySummary, type RecoveryTarget } from "../../backup/index.ts";
import type { ArchiveStatus } from "../api/backup-status.ts";
import { requestMiBFor } from "../desired/backup-pods.ts";
import { ensembleOfHost } from "../desired/member-names.ts";

/** A permanent reason why a pod cannot restore the recovery target. */
export interface PodRefusal {
  /** The history that it has read; null if it could not choose one. */
  readonly archive: string | null;
  readonly message: string;
  /** True if the whole store was read, and has no archive of the ensemble. */
  readonly isAbsent?: boolean;
}

export interface StoreListing {
  /** Those of the pod's namespace first, and then the newest first. */
  readonly archives: readonly ArchiveStatus[];
  /** Histories that did not fit. */
  readonly omitted: number;
  /** About the first directory that cannot be read. */
  readonly warning?: string | undefined;
  readonly refusal?: PodRefusal | undefined;
}

/** The name, the Ensemble as `namespace/name` or "", the ranges in ms, and the MiB to restore. */
type Entry = readonly [string, string, readonly (readonly [number, number])[], ...number[]];

type Message = Omit<StoreListing, "archives"> & { readonly entries: readonly Entry[] };

const MESSAGE_BYTES_MAX = 4096;
/** Even if each character takes three bytes, a refusal and a warning fit. */
const REFUSAL_LENGTH_MAX = 1000;
const WARNING_LENGTH_MAX = 250;

/** The most ranges of one history; these are the newest. */
const RANGES_MAX = 10;

interface Found {
  readonly histories: readonly HistorySummary[];
  readonly warnings: readonly string[];
}

/**
 * Returns the newest history of `namespace/name`, preferring one that covers the target time. A
 * corrupt one is not skipped. Null means that there is none; undefined, that it is uncertain.
 *
 * @throws BackupError `unavailable` if a part of the store cannot be read.
 */
export function findNewestOf(
  home: string,
  { histories, warnings }: Found,
  target: RecoveryTarget,
): string | null | undefined {
  if (warnings.length > 0) {
    const problem = `Cannot find the newest archive of ${home}: ${warnings.join("; ")}`;
    throw new BackupError("unavailable", `${problem}. Fix the store, or set spec.archive`);
  }
  const timeMs = target.kind === "time" ? target.timeMs : Infinity;
  const candidates = histories
    .filter((history) => history.members.length === 0 || toEntry(history)[1] === home)
    .sort((left, right) => (right.endMs ?? Infinity) - (left.endMs ?? Infinity));
  const covers = ({ spans }: HistorySummary): boolean =>
    spans.some(([fromMs, toMs]) => fromMs <= timeMs && timeMs <= toMs);
  const newest = candidates.find(covers) ?? candidates[0];
  if (newest === undefined) return null;
  return newest.members.length === 0 ? undefined : newest.name;
}

export function formatListing(found: Found, namespace: string, refusal?: PodRefusal): string {
  const isNear = ([, owner]: Entry): number => Number(owner.startsWith(`${namespace}/`));
  const endOf = ([, , spans]: Entry): number => spans.at(-1)?.[1] ?? 0;
  const all = found.histories
    .map(toEntry)
    .sort((left, right) => isNear(right) - isNear(left) || endOf(right) - endOf(left));
  const words = {
    warning: found.warnings[0]?.slice(0, WARNING_LENGTH_MAX),
    refusal: refusal && { ...refusal, message: refusal.message.slice(0, REFUSAL_LENGTH_MAX) },
  };
  for (let count = all.length; ; count -= 1) {
    const message: Message = { entries: all.slice(0, count), omitted: all.length - count };
    const text = JSON.stringify({ ...message, ...words });
    if (count === 0 || Buffer.byteLength(text) <= MESSAGE_BYTES_MAX) return text;
  }
}

/** Returns null for any other text, such as the end of a log. */
export function parseListing(text: string): StoreListing | null {
  try {
    const { entries, ...rest } = JSON.parse(text) as Message;
    return { ...rest, archives: entries.map(toStatus) };
  } catch {
    return null;
  }
}

function toEntry({ name, members, spans, footprintBytes = 0 }: HistorySummary): Entry {
  const owner = members.map(ensembleOfHost).find((found) => found !== null);
  const home = owner ? `${owner.namespace}/${owner.name}` : "";
  const mib = requestMiBFor(footprintBytes);
  return [name, home, spans.slice(-RANGES_MAX), ...(mib === undefined ? [] : [mib])];
}

function toStatus([archive, owner, spans, restoreMemoryMiB]: Entry): ArchiveStatus {
  const [namespace = "", ensemble] = owner.split("/");
  const ranges = spans.map(([fromMs, toMs]) => {
    return { from: new Date(fromMs).toISOString(), to: new Date(toMs).toISOString() };
  });
  const size = restoreMemoryMiB !== undefined && { restoreMemoryMiB };
  return { archive, ...size, ...(ensemble === undefined ? {} : { namespace, ensemble }), ranges };
}
