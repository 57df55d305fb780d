/** Records the holds that keep log files from being purged. */
import { LogRetention } from "../../src/storage/log/log-retention.ts";

/** Keeps each hold in the set that `heldBy` returns, until its release. Call once per process. */
export function trackLogHolds(heldBy: () => Set<object> | undefined): void {
  const hold = Reflect.get(LogRetention.prototype, "hold");
  LogRetention.prototype.hold = function (this: LogRetention, position) {
    const [release, held, entry] = [hold.call(this, position), heldBy(), { position }];
    held?.add(entry);
    return () => {
      held?.delete(entry);
      release();
    };
  };
}
