/** Lists the objects of a history in little memory, however many segments it has. */
import { parseSegmentName, type Segment } from "../names/object-names-format.ts";
import {
  byName,
  checkSize,
  pagesOf,
  type ArchiveStore,
  type StoredObject,
} from "../stores/store.ts";
import type { BadObject } from "./archive.ts";
import { findContradiction } from "./find-fork.ts";
import { PACKING, packSegments } from "./segment-packs.ts";

export interface Listed {
  /** Those of format 2, and their packs. */
  readonly segments: readonly Segment[];
  /** The truncated ones among them. */
  readonly damage: readonly BadObject[];
  /** All other objects, in the order of their names. */
  readonly others: readonly StoredObject[];
}

export async function listObjects(
  store: ArchiveStore,
  folder: string,
  after?: string,
  known?: Iterable<string>,
): Promise<Listed> {
  const packed: Segment[] = [];
  const loose: Segment[] = [];
  const damage: BadObject[] = [];
  const others: StoredObject[] = [];
  for await (const page of pagesOf(store, folder, after, known)) {
    for (const object of page) {
      const segment = parseSegmentName(object.name);
      if (segment === null) {
        others.push(object);
        continue;
      }
      const error = checkSize(store, segment, object.bytes);
      if (error !== null) damage.push({ name: segment.name, zxid: segment.first.zxid, error });
      if (loose.push(segment) <= PACKING.looseMax) continue;
      // A pack would hide the times that prove a fork.
      const isForked = findContradiction({ bases: [], notes: [], segments: loose }) !== null;
      if (isForked) packed.push(...loose.splice(0));
      else packed.push(...packSegments(loose.splice(0, PACKING.looseMax - PACKING.looseMin)));
    }
  }
  return { segments: [...packed, ...loose], damage, others: others.sort(byName) };
}

/** Returns what is in any of the listings. */
export function joinListings(all: readonly Listed[]): Listed {
  const unique = <Item extends { name: string }>(of: (one: Listed) => readonly Item[]): Item[] => [
    ...new Map(all.flatMap(of).map((item) => [item.name, item])).values(),
  ];
  const others = unique((one) => one.others).sort(byName);
  return { segments: unique((one) => one.segments), damage: unique((one) => one.damage), others };
}
