/** Chooses the connections that pay when backpressure cannot free the room for socket buffers. */
import type { BufferLimits } from "../limits/index.ts";

/** A client that has stalled for so long may not keep room that others wait for. */
const STALLED_MS_MAX = 1000;
/** How much more its bytes count by then than those of a client that moves. */
const STALLED_WEIGHT = 16;
/** What may remain of an exceeded room, so that the next turn need not choose again. */
const REMAINING_SHARE = 7 / 8;

export interface BufferHolder {
  readonly remoteAddress: string;
  /** `jute.maxbuffer`. */
  readonly frameBytesMax: number;
  readonly frames: {
    readonly buffers: {
      readonly memoryBytes: number;
      readonly claimedBytes: number;
      readonly stalledMs: number;
    };
  };
}

/**
 * Returns those that hold the most, as many as must go for the rest to fit the room. Addresses are
 * compared first, because each of a crowd may hold less than a neighbour with one long frame.
 */
export function largestHolders<Holder extends BufferHolder>(
  connections: Iterable<Holder>,
  { total, roomBytes }: BufferLimits,
): Holder[] {
  const bytesOf = ({ frames }: Holder): number => frames.buffers.memoryBytes;
  const weightOf = (holder: Holder): number => {
    const stalled = Math.min(1, holder.frames.buffers.stalledMs / STALLED_MS_MAX);
    return bytesOf(holder) * (1 + stalled * STALLED_WEIGHT);
  };
  const holders = [...connections].filter((each) => bytesOf(each) > 0);
  const byAddress = new Map<string, number>();
  const sumOf = ({ remoteAddress }: Holder): number => byAddress.get(remoteAddress) ?? 0;
  for (const each of holders) byAddress.set(each.remoteAddress, sumOf(each) + weightOf(each));
  holders.sort((left, right) => sumOf(right) - sumOf(left) || weightOf(right) - weightOf(left));
  const spared = holders.find((each) => isBusyWithOneFrame(each, roomBytes));
  const others = holders.filter((each) => each !== spared);
  const bytes = total.memory - (spared === undefined ? 0 : bytesOf(spared));
  if (bytes <= roomBytes) return [];
  return firstThatFree(others, bytesOf, bytes - roomBytes * REMAINING_SHARE);
}

/** With a raised `jute.maxbuffer`, a value that fills the room could otherwise never be read. */
function isBusyWithOneFrame({ frames, frameBytesMax }: BufferHolder, roomBytes: number): boolean {
  const { memoryBytes, stalledMs } = frames.buffers;
  const isOneFrame = memoryBytes > roomBytes / 2 && memoryBytes <= frameBytesMax + roomBytes / 4;
  return isOneFrame && stalledMs < STALLED_MS_MAX;
}

/** Returns the largest of those that have stalled, until the rest hold up nobody. */
export function stalledHolders<Holder extends BufferHolder>(
  connections: Iterable<Holder>,
  { harmlessBytes }: BufferLimits,
): Holder[] {
  const bytesOf = ({ frames }: Holder): number => frames.buffers.claimedBytes;
  const holders = [...connections].filter(
    ({ frames }) => frames.buffers.stalledMs >= STALLED_MS_MAX,
  );
  holders.sort((left, right) => bytesOf(right) - bytesOf(left));
  const claimedBytes = holders.reduce((sum, each) => sum + bytesOf(each), 0);
  return firstThatFree(holders, bytesOf, claimedBytes - harmlessBytes);
}

function firstThatFree<Holder>(
  holders: readonly Holder[],
  bytesOf: (holder: Holder) => number,
  excessBytes: number,
): Holder[] {
  const chosen: Holder[] = [];
  let leftBytes = excessBytes;
  for (const holder of holders) {
    if (leftBytes <= 0) break;
    leftBytes -= bytesOf(holder);
    chosen.push(holder);
  }
  return chosen;
}
