/**
 * The watches of a session across its connections. Each new connection registers them again, and
 * names the zxid up to which the client has seen all events, so that the server sends the others.
 *
 * Invariant: `#caughtUpZxid` is below every zxid whose events may still be missing. Only replies
 * raise it, and only while no setWatches request is unanswered.
 */
import type { JuteReader, SetWatches } from "../../wire/index.ts";
import type { SessionEffect, SessionRequest } from "./session-request.ts";
import { ChunkLimit, chunkSetWatches } from "./set-watches.ts";
import { WatchTable, readWatchEvent } from "./watch-table.ts";

/** Watches, and which of their events the client may have missed. */
export class SessionWatches {
  readonly table = new WatchTable();
  #caughtUpZxid = 0n;
  #unanswered = 0;
  readonly #limit = new ChunkLimit();

  get isRestoring(): boolean {
    return this.#unanswered > 0;
  }

  disconnected(): void {
    if (this.#unanswered > 0) this.#limit.failed();
    this.#unanswered = 0;
  }

  /** The servers have lost their data: every watch of a node must fire. */
  forgetHistory(): void {
    this.#caughtUpZxid = 0n;
  }

  /** Returns the requests that register all watches on a new connection. */
  restore(): SetWatches[] {
    const requests = chunkSetWatches(this.table, this.#caughtUpZxid, this.#limit.bytes);
    this.#unanswered = requests.length;
    return requests;
  }

  /**
   * Handles the reply to one of these requests. After the last one, persistent watches learn that
   * changes since the former connection had no events.
   */
  restored(): SessionEffect[] {
    this.#unanswered -= 1;
    if (this.#unanswered > 0) return [];
    this.#limit.succeeded();
    return [...this.table.persistent()].map(([path, watchers]) => ({
      type: "watch",
      watchers,
      event: { type: "watchSet", path },
    }));
  }

  /** Notes the zxid of a reply. */
  replied(zxid: bigint): void {
    if (this.#unanswered === 0 && zxid > this.#caughtUpZxid) this.#caughtUpZxid = zxid;
  }

  /** Adds or removes the watches of a request; returns what removed watchers must be told. */
  answered(request: SessionRequest, err: number): SessionEffect | null {
    const watchers = this.table.register(request, err);
    if (watchers.length === 0 || request.watch === undefined) return null;
    return { type: "watch", watchers, event: { type: "watchLost", path: request.watch.path } };
  }

  /** Reads a notification; returns nothing when it concerns no watcher. */
  notified(reader: JuteReader): SessionEffect[] {
    const event = readWatchEvent(reader);
    if (event === undefined) return [];
    if (event.type === "watchSet") {
      return [...this.table.covering(event.path)].map(([watcher, path]) => ({
        type: "watch",
        watchers: [watcher],
        event: { ...event, path },
      }));
    }
    const watchers = this.table.takeTriggered(event.type, event.path);
    return watchers.length === 0 ? [] : [{ type: "watch", watchers, event }];
  }

  /** Ends all watches. */
  lose(): SessionEffect[] {
    return [...this.table.takeAll()].map(([path, watchers]) => ({
      type: "watch",
      watchers,
      event: { type: "watchLost", path },
    }));
  }
}
