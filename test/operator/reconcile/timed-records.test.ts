import { expect, test } from "vitest";
import { viewEnsemble } from "../../../src/operator/plan/ensemble-view.ts";
import { readTimes, recordTimes } from "../../../src/operator/reconcile/status/timed-records.ts";
import { atRest, wanted } from "../plan/support/observations.ts";

const NOW = "2027-01-01T00:00:00Z";

function after(...actions: object[]) {
  const view = viewEnsemble(wanted(), atRest(3));
  const steps = actions.map((action) => ({ action, reason: "", progress: "Healing" }) as never);
  return steps.reduce((before: object | null, step) => recordTimes(before, view, step, NOW), null);
}

test("a move counts once however often it is retried, and again after it was cancelled", () => {
  const [move, cancel] = ["requestMove", "cancelMove"].map((kind) => ({ kind, sid: 1 }));
  expect(readTimes(after(move, move, move), 0).ownMoves).toBe(1);
  expect(readTimes(after(move, cancel, move, { ...move, sid: 2 }), 0).ownMoves).toBe(3);
});

test("the count of moves is kept unless a leader reports that the fences are gone", () => {
  const movesWith = (fenced?: string[]) => {
    const members = atRest(3).members.map((one) => ({ ...one, report: { ...one.report, fenced } }));
    const view = viewEnsemble(wanted(), { ...atRest(3), members } as never);
    const step = { action: { kind: "wait" }, reason: "", progress: "AsWanted" } as never;
    return readTimes(recordTimes({ spreading: { moves: 4 } }, view, step, NOW), 0).ownMoves;
  };
  expect([undefined, ["a", "b", "c"], ["a", "b"], []].map(movesWith)).toEqual([4, 4, 4, 0]);
});

test("each restart to spread the voters quadruples the pause", () => {
  const restart = { kind: "deletePod", reason: "VotersColocated" };
  const isPaused = (seconds: number) =>
    readTimes(after(restart, restart), Date.parse(NOW) + seconds * 1000).hasJustSpread;
  expect([isPaused(239), isPaused(240)]).toEqual([true, false]);
});
