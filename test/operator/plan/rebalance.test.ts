/** The operator moves clients only on request, after a start, and while all is well. */
import { expect, test } from "vitest";
import { planEnsemble, type EnsembleWanted } from "../../../src/operator/plan/index.ts";
import { atRest, wanted, type ObservedReport } from "./support/observations.ts";

const OLD = { uptimeMs: 3_600_000, shedAgoMs: null };
const YOUNG = { clients: 0, uptimeMs: 20_000, shedAgoMs: null };

/** Member 1 leads and was restarted last. */
function actionFor(first: Partial<ObservedReport> = {}, more: Partial<EnsembleWanted> = {}) {
  const rest = atRest(3);
  const reports = [
    { load: YOUNG, ...first },
    { load: { ...OLD, clients: 12 } },
    { load: { ...OLD, clients: 18 } },
  ];
  const members = rest.members.map((one, at) => {
    return { ...one, report: { ...one.report!, ...reports[at] } };
  });
  return planEnsemble(wanted({ rebalancesClients: true, ...more }), { ...rest, members }).action;
}

test("the busiest member sheds its surplus after a roll", () => {
  expect(actionFor()).toEqual({ kind: "shedClients", sid: 3, percentage: 45 });
  expect(actionFor({ load: { ...YOUNG, shedAgoMs: 61_000 } }).kind).toBe("shedClients");
});

test("a leader that takes no clients does not count", () => {
  const action = actionFor({}, { isLeaderServing: false });
  expect(action).toEqual({ kind: "shedClients", sid: 3, percentage: 17 });
});

test.for<[string, Partial<ObservedReport>, Partial<EnsembleWanted>]>([
  ["the spec does not ask", {}, { rebalancesClients: false }],
  ["the ensemble is paused", {}, { isPaused: true }],
  ["the ensemble is being scaled", {}, { replicas: 5 }],
  ["no member has started lately", { load: { ...OLD, clients: 0 } }, {}],
  ["clients were just moved", { load: { ...YOUNG, shedAgoMs: 5000 } }, {}],
  ["a member lacks the command", { load: undefined }, {}],
  ["a member does not serve", { role: "none", isSynced: false }, {}],
])("no client is moved if %s", ([, first, more]) => {
  expect(actionFor(first, more).kind).not.toBe("shedClients");
});
