/** Finds nodes whose counter of children is on the way to its end. */
import { formatCount } from "../../../base/index.ts";
import { LIMITS } from "../../../health/index.ts";
import { CHILD_COUNTER_MAX, type BusyParent } from "../../../tree/index.ts";
import { asAlert, error, gap, given, warning, type Check, type Outcome } from "../check.ts";

export const counters: Check = {
  name: "counters",
  good: "no node has used half of the numbers for its sequential children",
  run: ({ servers, tree }) => {
    // A server that lists them knows all of the tree, whatever its size and its ACLs.
    const listed = servers.find(({ busyParents, isForeign }) => busyParents && !isForeign);
    if (listed?.busyParents !== undefined) return listed.busyParents.flatMap(evaluateParent);
    return given([], tree, ({ busyParents, gaps }) => [
      ...busyParents.flatMap(evaluateParent),
      ...gaps.map((missing) => gap([], missing)),
    ]);
  },
};

function evaluateParent({ path, counter }: BusyParent): Outcome[] {
  const share = counter / CHILD_COUNTER_MAX;
  if (share < LIMITS.childCounter.earlyShare) return [];
  const left = CHILD_COUNTER_MAX - counter;
  const problem =
    left === 0
      ? `${path} has used all numbers for its children. Sequential creations there fail or repeat`
      : `${path} has used ${Math.floor(share * 100)} % of the numbers for its children. ` +
        `After ${formatCount(left)} more, sequential creations there fail or repeat`;
  const fix =
    path === "/"
      ? "Let the clients create their sequential nodes below another node"
      : "Stop its clients, empty it, and delete and create it again; " +
        "'ensemble runbook EnsembleCounterRunsOut' has the steps";
  return asAlert("EnsembleCounterRunsOut", [
    (share < LIMITS.childCounter.graveShare ? warning : error)([], problem, fix),
  ]);
}
