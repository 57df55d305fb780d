/** The decisions about lost nodes that the simulation of the operator rarely meets. */
import { expect, test } from "vitest";
import {
  ZONE_LABEL,
  requiresZoneSpread,
  zoneSpread,
} from "../../../src/operator/desired/placement.ts";
import { planEnsemble } from "../../../src/operator/plan/index.ts";
import type { EnsembleWanted, ObservedEnsembleMember } from "../../../src/operator/plan/index.ts";
import { atRest, wanted } from "./support/observations.ts";

type Member = ObservedEnsembleMember;
type Change = (member: Member) => Member;

const fencing =
  (...fenced: string[]): Change =>
  (member) => ({ ...member, report: member.report && { ...member.report, fenced } });

const onNode =
  (state: "lost" | "unknown" | "ready", lostForMs = 0): Change =>
  (member) => ({
    ...member,
    pod: member.pod && { ...member.pod, isReady: false, canBeFenced: true },
    node: { name: "far", state, lostForMs, zone: null, podUid: `pod-${member.sid}` },
  });

const lost: Change = (member) => ({ ...onNode("lost", 60_000)(member), report: null });

/** Returns the action for an ensemble in which member 1 leads, once each probe has found room. */
function actionFor(
  replicas: number,
  changes: Readonly<Record<number, Change>>,
  more: Partial<EnsembleWanted> = {},
) {
  const { members, ...rest } = observedWith(replicas, changes);
  const goal = wanted({ replicas, replaceAfterMs: 60_000, ...more });
  const { action } = planEnsemble(goal, { ...rest, members });
  if (action.kind !== "placeProbe") return action;
  const probe = { question: action.question, hasRun: true, problem: null };
  const answered = members.map((one) => (one.sid === action.sid ? { ...one, probe } : one));
  return planEnsemble(goal, { ...rest, members: answered }).action;
}

/** Member N runs on node-N, in the zone that is the Nth letter of `zones`. */
function observedWith(replicas: number, changes: Readonly<Record<number, Change>>, zones = "") {
  const rest = atRest(replicas, 0);
  const members = rest.members.map(fencing()).map((one): Member => {
    const node = { name: `node-${one.sid}`, state: "ready", lostForMs: 0 } as const;
    const placed = { ...one, node: { ...node, zone: null, podUid: `pod-${one.sid}` } };
    const member = changes[one.sid]?.(placed) ?? placed;
    return { ...member, node: member.node && { ...member.node, zone: zones[one.sid - 1] ?? null } };
  });
  return { ...rest, members };
}

test.each([
  ["abc", {}, [1, 2], ["a", "b"]],
  ["aaa", {}, [1, 2], []],
  ["aba", {}, [1, 2], ["b"]],
  ["abc", { ignoresZones: true }, [1, 2], []],
  ["abc", { allowsMajorityInOnePlace: true }, [], []],
  ["abcab", {}, [], ["a"]],
])("with the zones %s and %j, a probe avoids %j and %j", (letters, more, apartFrom, zones) => {
  const replicas = letters.length;
  const observed = observedWith(replicas, { [replicas]: lost }, letters);
  const { action } = planEnsemble(wanted({ replicas, replaceAfterMs: 0, ...more }), observed);
  expect(action).toMatchObject({ kind: "placeProbe", apartFrom, zones });
});

test("the place of a member between two of its pods is no room for another one", () => {
  const goal = wanted({ replicas: 5, replaceAfterMs: 0 });
  const { action } = planEnsemble(goal, observedWith(5, { 5: lost }));
  const probe = { question: action.question, hasRun: true, problem: null };
  const kindWith = (change: Change): string => {
    const changes = { 4: change, 5: (member: Member) => ({ ...lost(member), probe }) };
    return planEnsemble(goal, observedWith(5, changes)).action.kind;
  };
  const renewed: Change = ({ pod, node, ...rest }) => {
    return { ...rest, pod: { ...pod!, uid: "next" }, node: { ...node!, podUid: "next" } };
  };
  expect(kindWith((member) => member)).toBe("fencePod");
  expect(kindWith((member) => ({ ...member, pod: null, report: null }))).toBe("wait");
  expect(kindWith(renewed)).toBe("placeProbe");
});

test("two lost members of five are replaced, but no member of two", () => {
  expect(actionFor(5, { 4: lost, 5: lost })).toEqual({ kind: "fencePod", by: 1, uid: "pod-4" });
  expect(actionFor(2, { 2: lost }).kind).toBe("wait");
});

test("a member goes back to its volume only if the new one is known to have no data", () => {
  const moved = (change: Partial<Member>, own: Partial<NonNullable<Member["report"]>>): Change => {
    const load = { clients: 0, uptimeMs: 0, shedAgoMs: null };
    return (member) => ({
      ...member,
      former: { isNodeReady: true, isRecalled: false, isOutdated: false },
      report: member.report && { ...member.report, role: "none", isSynced: false, load, ...own },
      ...change,
    });
  };
  const kindFor = (change: Change): string =>
    planEnsemble(wanted({}), { ...observedWith(3, { 3: change }), committed: null }).action.kind;
  expect(kindFor(moved({}, { diskProblem: "incomplete" }))).toBe("fencePod");
  expect(kindFor(moved({}, { diskProblem: "incomplete", fenced: ["pod-3"] }))).toBe(
    "recallVolumes",
  );
  expect(kindFor(moved({ report: null }, {}))).toBe("wait");
  expect(kindFor(moved({}, { zxid: 0n }))).toBe("wait");

  // A volume that may have voted closes the way back, also for the empty volume after it.
  expect(kindFor(moved({}, {}))).toBe("outdateVolumes");
  const inState = (volumeState: string) => moved({}, { diskProblem: "incomplete", volumeState });
  expect(["empty", "lost", "discarded"].map((state) => kindFor(inState(state)))).toEqual([
    "fencePod",
    "outdateVolumes",
    "outdateVolumes",
  ]);
  const deleted: Change = (member) => {
    const claims = member.claims.map((claim) => ({ ...claim, state: "terminating" as const }));
    return moved({ claims, report: null }, {})(member);
  };
  expect(kindFor(deleted)).toBe("outdateVolumes");
  const former = { isNodeReady: true, isRecalled: false, isOutdated: true };
  expect(kindFor(moved({ former }, {}))).toBe("wait");
  expect(kindFor(moved({ former }, { diskProblem: "incomplete" }))).toBe("wait");
});

test.each([
  ["the node of an unschedulable voter", { name: "node-1", isHard: false }, "fencePod"],
  ["the zone of an unschedulable voter", {}, "fencePod"],
  ["that zone, which voters may share", { isHard: false }, "wait"],
  ["another zone", { zones: "abc" }, "wait"],
  ["no zone", { zones: "" }, "wait"],
  ["the zone of a voter on a lost node", { state: "lost" }, "wait"],
  ["a former volume that its old process may share", { isPinned: false }, "wait"],
  ["a quorum that only the operator misses", { isSynced: true }, "wait"],
])("with its old node lost, an empty replacement has %s", (_, changes, kind) => {
  const usual = { zones: "aba", name: "node-3", state: "ready", isHard: true, isPinned: true };
  const { zones, name, state, isHard, isPinned, isSynced = false } = { ...usual, ...changes };
  const unschedulable: Change = ({ pod, node, ...member }) => ({
    ...member,
    pod: { ...pod!, uid: "next", state: "pending", isReady: false, trouble: "unschedulable" },
    node: { ...node!, state },
    report: null,
  });
  const other: Change = (one) => ({
    ...one,
    report: { ...one.report!, role: isSynced ? "follower" : "none", isSynced },
  });
  const load = { clients: 0, uptimeMs: 0, shedAgoMs: null };
  const replaced: Change = ({ node, report, ...member }) => ({
    ...member,
    node: { ...node!, name },
    former: { isNodeReady: false, isPinned, isRecalled: false, isOutdated: false },
    report: { ...report!, role: "none", isSynced: false, load, diskProblem: "incomplete" },
  });
  const observed = observedWith(3, { 1: unschedulable, 2: other, 3: replaced }, zones);
  const goal = wanted({ requiresZoneSpread: isHard });
  expect(planEnsemble(goal, { ...observed, committed: null }).action.kind).toBe(kind);
});

const required = (topologyKey: string) => ({
  podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey }] },
});

test.each([
  [undefined, [], false],
  [required(ZONE_LABEL), [], true],
  [required("kubernetes.io/hostname"), [], false],
  [{}, [{ topologyKey: ZONE_LABEL, whenUnsatisfiable: "DoNotSchedule" }], true],
  [{}, [zoneSpread({})], false],
])("%j and %j require separate zones: %s", (affinity, topologySpreadConstraints, isRequired) => {
  expect(requiresZoneSpread({ affinity, topologySpreadConstraints } as never)).toBe(isRequired);
});

test.each([
  ["nothing", {}, {}, "releaseVolumes"],
  ["a pause", { isPaused: true }, {}, "outdateVolumes"],
  ["a missing Secret", {}, { fileProblems: ["Secret a is missing"] }, "outdateVolumes"],
])("a new volume that votes closes the way back, with %s in the way", (_, more, seen, kind) => {
  const former = { isNodeReady: true, isRecalled: false, isOutdated: false };
  const observed = observedWith(3, { 3: (member) => ({ ...member, former }) });
  expect(planEnsemble(wanted(more), { ...observed, ...seen }).action).toEqual({ kind, sid: 3 });
});

test("a leader whose kubelet is gone hands over at once, if members are to be replaced", () => {
  const changes = { 1: onNode("lost") };
  expect(actionFor(3, changes)).toMatchObject({ kind: "transferLeadership", from: 1 });
  expect(actionFor(3, changes, { replaceAfterMs: null }).kind).toBe("wait");
});

test("a fenced member whose node is back starts again on its volume", () => {
  const changes = { 1: fencing("pod-3"), 3: onNode("ready") };
  const action = actionFor(3, changes, { replaceAfterMs: null });
  expect(action).toEqual({ kind: "deletePod", sid: 3, uid: "pod-3", reason: "Fenced" });
});

test("a fenced member restarts on its volume when there is no quorum without it", () => {
  const { members: serving, ...rest } = observedWith(3, {
    1: fencing("pod-3"),
    3: onNode("ready"),
  });
  const members = serving.map((member): Member => {
    return {
      ...member,
      report: member.report && { ...member.report, role: "none", isSynced: false },
    };
  });
  const { action } = planEnsemble(wanted({}), { ...rest, members, committed: null });
  expect(action).toEqual({ kind: "deletePod", sid: 3, uid: "pod-3", reason: "Fenced" });
});

test("a pod's own fence is no decision to replace its member", () => {
  const changes = { 3: (member: Member) => fencing("pod-3")(onNode("lost")(member)) };
  expect(actionFor(3, changes, { replaceAfterMs: null }).kind).toBe("wait");
});

test("a switch to restored data does not wait for a pod that has fenced itself", () => {
  const observed = observedWith(3, { 3: fencing("pod-3") });
  const staged = { voters: [1, 2, 3], epoch: 1001 };
  const recovery = {
    operation: "stagedRestore",
    lostUid: "lost",
    zxid: 5n,
    others: [],
    source: "a",
    staged,
  };
  const recorded = { ...observed.recorded, phase: "Recovering", recovery } as const;
  const renewal = { ensembleUid: recorded.ensembleUid, recovery };
  const members = observed.members.map((member) => {
    return { ...member, claims: member.claims.map((claim) => ({ ...claim, renewal })) };
  });
  const { action } = planEnsemble(wanted({}), { ...observed, recorded, members, committed: null });
  expect(action).toEqual({ kind: "deletePod", sid: 3, uid: "pod-3", reason: "Fenced" });
});

test("a member that moves and does not end is fenced, although its node is unknown", () => {
  const stuck: Change = (member) => {
    const { pod, claims, ...rest } = onNode("unknown")(member);
    return {
      ...rest,
      pod: pod && { ...pod, state: "terminating" },
      claims: claims.map((claim) => ({ ...claim, state: "terminating", isToMove: true })),
      report: null,
    };
  };
  expect(actionFor(3, { 3: stuck })).toEqual({ kind: "fencePod", by: 1, uid: "pod-3" });
});

test("the membership changes only when all members have all fences", () => {
  const knowing = fencing("former");
  const most = { 1: knowing, 2: knowing, 4: knowing };
  const smaller = { replicas: 3 };
  expect(actionFor(4, most, smaller)).toEqual({ kind: "fencePod", by: 3, uid: "former" });
  expect(actionFor(4, { ...most, 3: knowing }, smaller).kind).toBe("removeMember");
});

test("a move waits while members get the data of a restore", () => {
  const rest = atRest(3, 0);
  const members = rest.members.map((member) => {
    const claims = member.claims.map((claim) => ({ ...claim, isToMove: member.sid === 3 }));
    return { ...member, claims, report: member.report && { ...member.report, staged: null } };
  });
  const observed = { ...rest, members };
  expect(planEnsemble(wanted({ replicas: 3 }), observed).action.kind).toBe("deleteClaim");
  const offer = { source: "http://restored/", checksum: "sum" };
  const restore = { ...offer, zxid: 1n, ensembleUid: rest.recorded.ensembleUid };
  const recorded = { ...rest.recorded, staging: { ...offer, ensembleUid: "next" } };
  const { action } = planEnsemble(wanted({ replicas: 3, restore }), { ...observed, recorded });
  expect(action.kind).not.toBe("deleteClaim");
});

test("a restore is staged again if its source offers another checksum", () => {
  const rest = atRest(3, 0);
  const members = rest.members.map((member) => ({
    ...member,
    report: member.report && { ...member.report, staged: null },
  }));
  const offer = { source: "http://restored/", checksum: "new" };
  const restore = { ...offer, zxid: 1n, ensembleUid: rest.recorded.ensembleUid };
  const recorded = {
    ...rest.recorded,
    staging: { ...offer, checksum: "old", ensembleUid: "next" },
  };
  const { action } = planEnsemble(wanted({ replicas: 3, restore }), { ...rest, members, recorded });
  expect(action).toEqual({ kind: "recordStaging", offer });
});

test("voters are spread only after the pod of a removed member is gone", () => {
  const colocated: Change = (member) => ({
    ...member,
    node: { ...member.node!, name: "node-1" },
    canLeave: ["node"],
  });
  const observed = observedWith(3, { 2: colocated });
  const kindWith = (...more: Member[]) =>
    planEnsemble(wanted({ replicas: 3 }), { ...observed, members: [...observed.members, ...more] })
      .action.kind;
  const removed = observedWith(4, {}).members[3]!;
  expect(kindWith()).toBe("placeProbe");
  const pod = { ...removed.pod!, state: "terminating", isReady: false } as const;
  expect(kindWith({ ...removed, pod, report: null })).toBe("none");
});

test("a rollback cancels the pending moves before its record is released", () => {
  const claiming =
    (fields: Partial<Member["claims"][number]>): Change =>
    (member) => ({ ...member, claims: member.claims.map((claim) => ({ ...claim, ...fields })) });
  const pending = claiming({ isToMove: true, isKept: false });
  const back = claiming({ isKept: true, isRolledBack: true });
  expect(actionFor(3, { 2: back, 3: pending })).toEqual({ kind: "cancelMove", sid: 3 });
  expect(actionFor(3, { 2: pending, 3: back })).toEqual({ kind: "cancelMove", sid: 2 });
  expect(actionFor(3, { 2: back })).toEqual({ kind: "releaseVolumes", sid: 2 });

  // A kept volume alone is no failure, and a member on a lost node has nothing to lose.
  expect(actionFor(3, { 2: claiming({ isKept: true }), 3: pending }).kind).toBe("releaseVolumes");
  expect(actionFor(3, { 2: back, 3: (one) => pending(lost(one)) }).kind).toBe("releaseVolumes");
});

test("a failing sidecar holds up a move, but not the replacement of a lost member", () => {
  const failing: Change = (member) => {
    return { ...member, pod: member.pod && { ...member.pod, containerTrouble: "crashLooping" } };
  };
  const moving: Change = (member) => {
    return { ...member, claims: member.claims.map((claim) => ({ ...claim, isToMove: true })) };
  };
  expect(actionFor(3, { 3: moving }).kind).toBe("deleteClaim");
  expect(actionFor(3, { 2: failing, 3: moving }).kind).toBe("wait");
  expect(actionFor(3, { 1: failing, 2: failing, 3: lost }).kind).toBe("fencePod");
});
