/** Waits for a condition on the cluster. It looks seldom, because each look costs the API server. */
import { DEADLINE_MS } from "../../support/deadline.ts";
import { eventually as poll } from "../../support/eventually.ts";

const PAUSE_MS = 250;

export function eventually(
  what: string,
  isTrue: () => boolean | Promise<boolean>,
  timeoutMs = DEADLINE_MS,
): Promise<void> {
  return poll(what, isTrue, timeoutMs, PAUSE_MS);
}
