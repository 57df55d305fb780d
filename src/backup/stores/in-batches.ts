/** Runs store requests concurrently, to hide network latency. */
const REQUESTS_MAX = 16;

/** Works through the items in their order. Rejects with the first failure, after its batch. */
export async function inBatches<Item>(
  items: readonly Item[],
  work: (item: Item) => Promise<unknown>,
): Promise<void> {
  for (let from = 0; from < items.length; from += REQUESTS_MAX) {
    const batch = items.slice(from, from + REQUESTS_MAX).map(work);
    await Promise.allSettled(batch);
    await Promise.all(batch);
  }
}
