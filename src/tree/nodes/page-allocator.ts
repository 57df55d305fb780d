/**
 * Allocates the pages for a tree's records. Small buffers would fragment the C heap, so pages are
 * cut from chunks that are mapped and unmapped as a whole. Only the written part of a chunk is
 * resident.
 *
 * Chunks are compacted, so that freed memory can hold a page of any size or return to the OS.
 */
const MIB = 1024 * 1024;

/** From this length on, glibc gives each buffer a mapping of its own. */
export const MAPPED_BYTES = 32 * MIB;
/** Less is not worth a mapping, nor the work of giving it back. */
export const SMALL_BYTES = 4 * MIB;
/** A chunk with fewer bytes in gaps is not worth compacting. */
const GAPS_BYTES_MIN = MIB;

interface Chunk {
  buffer: ArrayBuffer;
  /** By offset. */
  readonly pages: Page[];
  usedBytes: number;
  /** The end of the part that takes memory. */
  touchedBytes: number;
}

/** Two views of the same bytes. Any call of the source may replace both. */
export interface Page {
  bytes: Buffer;
  view: DataView;
  readonly chunk: Chunk;
}

export class PageAllocator {
  /** The sum of all memory that was left to the garbage collector. */
  droppedBytes = 0;
  readonly #chunks = new Set<Chunk>();

  get buffers(): ArrayBuffer[] {
    return Array.from(this.#chunks, ({ buffer }) => buffer);
  }

  /** Returns a page, whose content is undefined. */
  take(length: number): Page {
    let roomy: Chunk | undefined;
    let heldBytes = length;
    for (const chunk of this.#chunks) {
      const gapsBytes = chunk.touchedBytes - chunk.usedBytes;
      const page = gapsBytes < length ? undefined : fillGap(chunk, length);
      if (page !== undefined) return page;
      if (chunk.touchedBytes + length <= chunk.buffer.byteLength) roomy ??= chunk;
      heldBytes += chunk.touchedBytes;
    }
    if (roomy === undefined) {
      const buffer = new ArrayBuffer(Math.max(length, heldBytes > SMALL_BYTES ? MAPPED_BYTES : 0));
      this.#chunks.add((roomy = { buffer, pages: [], usedBytes: 0, touchedBytes: 0 }));
    }
    return insert(roomy, roomy.pages.length, length);
  }

  /** Takes back a page. A chunk that is half empty gets a new buffer, for the pages that remain. */
  free(page: Page): void {
    const { chunk } = page;
    chunk.pages.splice(chunk.pages.lastIndexOf(page), 1);
    chunk.usedBytes -= page.bytes.length;
    if (chunk.touchedBytes - chunk.usedBytes <= Math.max(SMALL_BYTES, chunk.usedBytes)) return;
    this.droppedBytes += chunk.touchedBytes;
    chunk.touchedBytes = chunk.usedBytes;
    if (chunk.usedBytes === 0) this.#chunks.delete(chunk);
    else chunk.buffer = new ArrayBuffer(chunk.buffer.byteLength);
    for (const index of chunk.pages.keys()) compactPage(chunk, index);
  }
}

/** Puts a page into the first gap that is long enough, or joins gaps if that is worth the work. */
function fillGap(chunk: Chunk, length: number): Page | undefined {
  const { pages, touchedBytes, usedBytes } = chunk;
  const fitsAt = (index: number): boolean =>
    (pages[index]?.bytes.byteOffset ?? touchedBytes) - endBefore(chunk, index) >= length;
  let index = 0;
  while (index <= pages.length && !fitsAt(index)) index += 1;
  if (index > pages.length) {
    if (touchedBytes - usedBytes < GAPS_BYTES_MIN) return undefined;
    for (index = 0; !fitsAt(index); index++) compactPage(chunk, index);
  }
  return insert(chunk, index, length);
}

function insert(chunk: Chunk, index: number, length: number): Page {
  const at = endBefore(chunk, index);
  const { buffer } = chunk;
  const view = new DataView(buffer, at, length);
  const page = { bytes: Buffer.from(buffer, at, length), view, chunk };
  chunk.pages.splice(index, 0, page);
  chunk.usedBytes += length;
  chunk.touchedBytes = Math.max(chunk.touchedBytes, at + length);
  return page;
}

/** Moves a page to the end of the one before it, in the chunk's present buffer. */
function compactPage(chunk: Chunk, index: number): void {
  const page = chunk.pages[index]!;
  const { bytes } = page;
  const at = endBefore(chunk, index);
  if (bytes.buffer === chunk.buffer && bytes.byteOffset === at) return;
  page.bytes = Buffer.from(chunk.buffer, at, bytes.length);
  page.view = new DataView(chunk.buffer, at, bytes.length);
  page.bytes.set(bytes);
}

function endBefore({ pages }: Chunk, index: number): number {
  if (index === 0) return 0;
  const { bytes } = pages[index - 1]!;
  return bytes.byteOffset + bytes.length;
}
