/** Lets a child process have descriptors of this one under the same numbers. */

type Slot = "inherit" | "ignore" | "ipc" | number;

/** Returns `stdio` for `spawn`. A channel for messages takes the first number that is free. */
export function stdioWith(descriptors: readonly number[], channel?: "ipc"): Slot[] {
  const length = Math.max(2, ...descriptors) + 2;
  const slots = Array.from({ length }, (_, index): Slot => (index <= 2 ? "inherit" : "ignore"));
  for (const descriptor of descriptors) slots[descriptor] = descriptor;
  if (channel !== undefined) slots[slots.indexOf("ignore")] = channel;
  return slots;
}
