/**
 * Reads segments in their order. Several are fetched at a time: over a network, each takes a while.
 * Each is decoded only in its turn, because it then needs many times the memory.
 */
import { toError } from "../../base/index.ts";
import { parseBaseName, type Segment } from "../names/object-names-format.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { decodeSegment, fetchLog, lastPointOf, streamLog } from "./log-content.ts";
import { unpack } from "./segment-packs.ts";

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
  /** Null for a base backup's log, which is yielded in parts. */
  readonly content: Promise<Buffer> | null;
}

/** Yields each object of a pack by itself. */
export async function* readSegments(
  store: ArchiveStore,
  segments: Iterable<Segment>,
): AsyncGenerator<ReadSegment> {
  const begun: Fetch[] = [];
  for (const segment of Iterator.from(segments).flatMap(unpack)) {
    const content = parseBaseName(segment.name) === null ? fetchLog(store, segment.name) : null;
    // A failure is reported in its turn, if the caller reads that far.
    content?.catch(() => undefined);
    begun.push({ segment, content });
    const first = begun.length === SEGMENTS_MAX ? begun.shift() : undefined;
    if (first !== undefined) yield* decode(store, first);
  }
  for (const rest of begun) yield* decode(store, rest);
}

async function* decode(store: ArchiveStore, fetch: Fetch): AsyncGenerator<ReadSegment> {
  let { segment } = fetch;
  try {
    const whole = fetch.content && [decodeSegment(store, segment, await fetch.content)];
    for await (const payloads of whole ?? streamLog(store, segment.name)) {
      yield { segment, payloads, error: null };
      segment = { ...segment, previous: lastPointOf(payloads).zxid };
    }
  } catch (error) {
    yield { segment, payloads: [], error: toError(error) };
  }
}
