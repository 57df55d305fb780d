/** Puts many items into a queue, in few transactions. */
import type { EnsembleClient, PutOptions, Queue } from "../../../src/index.ts";

const BATCH = 1000;

export async function fillQueue(
  client: EnsembleClient,
  queue: Queue,
  count: number,
  options: PutOptions = {},
): Promise<void> {
  const op = await queue.putOp("job", options);
  for (let left = count; left > 0; left -= BATCH) {
    await client.multi(Array.from({ length: Math.min(left, BATCH) }, () => op));
  }
}
