/** Reads segments in their order, several at a time: over a network, each takes a while. */
import { toError } from "../../base/index.ts";
import type { Segment } from "../names/object-names-format.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { readSegment } from "./log-content.ts";

/** Segments that may be in memory. The largest have 8 MiB. */
const SEGMENTS_MAX = 8;

export interface ReadSegment {
  readonly segment: Segment;
  /** Empty after an error. */
  readonly payloads: readonly Buffer[];
  readonly error: Error | null;
}

export async function* readSegments(
  store: ArchiveStore,
  segments: Iterable<Segment>,
): AsyncGenerator<ReadSegment> {
  const begun: Promise<ReadSegment>[] = [];
  for (const segment of segments) {
    begun.push(
      readSegment(store, segment).then(
        (payloads) => ({ segment, payloads, error: null }),
        (error: unknown) => ({ segment, payloads: [], error: toError(error) }),
      ),
    );
    const first = begun.length === SEGMENTS_MAX ? begun.shift() : undefined;
    if (first !== undefined) yield await first;
  }
  for (const read of begun) yield await read;
}
