/**
 * Advances the counter that numbers a znode's sequential children. No request sets it, so a child
 * is created and deleted for each number to skip.
 */
import type { TransactionOp } from "../../client/index.ts";
import { CHILD_COUNTER_MAX } from "../../wire/index.ts";
import { SubtreeError } from "../subtree-error.ts";

/** The most numbers to skip for one counter, by default. */
export const RAISE_MAX = 1_000_000;
/** To skip more numbers would take days. */
const RAISE_FEASIBLE_MAX = 999_999_999;

export interface Counters {
  readonly wanted: number;
  /** The copy's counter once it has all its children. */
  readonly reached: number;
  readonly raiseMax: number;
}

/**
 * Returns how many numbers to skip. An exhausted counter is not copied, because the copy could then
 * not create any sequential child.
 *
 * @throws SubtreeError `too-far`, with a message that continues `refusal`.
 */
export function planRaise(
  { wanted, reached, raiseMax }: Counters,
  refusal: () => string,
): number | "exhausted" {
  const count = Math.max(0, wanted - reached);
  if (count > 0 && wanted === CHILD_COUNTER_MAX) return "exhausted";
  if (count <= raiseMax) return count;
  const needed = `its sequence counter must rise by ${count}`;
  const limit = `each increment costs a write. The limit is ${raiseMax}`;
  const allow = count > RAISE_FEASIBLE_MAX ? "" : `--raise-max ${count} allows it, and `;
  const advice = `: ${allow}--no-counters leaves counters unchanged`;
  throw new SubtreeError("too-far", `${refusal()}${needed}, and ${limit}`, { advice });
}

/** Returns the operations that skip one number with a child. They must stay in one transaction. */
export function raiseOps(path: string): TransactionOp[] {
  return [
    { type: "create", path, data: null },
    { type: "delete", path },
  ];
}
