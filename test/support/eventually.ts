/** Waits for a condition. Tests use it instead of waiting for a duration. */
import { setTimeout as sleep } from "node:timers/promises";
import { DEADLINE_MS } from "./deadline.ts";

/** Polls until `isTrue` returns true; fails after `timeoutMs` with `what` in the message. */
export async function eventually(
  what: string,
  isTrue: () => boolean | Promise<boolean>,
  timeoutMs = DEADLINE_MS,
  pauseMs = 25,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await isTrue())) {
    if (performance.now() > deadlineMs) throw new Error(`Not within ${timeoutMs} ms: ${what}`);
    await sleep(pauseMs);
  }
}
