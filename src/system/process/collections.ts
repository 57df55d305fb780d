/** Reports the garbage collections of this thread. */
import { PerformanceObserver, constants, type PerformanceEntry } from "node:perf_hooks";

/** An entry of type `gc`; the declared types of Node.js lack its `detail`. */
type CollectionEntry = PerformanceEntry & { readonly detail?: { readonly kind: number } };

export const COLLECTION_KINDS: ReadonlyMap<number, string> = new Map([
  [constants.NODE_PERFORMANCE_GC_MINOR, "minor"],
  [constants.NODE_PERFORMANCE_GC_MAJOR, "major"],
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL, "incremental"],
  [constants.NODE_PERFORMANCE_GC_WEAKCB, "weakcb"],
]);

type Listener = (kind: string, durationMs: number) => void;

const listeners: Listener[] = [];

/** Calls `listener` soon after each collection, for the life of the thread. */
export function onCollection(listener: Listener): void {
  if (listeners.push(listener) > 1) return;
  new PerformanceObserver((list) => {
    for (const { duration, detail } of list.getEntries() as CollectionEntry[]) {
      const kind = COLLECTION_KINDS.get(detail?.kind ?? 0) ?? "other";
      for (const each of listeners) each(kind, duration);
    }
  }).observe({ type: "gc" });
}
