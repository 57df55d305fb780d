/**
 * Reads segments in their order. Several are fetched at a time: over a network, each takes a while.
 * Each is decoded only in its turn, because it then needs many times the memory.
 */
import { toError } from "../../base/index.ts";
import type { Segment } from "../names/object-names-format.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { decodeSegment, fetchLog } from "./log-content.ts";

/** Segments that are fetched at a time. The largest have 8 MiB. */
const SEGMENTS_MAX = 8;

export interface ReadSegment {
  readonly segment: Segment;
  /** Empty after an error. */
  readonly payloads: readonly Buffer[];
  readonly error: Error | null;
}

interface Fetch {
  readonly segment: Segment;
  readonly content: Promise<Buffer>;
}

export async function* readSegments(
  store: ArchiveStore,
  segments: Iterable<Segment>,
): AsyncGenerator<ReadSegment> {
  const begun: Fetch[] = [];
  for (const segment of segments) {
    const content = fetchLog(store, segment.name);
    // A failure is reported in its turn, if the caller reads that far.
    content.catch(() => undefined);
    begun.push({ segment, content });
    const first = begun.length === SEGMENTS_MAX ? begun.shift() : undefined;
    if (first !== undefined) yield await decode(store, first);
  }
  for (const rest of begun) yield await decode(store, rest);
}

async function decode(store: ArchiveStore, { segment, content }: Fetch): Promise<ReadSegment> {
  try {
    return { segment, payloads: decodeSegment(store, segment, await content), error: null };
  } catch (error) {
    return { segment, payloads: [], error: toError(error) };
  }
}
