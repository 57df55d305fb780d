/** The events of all members and of the console, in the order of their times. No I/O. */
import type { EventView } from "../api/overview.ts";
import type { EventText } from "./server-events.ts";

/** Beyond this, the oldest event is evicted. */
const EVENTS_MAX = 1000;
/** The deduplication window: all members report an ensemble-wide change at about the same time. */
const DEDUP_WINDOW_MS = 2000;
/** Polls that are further apart leave a gap. */
export const POLL_GAP_MS_MAX = 6000;

export class EventList {
  /** The newest first. */
  readonly #events: { readonly source: string; readonly view: EventView }[] = [];
  #lastId = 0;

  get length(): number {
    return this.#events.length;
  }

  /** @param source - the name of the member that reports the event; "" for the console. */
  add(source: string, ms: number, [tone, text]: EventText): void {
    this.#insert(source, { ms, tone, text });
  }

  /** Adds what the console has noticed at `ms`, and had not seen at its poll before. */
  addNoticed(polledMs: number, ms: number, [tone, text]: EventText): void {
    const isVague = ms - polledMs > POLL_GAP_MS_MAX;
    this.#insert("", { ms, ...(isVague && { earliestMs: polledMs }), tone, text });
  }

  newest(count: number): EventView[] {
    return this.#events.slice(0, count).map(({ view }) => view);
  }

  #insert(source: string, event: Omit<EventView, "id">): void {
    const isReported = this.#events.some(({ source: other, view: { text, ms } }) => {
      return text === event.text && other !== source && Math.abs(ms - event.ms) < DEDUP_WINDOW_MS;
    });
    if (isReported) return;
    const index = this.#events.findLastIndex(({ view }) => view.ms > event.ms) + 1;
    this.#lastId += 1;
    this.#events.splice(index, 0, { source, view: { id: this.#lastId, ...event } });
    this.#events.splice(EVENTS_MAX);
  }
}
