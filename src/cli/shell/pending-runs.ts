/** The events for which `watch` has yet to run its command: the latest one of each znode. */
import { formatCount } from "../../base/index.ts";
import { EventStream, type WatchEvent } from "../../client/index.ts";

/** Beyond that, one `watchSet` replaces all runs that wait. */
const RUNS_MAX = 100_000;

export class PendingRuns extends EventStream<WatchEvent> {
  readonly #path: string;
  readonly #remark: (line: string) => void;

  /** @param path - the watched znode. */
  constructor(path: string, remark: (line: string) => void) {
    super();
    this.#path = path;
    this.#remark = remark;
  }

  add(event: WatchEvent): void {
    // With a key of its own, no later change of the watched znode replaces a `watchSet`.
    this.push(event.type === "watchSet" ? event.type : event.path, event);
    if (this.size <= RUNS_MAX) return;
    const runs = formatCount(this.size);
    this.#remark(`The command is too far behind; one run with 'resumed' replaces ${runs} runs`);
    this.clear();
    this.add({ type: "watchSet", path: this.#path });
  }
}
