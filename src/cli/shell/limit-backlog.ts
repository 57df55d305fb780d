/**
 * Bounds the memory of a persistent watch whose reader has stalled. A client cannot slow its events
 * down: if it stopped reading its connection, it would lose its session.
 */
import { formatCount } from "../../base/index.ts";
import type { Watcher } from "../../client/index.ts";
import type { Screen } from "../shared/output/command-deps.ts";
import type { Output } from "../shared/output/output.ts";

/** About 70,000 lines. */
const BACKLOG_LENGTH_MAX = 4 * 1000 * 1000;

/**
 * Returns a watcher that drops events from when the backlog is full until the reader has taken all
 * of it. Then `print` gets a `watchSet` for `path`, as after a reconnect.
 */
export function limitBacklog(
  { stdout, output }: { readonly stdout: Screen; readonly output: Output },
  path: string,
  print: Watcher,
): Watcher {
  let dropped = 0;
  const resume = (): void => {
    output.remark(`The reader has caught up. Events dropped: ${formatCount(dropped)}`);
    dropped = 0;
    print({ type: "watchSet", path });
  };
  return (event) => {
    const hasRoom = dropped === 0 && stdout.writableLength < BACKLOG_LENGTH_MAX;
    if (hasRoom || event.type === "watchLost") {
      print(event);
    } else if (++dropped === 1) {
      output.remark("The reader of the output is too far behind; dropping events");
      // It rejects if the reader has left, and then nobody needs to be told.
      Promise.resolve(output.whenDrained()).then(resume, () => undefined);
    }
  };
}
