/**
 * Memory for records of any length, outside the JavaScript heap. Lengths are rounded up to a class,
 * by at most 7 bytes or 1/32. Each class has a slab: an array of equal slots, in pages.
 *
 * A slab has no holes: its last record moves into a slot that is given back, and empty pages are
 * freed. So memory follows the records that exist, in whatever order they came and went. A slot
 * begins with the number of its owner, who has to learn of such a move.
 */
import { PageAllocator, type Page } from "./page-allocator.ts";
import { NO_ROW } from "./stat-pages.ts";

const PAGE_BYTES = 128 * 1024;
const OWNER_BYTES = 4;
/** A slab of longer slots does not keep its last page: there are hundreds of such slabs. */
const KEPT_SLOT_BYTES_MAX = 256;

/** Returns the class of a record's length. Each doubling above 256 bytes has 32 classes. */
export function sizeClassOf(recordBytes: number): number {
  const last = recordBytes + OWNER_BYTES - 1;
  const stepBits = Math.max(3, 26 - Math.clz32(last));
  return (stepBits - 3) * 32 + (last >> stepBits);
}

function slotBytesOf(sizeClass: number): number {
  const doublings = Math.max(0, (sizeClass >> 5) - 1);
  // To V8, the result of `**` is a float. So would be every offset that comes from it.
  return (sizeClass - doublings * 32 + 1) << (doublings + 3);
}

/** The records of one class. */
export class Slab {
  readonly #slotBytes: number;
  readonly #slotsPerPage: number;
  readonly #pages: Page[] = [];
  readonly #source: PageAllocator;
  #count = 0;

  constructor(sizeClass: number, source = new PageAllocator()) {
    this.#source = source;
    this.#slotBytes = slotBytesOf(sizeClass);
    this.#slotsPerPage = Math.max(1, Math.floor(PAGE_BYTES / this.#slotBytes));
  }

  get heldBytes(): number {
    return this.#pages.length * this.#slotsPerPage * this.#slotBytes;
  }

  /** Allocates a slot, whose content is undefined. */
  take(owner: number): number {
    const slot = this.#count;
    if (slot === this.#pages.length * this.#slotsPerPage) {
      this.#pages.push(this.#source.take(this.#slotsPerPage * this.#slotBytes));
    }
    this.#count += 1;
    this.pageOf(slot).view.setInt32(this.offsetOf(slot) - OWNER_BYTES, owner);
    return slot;
  }

  /** Frees a slot. Returns the owner of the record that has moved into it, or `NO_ROW`. */
  free(slot: number): number {
    const last = --this.#count;
    const owner = slot === last ? NO_ROW : this.#move(last, slot);
    // Half a page of slack keeps a record that comes and goes from costing a page each time.
    const isIdle = last === 0 && this.#slotBytes > KEPT_SLOT_BYTES_MAX;
    const keptSlots = isIdle ? 0 : last + (this.#slotsPerPage >> 1);
    if (keptSlots <= (this.#pages.length - 1) * this.#slotsPerPage) {
      this.#source.free(this.#pages.splice(-1)[0]!);
    }
    return owner;
  }

  owners(): number[] {
    return Array.from({ length: this.#count }, (_, slot) => {
      return this.pageOf(slot).view.getInt32(this.offsetOf(slot) - OWNER_BYTES);
    });
  }

  pageOf(slot: number): Page {
    return this.#pages[(slot / this.#slotsPerPage) | 0]!;
  }

  /** Returns the offset of a slot's record in its page. */
  offsetOf(slot: number): number {
    // The same division as in `pageOf`, which the compiler then makes once.
    const perPage = this.#slotsPerPage;
    return (slot - ((slot / perPage) | 0) * perPage) * this.#slotBytes + OWNER_BYTES;
  }

  #move(source: number, target: number): number {
    const { bytes, view } = this.pageOf(source);
    const from = this.offsetOf(source) - OWNER_BYTES;
    const to = this.offsetOf(target) - OWNER_BYTES;
    bytes.copy(this.pageOf(target).bytes, to, from, from + this.#slotBytes);
    return view.getInt32(from);
  }
}
