/**
 * The marks with which one run of `prune` announces deletions to a later one. A mark is a JSON list
 * of names. In format 2, the entry `<history>/log/<zxid>` stands for all segments that end by that
 * zxid.
 */
import { isFuture } from "../../base/index.ts";
import { isUnavailable } from "../archive/store-failures.ts";
import {
  markName,
  parseMarkName,
  segmentsFrom,
  type Segment,
} from "../names/object-names-format.ts";
import { listNames, readWhole, type ArchiveStore } from "../stores/store.ts";

/** Beside packs, a longer mark is one of format 1 that names their objects. It is not read. */
const MARK_BYTES_MAX = 8 * 1024 * 1024;

export interface Unneeded {
  readonly ensemble: string;
  readonly names: readonly string[];
  readonly segments: readonly Segment[];
  /** Segments are then marked by zxid, because each listing packs them differently. */
  readonly hasPacks: boolean;
}

export interface Marks {
  /** The names whose grace period has ended, each with its first mark. */
  readonly due: Map<string, string>;
  readonly waiting: Set<string>;
  /** The marks to delete afterwards. */
  readonly dueMarks: Set<string>;
}

export async function writeMark(
  store: ArchiveStore,
  { ensemble, names, segments, hasPacks }: Unneeded,
  nowMs: number,
): Promise<void> {
  const entries = new Set(names);
  const ends = (hasPacks ? segments : [])
    .filter(({ name }) => entries.delete(name))
    .map(({ last }) => segmentsFrom(ensemble, last.zxid));
  const content = JSON.stringify([...entries, ...ends.sort().slice(-1)], null, 2);
  await store.create(markName(ensemble, nowMs), [Buffer.from(`${content}\n`)]);
}

/** Drops the marks from the future, so that their objects are marked again. */
export async function readMarks(
  store: ArchiveStore,
  unneeded: Unneeded,
  { nowMs, graceMs }: { readonly nowMs: number; readonly graceMs: number },
): Promise<Marks> {
  const marks: Marks = { due: new Map(), waiting: new Set(), dueMarks: new Set() };
  for (const mark of await listNames(store, `${unneeded.ensemble}/unneeded`)) {
    const timeMs = parseMarkName(mark);
    if (timeMs === null) continue;
    const isDue = timeMs <= nowMs - graceMs;
    const isWrong = isFuture(timeMs, nowMs);
    if (isDue || isWrong) marks.dueMarks.add(mark);
    if (isWrong) continue;
    try {
      for (const name of await readMark(store, mark, unneeded)) {
        if (!isDue) marks.waiting.add(name);
        else if (!marks.due.has(name)) marks.due.set(name, mark);
      }
    } catch (error) {
      // What it named is marked again. An unavailable mark stays for the next run.
      if (isUnavailable(error)) marks.dueMarks.delete(mark);
    }
  }
  return marks;
}

/** Returns the unneeded names that a mark covers. */
async function readMark(
  store: ArchiveStore,
  mark: string,
  { ensemble, names, segments, hasPacks }: Unneeded,
): Promise<string[]> {
  const content = await readWhole(store, mark, hasPacks ? MARK_BYTES_MAX : undefined);
  const entries = JSON.parse(content.toString("utf8")) as string[];
  const covered = new Set(entries);
  const end = entries.find((entry) => /\/log\/[0-9a-f]{16}$/u.test(entry)) ?? "";
  for (const { name, last } of segments)
    if (segmentsFrom(ensemble, last.zxid) <= end) covered.add(name);
  return names.filter((name) => covered.has(name));
}
