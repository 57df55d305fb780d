/**
 * Returns a function that serves each call with a run of `task` that begins after the call. At most
 * one run is in progress, and all calls in the meantime share the next one.
 */
export function mergeRuns(task: () => Promise<void>): () => Promise<void> {
  let last = Promise.resolve();
  let waiting: Promise<void> | null = null;
  const begin = (): Promise<void> => {
    waiting = null;
    return task();
  };
  return () => (waiting ??= last = last.then(begin, begin));
}
