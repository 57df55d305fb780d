/** The events of all members and of the console, in the order of their times. No I/O. */
import type { EventView } from "../api/overview.ts";
import type { EventText } from "./server-events.ts";

/** Beyond this, the oldest event is evicted. */
const EVENTS_MAX = 1000;
/** The deduplication window: all members report an ensemble-wide change at about the same time. */
const DEDUP_WINDOW_MS = 2000;

export class EventList {
  /** The newest first. */
  readonly #events: (EventView & { readonly source: string })[] = [];
  #lastId = 0;

  get length(): number {
    return this.#events.length;
  }

  /** @param source - the name of the member that reports the event; "" for the console. */
  add(source: string, ms: number, [tone, text]: EventText): void {
    const isReported = this.#events.some((it) => {
      return it.text === text && it.source !== source && Math.abs(it.ms - ms) < DEDUP_WINDOW_MS;
    });
    if (isReported) return;
    const index = this.#events.findLastIndex((it) => it.ms > ms) + 1;
    this.#lastId += 1;
    this.#events.splice(index, 0, { id: this.#lastId, ms, tone, text, source });
    this.#events.splice(EVENTS_MAX);
  }

  newest(count: number): EventView[] {
    return this.#events.slice(0, count).map(({ id, ms, tone, text }) => ({ id, ms, tone, text }));
  }
}
