/** Finds znodes whose sequence counter is approaching overflow. */
import { formatCount } from "../../../base/index.ts";
import { LIMITS } from "../../../health/index.ts";
import type { BusyParent } from "../../../tree/index.ts";
import { CHILD_COUNTER_MAX } from "../../../wire/index.ts";
import { asAlert, error, gap, given, warning, type Check, type Outcome } from "../check.ts";

export const counters: Check = {
  name: "counters",
  passMessage: "no znode has used half of its sequence numbers",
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
      ? `${path} has exhausted its sequence numbers. Sequential creates fail or reuse a number`
      : `${path} has used ${Math.floor(share * 100)} % of its sequence numbers. After ` +
        `${formatCount(left)} more, sequential creates fail or reuse a number`;
  const fix =
    path === "/"
      ? "Have clients create their sequential znodes under another parent"
      : "Stop its clients, then empty, delete and recreate it; 'ensemble runbook " +
        "EnsembleCounterRunsOut' has the steps";
  return asAlert("EnsembleCounterRunsOut", [
    (share < LIMITS.childCounter.criticalShare ? warning : error)([], problem, fix),
  ]);
}
