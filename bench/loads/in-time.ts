/** Bounds a wait, so that a server that stops answering ends a benchmark with an error. */

/** Resolves like `work`. @throws Error that names `awaited` after `timeoutMs`. */
export function inTime<T>(awaited: string, work: Promise<T>, timeoutMs = 60_000): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(new Error(`${awaited} did not come in ${timeoutMs / 1000} s`));
    }, timeoutMs);
    work.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}
