/** Runs work that needs a hold. */
import type { Hold } from "../hold.ts";

/** Work that needs a hold: it should stop when the hold's `signal` aborts. */
export type HeldWork<T, Held = Hold> = (hold: Held) => Promise<T> | T;

/** Runs `work`, and releases the hold afterwards, whatever happened. */
export async function runWhileHeld<T, Held extends { release(): Promise<void> }>(
  hold: Held,
  work: HeldWork<T, Held>,
): Promise<T> {
  try {
    return await work(hold);
  } finally {
    await hold.release();
  }
}
