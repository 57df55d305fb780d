/**
 * What a pod tells the operator about the histories in a store. It travels as the pod's termination
 * message, of which Kubernetes keeps the first 4096 bytes, or fewer in a pod with many containers.
 * So it has one JSON value per line, in the order of importance, and may end anywhere.
 */
import type { HistorySummary } from "../../backup/index.ts";
import { parseJson } from "../../base/index.ts";
import type { ArchiveStatus } from "../api/backup-status.ts";
import { describeStart, findLatest, homeOf, type Found } from "./archive-lines.ts";

/** A permanent reason why a pod cannot restore the recovery target. */
export interface PodRefusal {
  /** The history that it has read; null if it could not choose one. */
  readonly archive: string | null;
  readonly message: string;
  /** True if the message says what the user must choose. */
  readonly isChoice?: boolean;
}

/** Only a refusal has `start`: the status of a store has no such field. */
type ListedArchive = ArchiveStatus & { readonly start?: string };

export interface StoreListing {
  /** Those that a new Ensemble or a schedule may lack come first. */
  readonly archives: readonly ListedArchive[];
  /** Histories that did not fit. */
  readonly omitted: number;
  /** For each new Ensemble that the pod was given: its latest histories, omitted or not. */
  readonly latestCounts?: readonly number[] | undefined;
  /** The latest histories of the pod's namespace, omitted or not. */
  readonly nearLatestCount?: number | undefined;
  /** Directories that may hold any Ensemble's data: they are unreadable, or name no servers. */
  readonly unidentified?: number | undefined;
  /** About the first directory that cannot be read. */
  readonly warning?: string | undefined;
  readonly refusal?: PodRefusal | undefined;
}

/** The name, the Ensemble as `namespace/name` or "", ranges in ms, 1 if latest, bytes, start. */
type Entry = readonly [string, string, HistorySummary["spans"], number, number, string?];

/** The first line. The operator of 0.6.0 requires `entries`, which is always empty. */
type Head = Omit<StoreListing, "archives" | "warning"> & {
  readonly entries: readonly [];
};

const MESSAGE_BYTES_MAX = 4096;
/** Even if each character takes three bytes, a refusal and a warning fit. */
const REFUSAL_LENGTH_MAX = 1000;
const WARNING_LENGTH_MAX = 250;

const CUT_OFF = "The reason does not fit into the status: see the log of the restore pod";

/** The most ranges of one history; these are the newest. */
const RANGES_MAX = 10;

/** @param newEnsembles names in `namespace`, whose histories are counted even if none fits. */
export function formatListing(
  found: Found,
  namespace: string,
  refusal?: PodRefusal,
  newEnsembles: readonly string[] = [],
): string {
  const newHomes = newEnsembles.map((name) => `${namespace}/${name}`);
  const isAwaited = ([, owner, , isLatest]: Entry): number =>
    newHomes.includes(owner) ? isLatest : 0;
  const endOf = ([, , spans]: Entry): number => spans.at(-1)?.[1] ?? 0;
  const homes = new Set(found.histories.map(homeOf));
  const latestOf = new Map([...homes].map((home) => [home, findLatest(home, found.histories)]));
  const latest = [...latestOf.values()].flat();
  const countLatest = (home: string): number => latestOf.get(home)?.length ?? 0;
  const isNear = (home: string): boolean => home.startsWith(`${namespace}/`);
  // Of several latest histories of one name, all but one are orphans.
  const rankOf = ([, owner, , isLatest]: Entry): number =>
    isNear(owner) ? 1 + isLatest * Math.min(countLatest(owner), 2) : 0;
  const all = found.histories
    .map((one) =>
      toEntry(one, latest.includes(one), refusal && describeStart(one, found.histories)),
    )
    .sort(
      (left, right) =>
        isAwaited(right) - isAwaited(left) ||
        rankOf(right) - rankOf(left) ||
        endOf(right) - endOf(left),
    );
  const message = refusal?.message.slice(0, REFUSAL_LENGTH_MAX) ?? "";
  const head: Head = {
    entries: [],
    omitted: all.length,
    ...(newHomes.length > 0 && { latestCounts: newHomes.map(countLatest) }),
    nearLatestCount: latest.map(homeOf).filter(isNear).length,
    unidentified:
      found.warnings.length + found.histories.filter(({ members }) => members.length === 0).length,
    refusal: refusal && { ...refusal, message: "" },
  };
  const warning = found.warnings[0]?.slice(0, WARNING_LENGTH_MAX) ?? "";
  const text = [head, message, warning, ...all].map((line) => `${JSON.stringify(line)}\n`).join("");
  const kept = Buffer.from(text).subarray(0, MESSAGE_BYTES_MAX);
  return kept.subarray(0, kept.lastIndexOf("\n")).toString();
}

/** Returns null for any other text, such as the end of a log. */
export function parseListing(text: string): StoreListing | null {
  const [head, message, warning, ...rest] = text.split("\n").map(parseJson);
  try {
    const { omitted, latestCounts, nearLatestCount, unidentified, refusal } = head as Head;
    if (!Number.isInteger(omitted)) return null;
    const entries = rest.filter((entry) => entry !== undefined) as Entry[];
    const words = typeof message === "string" ? message : CUT_OFF;
    return {
      omitted: omitted - entries.length,
      archives: entries.map(toStatus),
      ...(latestCounts && { latestCounts }),
      nearLatestCount,
      unidentified,
      ...(refusal && { refusal: { ...refusal, message: words } }),
      ...(typeof warning === "string" && warning !== "" && { warning }),
    };
  } catch {
    return null;
  }
}

function toEntry(history: HistorySummary, isLatest: boolean, start: string | undefined): Entry {
  const { name, spans, bytes = 0 } = history;
  const entry = [name, homeOf(history), spans.slice(-RANGES_MAX), Number(isLatest), bytes] as const;
  return start === undefined ? entry : [...entry, start];
}

function toStatus([archive, owner, spans, latest, sizeBytes, start]: Entry): ListedArchive {
  const [namespace = "", ensemble] = owner.split("/");
  const ranges = spans.map(([fromMs, toMs]) => {
    return { from: new Date(fromMs).toISOString(), to: new Date(toMs).toISOString() };
  });
  const size = { sizeBytes, latest: latest === 1 };
  const home = ensemble !== undefined && { namespace, ensemble };
  return { archive, ...size, ...home, ...(start !== undefined && { start }), ranges };
}
