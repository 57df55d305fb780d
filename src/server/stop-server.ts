/** The orderly stop of a server: it hands over, lets its clients go, and then closes its parts. */
import type { RequestProcessor } from "./requests/request-processor.ts";

/** All calls share one `close`, so that none resolves while another still writes to the disk. */
export function createStop(
  processor: RequestProcessor,
  close: () => Promise<void>,
): (options?: { readonly handsOver?: boolean }) => Promise<void> {
  let closing: Promise<void> | undefined;
  return async ({ handsOver = true } = {}) => {
    if (handsOver) await processor.leadership.resign();
    if (handsOver) await processor.departure.stop();
    await (closing ??= close());
  };
}
