/** The conclusions of `status`, from answers as servers give them. */
import { describe, expect, test } from "vitest";
import { failure, type FailureCode, type Member } from "../../src/admin/member.ts";
import { parseMembership, parseMntr, parseSrvr } from "../../src/admin/parse-words.ts";
import { PREVIOUS_RELEASE } from "../../src/base/releases.ts";
import { formatStatus } from "../../src/cli/status/format-status.ts";
import { evaluateStatus } from "../../src/diagnose/status/evaluate-status.ts";
import type { Probe } from "../../src/diagnose/status/gather-status.ts";
import { failuresToStop } from "../../src/diagnose/status/quorum-margin.ts";
import { Voters, bitCount } from "../../src/zab/quorum.ts";
import { fc } from "../support/seeded-fast-check.ts";

const lines = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `server.${at + 1}=zk${at + 1}:2888:3888;2181`);
const three = lines(3);
const NOT_SERVING = "This ZooKeeper instance is not currently serving requests";

function member(id: number): Member {
  return { name: `zk${id}:2181`, id, address: { host: `zk${id}`, port: 2181 } };
}

/** An answer of ZooKeeper; with `more`, one of Ensemble. */
function answers(id: number, mode: string | null, more?: string[], zxid = "0x100000010"): Probe {
  const own = mode === null ? [NOT_SERVING] : [`Zxid: ${zxid}`, `Mode: ${mode}`, "Connections: 3"];
  const text = [
    ...own,
    ...(more === undefined ? [] : [`Server id: ${id}`, "Alerts: 0", ...more]),
  ].join("\n");
  return { member: member(id), report: { ok: true, value: parseSrvr(text)! }, monitor: null };
}

function leads(id: number, learners: number[], ...more: string[]): Probe {
  return answers(id, "leader", [...learners.map((sid) => `Learner: ${sid} 0x100000010`), ...more]);
}

function fails(id: number, code: FailureCode): Probe {
  return { member: member(id), report: failure(code, code), monitor: null };
}

function evaluate(config: string[], ...probes: Probe[]) {
  const status = evaluateStatus({ config: parseMembership(config.join("\n")), probes }, "doctor");
  return { ...status, problems: status.members.map(({ problem }) => problem) };
}

const follows = (id: number, ...more: string[]): Probe => answers(id, "follower", more);

test("prints the state, the table, the server's own words, and the steps", () => {
  const full = follows(2, "Cause: disk-full: The disk is \x1b[2Jfull");
  const status = evaluate(three, leads(1, [2, 3], "Ensemble id: 3f5477a6-00"), full, follows(3));
  expect(formatStatus(status, (_, text) => text)).toEqual([
    "DEGRADED  Ensemble 3f5477a6 is serving, but only 2 of 3 voters are in sync: one more failure stops it",
    "",
    "ID  ROLE      SERVER    STATE      ZXID         LAG  WRITE P99  FSYNC  CLIENTS",
    "1   leader    zk1:2181  serves     0x100000010  0    -          -      2",
    "2   follower  zk2:2181  disk full  0x100000010  0    -          -      2",
    "3   follower  zk3:2181  serves     0x100000010  0    -          -      2",
    "",
    String.raw`zk2:2181: The disk is \x1b[2Jfull`,
    "Next: free up space or inodes on server 2 (zk2:2181); it resumes automatically",
    "Then: if the cause is still unclear, run 'doctor'",
  ]);
});

test("the advice names confirmed servers instead of named ones that do not respond", () => {
  const discovered = (probe: Probe): Probe => {
    return { ...probe, member: { ...probe.member, confirm: () => Promise.resolve("same") } };
  };
  const adviceOf = (...probes: Probe[]) => {
    const config = parseMembership(three.join("\n"));
    return evaluateStatus({ config, probes }, "doctor -s zk1:2181").next.at(-1);
  };
  const [dead, leader] = [fails(1, "connectionRefused"), discovered(leads(2, [3]))];
  const third = discovered(follows(3));
  expect(adviceOf(dead, leader, third)).toContain("'doctor -s zk2:2181,zk3:2181'");
  expect(adviceOf(dead, leader, { ...third, isUnconfirmed: true })).toContain("-s zk2:2181'");
  const others = [leads(2, [1]), fails(3, "connectionRefused")].map(discovered);
  expect(adviceOf(follows(1), ...others)).toContain("'doctor -s zk1:2181'");
});

test("members whose writes are off are not well, and only the leader refuses them", () => {
  const off = "Writes: off";
  expect(evaluate(three, leads(1, [2, 3], off), follows(2, off), follows(3))).toMatchObject({
    state: "degraded",
    reason: "is serving reads, but refuses writes",
    problems: ["writesStopped", "writesStopped", null],
    next: expect.arrayContaining([expect.stringContaining("set_writes?target=on")]),
  });
  expect(evaluate(three, leads(1, [2, 3]), follows(2, off), follows(3))).toMatchObject({
    state: "degraded",
    reason: "is serving and 3 of 3 voters are in sync, but 1 server has a problem",
  });
});

describe("the support window", () => {
  const runs = (suffix: string): string => `Zookeeper version: 3.9.5${suffix}, built on 2026-11-21`;
  const previous = runs(`-ensemble-${PREVIOUS_RELEASE}`);
  const upgrade = (who: string): string =>
    `upgrade ${who} to ${PREVIOUS_RELEASE} first, or stop all servers and upgrade them together: ` +
    "see 'ensemble docs operate/upgrade#upgrade-from-an-older-release'";

  test("names each member of an older release, and the way on", () => {
    const old = [follows(2, runs("-ensemble-0.5.0")), follows(3, runs("-ensemble"))];
    const status = evaluate(three, leads(1, [2, 3], previous), ...old);
    expect(status).toMatchObject({ state: "degraded", inSync: 3, mayFail: 1 });
    expect(status.problems).toEqual([null, "oldRelease", "oldRelease"]);
    const older = `which is older than the previous release, ${PREVIOUS_RELEASE}`;
    expect(formatStatus(status, (_, text) => text).slice(-4)).toEqual([
      expect.stringMatching(/^Versions: /u),
      `zk2:2181: It runs Ensemble 0.5.0, ${older}`,
      `zk3:2181: It runs Ensemble 0.2.0 or earlier, ${older}`,
      `Next: ${upgrade("server 2 (zk2:2181) and server 3 (zk3:2181)")}`,
    ]);
  });

  test("an old member with another problem gets only its upgrade, and the others their steps", () => {
    const old = follows(2, runs("-ensemble-0.4.0"), "Cause: other-branch: It has diverged");
    const status = evaluate(three, leads(1, [2], previous), old, fails(3, "connectionRefused"));
    expect(status.problems).toEqual([null, "otherBranch", "connectionRefused"]);
    expect(status.next).toEqual([
      upgrade("server 2 (zk2:2181)"),
      expect.stringMatching(/^start server 3/u),
    ]);
  });

  test("ZooKeeper, the previous release and a later one are supported", () => {
    const others = [follows(2, runs("-293c895a8d966a3e")), follows(3, runs("-ensemble-10.0.0"))];
    const status = evaluate(three, leads(1, [2, 3], previous), ...others);
    expect(status).toMatchObject({ state: "well", next: [] });
  });

  test("an old server of another ensemble is not to be upgraded", () => {
    const foreign = follows(3, runs("-ensemble"), "Ensemble id: b");
    const status = evaluate(three, leads(1, [2], "Ensemble id: a"), follows(2), foreign);
    expect(status.next[0]).toMatch(/^take server 3/u);
  });
});

test("a rotation of session keys waits for an absent voter", () => {
  const keys = "Session keys: b2,a1 used b2,a1";
  const step = (third: Probe, learners: number[]) =>
    evaluate(three, leads(1, learners, keys), follows(2, keys), third).next.find((one) =>
      one.includes("one at a time"),
    );
  expect(step(fails(3, "connectionRefused"), [2])).toMatch(
    /^once the ensemble is healthy, restart/u,
  );
  expect(step(follows(3, keys), [2, 3])).toMatch(/^restart/u);
  expect(step(follows(3), [2, 3])).toMatch(/^give all servers the same/u);
});

test("prints an alternative apart from a further step", () => {
  const status = { ...evaluate(three, leads(1, [])), next: ["keep a", "or, keep b", "look"] };
  const steps = formatStatus(status, (_, text) => text).slice(-3);
  expect(steps).toEqual(["Next: keep a", "  Or: keep b", "Then: look"]);
});

test("hanging writes are blamed on a disk only if no frozen voters explain them", () => {
  const leader = { ...leads(1, [2, 3]), isStuck: true };
  const first = (third: Probe) => evaluate(three, leader, fails(2, "silent"), third).next[0];
  expect(first(fails(3, "silent"))).toContain("suspended");
  expect(first(follows(3))).toContain("find the disk");
});

test("a leader that keeps clients away is well", () => {
  const leader = leads(1, [2, 3], "Cause: not-accepting-clients: leaderServes=no");
  expect(evaluate(three, leader, follows(2), follows(3))).toMatchObject({
    state: "well",
    next: [],
  });
});

test("servers that answer reads are down if too few disks take writes", () => {
  const stalled = "Cause: disk-stalled: busy";
  const status = evaluate(three, leads(1, [2, 3]), follows(2, stalled), follows(3, stalled));
  expect(status).toMatchObject({ state: "down", inSync: 1 });
  const unlisted = evaluate([], leads(1, [2, 3]), follows(2, stalled), follows(3, stalled));
  expect(unlisted.state).toBe("down");
  const alone = answers(1, "standalone", ["Cause: disk-full: full"]);
  expect(evaluate([], alone)).toMatchObject({ state: "down", reason: "is not writable" });
});

test("a frozen member is out, although the others have not noticed it", () => {
  const follower = evaluate(three, leads(1, [2, 3]), fails(2, "silent"), follows(3));
  expect(follower).toMatchObject({ state: "degraded", inSync: 2, mayFail: 0 });
  const leader = evaluate(three, fails(1, "silent"), follows(2), follows(3));
  expect(leader.reason).toBe("is not writable: its leader is not responding");
});

test("without a quorum, the steps name the servers that are down, not those that wait", () => {
  const dead = [fails(2, "connectionRefused"), fails(3, "unreachable")];
  for (const mode of [null, "read-only"]) {
    const { state, next } = evaluate(three, answers(1, mode), ...dead);
    expect(state).toBe("down");
    expect(next.map((step) => /server \d/u.exec(step)?.[0])).toEqual([
      "server 2",
      "server 3",
      undefined,
    ]);
  }
});

test("a timeout below the default proves no outage, but refused connections do", () => {
  const config = parseMembership(three.join("\n"));
  const check = (code: FailureCode) => {
    const probes = [1, 2, 3].map((id) => fails(id, code));
    return evaluateStatus({ config, probes, isTimeoutShort: true }, "doctor");
  };
  expect(check("silent").state).toBe("unknown");
  expect(check("silent").next[0]).toContain("--timeout 2s");
  expect(check("connectionRefused").state).toBe("down");
});

test("a dead address is no member if all members respond elsewhere", () => {
  const dead = { ...fails(4, "connectionRefused"), member: { ...member(4), id: null } };
  const status = evaluate(three, leads(1, [2, 3]), follows(2), follows(3), dead);
  expect(status.reason).toContain("3 of 3 voters are in sync, but a non-member is listed");
  expect(status.next[0]).toContain("take it out of the clients' connection strings");
  const unsure = evaluate(three, leads(1, [2]), follows(2), fails(3, "unknownHost"), dead);
  expect(unsure.problems[3]).toBe("connectionRefused");
});

describe("session keys", () => {
  const having = (...more: string[]) => [
    leads(1, [2, 3], ...more),
    follows(2, ...more),
    follows(3, ...more),
  ];

  test("are compared only within the ensemble", () => {
    const own = having("Session keys: a1 used a1");
    const status = evaluate(three, ...own, answers(4, "standalone"));
    expect(status.problems).toEqual([null, null, null, "otherEnsemble"]);
    expect(status.next.join()).not.toContain("session key");
    expect(evaluate(three, ...own.with(2, follows(3))).problems).toContain("lacksSessionKey");
  });

  test("defer a pending restart while they differ", () => {
    const own = having("Session keys: a1 used a1", "Awaiting restart: tickTime");
    expect(evaluate(three, ...own).next[0]).toMatch(/^restart .* to apply tickTime/u);
    const { next } = evaluate(three, ...own.with(2, follows(3)));
    expect(next.join("\n")).toMatch(/^once the ensemble is healthy, restart .* tickTime/mu);
  });

  test("protect nothing while the file lists ZooKeeper's scheme", () => {
    const { next } = evaluate(three, ...having("Session keys: zookeeper used zookeeper"));
    expect(next.join()).toContain("protect nothing");
    expect(evaluate(three, ...having()).next).toEqual([]);
  });
});

test("a lost observer takes no vote away", () => {
  const config = [...three, "server.4=zk4:2888:3888:observer;2181"];
  const voters = [leads(1, [2, 3]), follows(2), follows(3)];
  expect(evaluate(config, ...voters, answers(4, "observer", [])).state).toBe("well");
  const lost = evaluate(config, ...voters, fails(4, "connectionRefused"));
  expect(lost).toMatchObject({ state: "degraded", voters: 3, inSync: 3, mayFail: 1 });
});

test("the leader vouches for members whose names are unknown here", () => {
  const hidden = [fails(2, "unknownHost"), fails(3, "unknownHost")];
  expect(evaluate(three, leads(1, [2, 3]), ...hidden)).toMatchObject({
    state: "well",
    next: [expect.stringContaining("to check server 2 (zk2:2181), server 3 (zk3:2181) too")],
  });
  expect(evaluate(three, leads(1, [2]), ...hidden).problems).toEqual([null, null, "unknownHost"]);
  const apache = answers(1, "leader");
  expect(evaluate(three, apache, ...hidden).reason).toContain("only 1 of 3 voters can be checked");
  const monitor = { ok: true, value: parseMntr("zk_synced_followers\t2\n") } as const;
  expect(evaluate(three, { ...apache, monitor }, ...hidden).state).toBe("well");
});

test("finds a former leader, a follower that the leader has dropped, and one that lags", () => {
  const former = answers(1, "leader", [], "0x0fffffff");
  const two = evaluate(three, former, leads(2, [3]), follows(3));
  expect(two).toMatchObject({
    state: "degraded",
    leader: 2,
    problems: ["staleLeader", null, null],
  });
  const slow = { ...answers(2, "follower", [], "0x100000004"), isBehind: true };
  const status = evaluate(three, leads(1, [2]), slow, follows(3));
  expect(status).toMatchObject({ state: "degraded", problems: [null, "behind", "notInSync"] });
  expect(status.members[1]?.lag).toBe(12);
});

test("finds servers of another ensemble by their identity, and standalone ones", () => {
  const mixed = [leads(1, [2], "Ensemble id: a"), follows(2), follows(3, "Ensemble id: b")];
  const problems = [null, null, "otherEnsemble"];
  expect(evaluate(three, ...mixed)).toMatchObject({ voters: 3, inSync: 2, problems });
  const alone = evaluate([], answers(1, "standalone"), answers(2, "standalone"));
  expect(alone).toMatchObject({ state: "degraded", problems: [null, "otherEnsemble"] });
});

test("one follower whose ensemble is unknown is not reported as well", () => {
  const { state, next, unknown } = evaluate([], answers(1, "follower"));
  expect([state, next[0]]).toEqual(["degraded", expect.stringContaining("list all: -s")]);
  expect(unknown[0]).toContain("the member list");
});

test("what cannot be seen from here is unknown, and not down", () => {
  const all = (code: FailureCode) => [1, 2, 3].map((id) => fails(id, code));
  for (const code of ["closed", "tlsFailed", "unreachable", "unknownHost", "badAnswer"] as const) {
    expect([code, evaluate(three, ...all(code)).state]).toEqual([code, "unknown"]);
    // The one server that answers may be cut off together with the observer.
    expect(evaluate(three, answers(1, null), ...all(code).slice(1)).state).toBe("unknown");
  }
  expect(evaluate([], ...all("closed")).next[0]).toContain("maxClientCnxns");
  for (const code of ["connectionRefused", "silent"] as const) {
    expect(evaluate([], ...all(code)).state).toBe("down");
    const { state, next } = evaluate([], fails(1, code));
    expect([state, next[0]]).toEqual(["unknown", expect.stringContaining("list all: -s")]);
  }
  expect(evaluate([], answers(1, null)).state).toBe("unknown");
});

describe("beside a server that serves, refused connections", () => {
  const refused = (...ids: number[]) => ids.map((id) => fails(id, "connectionRefused"));
  const observed = [...three, "server.4=zk4:2888:3888:observer;2181"];

  test.each([
    ["the leader", three, [follows(1), follows(2), ...refused(3)]],
    ["both other voters", three, [follows(1), ...refused(2, 3)]],
    [
      "the leader or a follower",
      lines(5),
      [...[1, 2, 3].map((id) => follows(id)), ...refused(4, 5)],
    ],
    ["most voters", lines(5), [follows(1), fails(2, "unreachable"), ...refused(3, 4, 5)]],
    ["an observer's voters", observed, [...refused(1, 2, 3), answers(4, "observer", [])]],
    ["the peers of ZooKeeper's follower", three, [answers(1, "follower"), ...refused(2, 3)]],
    ["the peers of ZooKeeper's leader", three, [answers(1, "leader"), ...refused(2, 3)]],
  ])("at %s are ports that are not forwarded", (_, config, probes) => {
    const status = evaluate(config, ...probes);
    expect(status).toMatchObject({ state: "degraded", mayFail: 0 });
    expect(status.reason).toContain("voters can be checked");
    expect(status.problems).not.toContain("connectionRefused");
  });

  test.each([
    ["the leader lacks them", "down", [leads(1, []), ...refused(2, 3)]],
    ["the leader is frozen", "down", [follows(1), fails(2, "silent"), ...refused(3)]],
    ["another may lead", "degraded", [follows(1), fails(2, "closed"), ...refused(3)]],
    ["a quorum is left", "degraded", [answers(1, "leader"), answers(2, "follower"), ...refused(3)]],
  ])("are stopped servers if %s", (_, state, probes) => {
    const status = evaluate(three, ...probes);
    expect([status.state, status.problems[2]]).toEqual([state, "connectionRefused"]);
  });
});

test("members without a running pod are known to be out", () => {
  const stopped = (id: number): Probe => {
    return {
      member: { ...member(id), address: null, isStopped: true },
      report: null,
      monitor: null,
    };
  };
  expect(evaluate(three, answers(1, null), stopped(2), stopped(3)).state).toBe("down");
});

test("a member that hangs up keeps that problem while the leader has it in sync", () => {
  expect(evaluate(three, leads(1, [2, 3]), fails(2, "closed"), follows(3))).toMatchObject({
    state: "degraded",
    inSync: 3,
    problems: [null, "closed", null],
  });
});

test("a standalone server with a stalled disk gets the step for the disk alone", () => {
  const causes = "Cause: looking-for-leader: looks\nCause: disk-stalled: busy";
  const value = parseSrvr(`${NOT_SERVING}\nServer id: none\nAlerts: 0\n${causes}`)!;
  const probe: Probe = {
    member: { ...member(1), id: null },
    report: { ok: true, value },
    monitor: null,
  };
  expect(evaluate([], probe)).toMatchObject({
    state: "down",
    reason: "is not serving: its only server reports 'disk stalled'",
    unknown: [],
    next: [expect.stringContaining("check the disk"), expect.stringContaining("doctor")],
  });
});

test("other data is blamed on a follower, but on the leader if all followers differ", () => {
  const differs = "Alert: EnsembleTreesDiffer fault: it has other data";
  const one = evaluate(three, leads(1, [2, 3]), follows(2, differs), follows(3));
  expect(one).toMatchObject({ state: "degraded", problems: [null, "otherData", null] });
  expect(one.next[0]).toMatch(/server 2 .*other data.*ensemble runbook EnsembleTreesDiffer/u);
  const both = evaluate(three, leads(1, [2, 3]), follows(2, differs), follows(3, differs));
  expect(both.problems).toEqual(["otherData", null, null]);
});

test("files that a server lacks for its next start are named as its problem", () => {
  const lacks = "Alert: EnsembleFilesDeleted fault: files are missing";
  const status = evaluate(three, leads(1, [2, 3]), follows(2, lacks), follows(3));
  expect(status).toMatchObject({ state: "degraded", problems: [null, "filesMissing", null] });
  expect(status.next[0]).toMatch(/^check server 2 .*runbook EnsembleFilesDeleted/u);
  const both = evaluate(three, leads(1, [2, 3]), follows(2, lacks), follows(3, lacks));
  expect(both.next[0]).toMatch(/^check each of server 2 .* and server 3 /u);
});

test("memory that watches fill is not blamed on nodes", () => {
  const room = ["Data room: full 1000 1000 1 4194304", "Subtree: 10 3 /zookeeper"];
  const stepWith = (bytes: number) =>
    evaluate(three, leads(1, [2, 3], ...room, `Client memory: ${bytes}`), follows(2), follows(3))
      .next[0];
  expect(stepWith(900)).toMatch(/^stop the clients .*most by sessions and watches$/u);
  expect(stepWith(100)).toMatch(/^delete znodes.*most is in \/zookeeper/u);
});

const branchOf = (historyId: string, cause?: string, more: object = {}): string => {
  const origin = cause && { cause, history: "a", zxid: "0x5", epoch: 1, key: "k", replaces: [] };
  const branch = { format: 1, isSettled: true, origin, ...more };
  return `History id: ${historyId}\nBranch: ${JSON.stringify({ historyId, currentEpoch: 1, lastZxid: "0x100000010", branch })}`;
};

test("two leaders of different histories are not down, whoever has told the members", () => {
  const recovered = [`${three[0]}`, `${three[1]}`].map((line) => line.replace(";", ":observer;"));
  const status = evaluate(
    [...recovered, three[2]!],
    follows(1, branchOf("a")),
    leads(2, [1], branchOf("a")),
    leads(3, [], branchOf("b", "recovery", { isAlone: true })),
  );
  expect(status).toMatchObject({ state: "degraded", problems: [null, null, "otherBranch"] });
  expect(status.reason).toContain("has a split brain");
  expect(status.next.join()).toContain("to keep the data of server 2");
  expect(status.next.join()).not.toContain("the live data");
});

test("without a leader, the history that has served is the first choice", () => {
  const restored = branchOf("b", "restore", { isSettled: false });
  const probes = [answers(1, null, [restored]), answers(2, null, [branchOf("a")])];
  const { next } = evaluate(lines(2), ...probes);
  expect(next[0]).toMatch(/^to keep the data of server 2 .*discard what only the others have/u);
});

test("the advice to repeat an undo offers a recovery for voters without the files", () => {
  const undone = branchOf("b", "undo", { isSettled: false });
  const { next } = evaluate(
    lines(2),
    answers(1, null, [undone]),
    answers(2, null, [branchOf("a")]),
  );
  expect(next[1]).toMatch(/To undo it.*'ensemble recover .*' on server 1/u);
});

describe("an incomplete disk", () => {
  const incomplete = "Cause: incomplete-disk: Lost";

  test("can be chosen as the history to keep", () => {
    const lost = answers(1, null, [incomplete, branchOf("b")]);
    const { next } = evaluate(lines(2), lost, answers(2, null, [branchOf("a")]));
    expect(next.filter((step) => step.includes("ensemble recover"))).toEqual([
      expect.stringContaining("on server 1"),
      expect.stringContaining("on server 2"),
    ]);
  });

  test("is foreign if a follower has another ensemble id, even if the leader has none", () => {
    const foreign = answers(3, null, [incomplete, "Ensemble id: b"]);
    const others = [leads(1, [2]), follows(2, "Ensemble id: a")];
    const { problems, next } = evaluate(three, ...others, foreign);
    expect(problems).toEqual([null, null, "wrongEnsemble"]);
    // The majority may have the wrong disks.
    expect(next.slice(0, 2)).toEqual([
      expect.stringMatching(/^put the original data directory of server 3 /u),
      expect.stringMatching(/^if server 3 .* has the right disk.*recover .* on server 3 /u),
    ]);
  });
});

test.each([
  ["leads alone", leads(1, [], `Member: ${three[0]}`)],
  [
    "has an incomplete disk",
    answers(1, null, ["Cause: incomplete-disk: Lost", `Member: ${three[0]}`]),
  ],
])("a member that lists only itself and %s is the misconfigured one", (_, lone) => {
  const members = three.map((line) => `Member: ${line}`);
  const status = evaluate(three, lone, answers(2, null, members), answers(3, null, members));
  expect(status).toMatchObject({
    leader: null,
    problems: ["otherEnsemble", "lookingForLeader", "lookingForLeader"],
  });
});

test("a server that has left its voters does not know their later writes", () => {
  const alone = answers(1, "standalone", [branchOf("b", "alone", { isAlone: true })]);
  expect(evaluate([], alone).unknown).toEqual([expect.stringContaining("former voters after 0x5")]);
});

describe("beside a leader that has left its voters", () => {
  const alone = three.map((line, at) => (at === 0 ? line : line.replace(";", ":observer;")));
  const told = (own: string[]) => own.map((line) => `Member: ${line}`);
  const empty = (id: number, own: string[]) =>
    answers(id, null, ["Cause: incomplete-disk: Empty", ...told(own)]);
  const leader = (cause: string) =>
    leads(1, [], branchOf("b", cause, { isAlone: true }), ...told(alone));

  test.each(["recovery", "alone", "restore"])(
    "an empty member is not told to wait (%s)",
    (cause) => {
      const probes = [leader(cause), empty(2, three), empty(3, alone)];
      const status = evaluate(alone, ...probes);
      expect(status).toMatchObject({
        state: "degraded",
        problems: [null, "formerVoters", "incompleteDisk"],
      });
      expect(status.next[0]).toMatch(/server 2 .* server.N lines and standaloneEnabled=false/u);
      // It makes no difference which server has told the members.
      expect(evaluate(three, ...probes)).toEqual(status);
    },
  );

  test("a member with a whole disk gets the leader's lines only if it has no other quorum", () => {
    const observer = answers(3, "observer", told(alone));
    const problemOf = (third: Probe, ...lines: string[]) =>
      evaluate(alone, leader("alone"), answers(2, null, [...lines, ...told(three)]), third)
        .problems[1];
    const [looks, history] = ["Cause: looking-for-leader: It looks", branchOf("b")];
    expect(problemOf(observer, looks, history)).toBe("formerVoters");
    expect(problemOf(fails(3, "connectionRefused"), looks, history)).toBe("lookingForLeader");
    // Without a history, it may have the only copy of writes.
    expect(problemOf(observer, looks)).toBe("lookingForLeader");
    expect(problemOf(observer, "Cause: wrong-ensemble: No", history)).toBe("wrongEnsemble");
  });

  test("the choice of a history comes before the lines of an empty member", () => {
    const other = answers(3, null, [branchOf("a"), ...told(three)]);
    const { next } = evaluate(alone, leader("alone"), empty(2, three), other);
    expect(next[0]).toMatch(/^to keep the live data.* standaloneEnabled=false/u);
  });

  test("observers that serve are to get their votes back", () => {
    const observers = [2, 3].map((id) => answers(id, "observer", []));
    expect(evaluate(alone, leader("recovery"), ...observers)).toMatchObject({
      state: "well",
      next: [expect.stringContaining("promote them again")],
    });
    expect(evaluate(alone, leader("restore"), ...observers).next).toEqual([]);
  });
});

test.each([
  ["empty", "empty disk"],
  ["short", "short log"],
  ["lost", "lost log"],
  ["discarded", "data discarded"],
  ["late", "late restore"],
  ["unheard-of", "empty disk"],
])("a disk in the state %s is labelled '%s'", (state, label) => {
  const details = [`Volume: ${state}`, `Restraint: ${state}-disk: No vote: wait`];
  const third = answers(3, null, ["Cause: incomplete-disk: No vote: wait", ...details]);
  const printed = formatStatus(
    evaluate(three, leads(1, [2]), follows(2), third),
    (_, text) => text,
  );
  expect(printed[5]).toContain(`zk3:2181  ${label} `);
  expect(printed).toContain(`zk3:2181: No vote: wait (rule ${state}-disk)`);
});

test("too few whole disks are found, although no member has heard of them", () => {
  const members = three.map((line) => `Member: ${line}`);
  const whole = answers(1, null, ["Cause: looking-for-leader: It looks", ...members]);
  const empty = (id: number) => answers(id, null, ["Cause: incomplete-disk: Empty", ...members]);
  expect(evaluate(three, whole, empty(2), empty(3)).next[0]).toBe(
    "bring the lost disks back, or run 'ensemble recover zoo.cfg' on server 1 (zk1:2181), with all servers stopped",
  );
  // A server that is stopped may have all data.
  const { next } = evaluate(three, whole, empty(2), fails(3, "connectionRefused"));
  expect(next[0]).toMatch(/^start server 3/u);
  expect(next[1]).toMatch(
    /^or, to go on without server 3 .* lose any writes .*recover.* on server 1/u,
  );
});

test("voters that wait for data which nobody has are not told to check their ports", () => {
  const looks = (id: number, lastZxid: string, ...more: string[]) =>
    answers(id, null, [
      "Cause: looking-for-leader: It looks",
      `Branch: ${JSON.stringify({ currentEpoch: 0, lastZxid })}`,
      ...more,
    ]);
  const lacks = (id: number) => looks(id, "0x0", "Restraint: lacks-data: It does not stand");
  const adviceOf = (...probes: Probe[]) => evaluate(lines(2), ...probes).next.join("\n");
  for (const other of [lacks(2), looks(2, "0x0")]) {
    expect(adviceOf(lacks(1), other)).toMatch(/^bring the lost disks back, .* restore a backup/u);
    expect(adviceOf(lacks(1), other)).not.toContain("ports");
  }
  // The other voter has the data, or is ZooKeeper and may have it.
  for (const other of [looks(2, "0x100000010"), answers(2, null)])
    expect(adviceOf(lacks(1), other)).toMatch(/^check that .* ports/u);
  expect(adviceOf(looks(1, "0x0"), looks(2, "0x0"))).toMatch(/^check that .* ports/u);
  expect(adviceOf(lacks(1), fails(2, "connectionRefused"))).not.toContain("lost disks");
});

test("observers do not count towards the quorum of disks that have lost their logs", () => {
  const all = [...three, ...[4, 5, 6].map((id) => `server.${id}=zk${id}:2888:3888:observer;2181`)];
  const incomplete = ["Cause: incomplete-disk: No log", ...all.map((line) => `Member: ${line}`)];
  const adviceWithSnapshotsOn = (...ids: number[]) => {
    const probes = [4, 5, 6, 1, 2, 3].map((id) =>
      answers(id, null, ids.includes(id) ? [...incomplete, branchOf("a")] : incomplete),
    );
    return evaluate(all, ...probes).next.join("\n");
  };
  expect(adviceWithSnapshotsOn(1, 2)).toContain("create the empty file 'initialize'");
  expect(adviceWithSnapshotsOn(1, 4, 5, 6)).not.toContain("initialize");
  expect(adviceWithSnapshotsOn(1, 4, 5, 6)).toContain("'ensemble recover zoo.cfg' on server 1");
});

test("ZooKeeper's servers are evaluated by their metrics", () => {
  const withMetrics = (text: string) => {
    const monitor = { ok: true, value: parseMntr(text) } as const;
    return evaluate([], { ...answers(1, "standalone"), monitor });
  };
  expect(withMetrics("zk_digest_mismatches_count\t2\n").problems).toEqual(["otherData"]);
  const quota =
    "zk_app_quota_count_usage_per_namespace\t95\nzk_app_quota_count_limit_per_namespace\t100";
  expect(withMetrics(quota).next).toEqual([expect.stringContaining("/app uses 95 % of its quota")]);
});

test("a server that lacks the ports of its id, and runs in another's place, has a wrong myid", () => {
  const copy = { ...answers(2, null, ["Cause: port-taken: taken"]), member: member(3) };
  const status = evaluate(three, follows(1), leads(2, [1]), copy);
  expect(status).toMatchObject({ state: "degraded", problems: [null, null, "wrongId"] });
});

test("failuresToStop() agrees with the servers' own quorum rule", () => {
  const voter = fc.record({ group: fc.nat(2), weight: fc.nat(3), isUp: fc.boolean() });
  const servers = fc.array(voter, { minLength: 1, maxLength: 7 });
  const check = fc.property(servers, fc.boolean(), (all, hasGroups) => {
    const votes = all.map((each, at) => ({ ...each, id: at + 1 }));
    const groups = [...Map.groupBy(votes, ({ group }) => group)].map(
      ([group, own]) => `group.${group}=${own.map(({ id }) => id).join(":")}`,
    );
    const weights = votes.map(({ id, weight }) => `weight.${id}=${weight}`);
    const text = [...lines(all.length), ...(hasGroups ? [...groups, ...weights] : [])].join("\n");
    const config = parseMembership(text)!;
    const rule = new Voters([{ voters: [...config.servers.keys()], config }]);
    const up = votes.reduce((mask, { isUp }, at) => mask | (Number(isUp) << at), 0);
    const fatal = Array.from({ length: 2 ** all.length }, (_, failed) => failed).filter(
      (failed) => !rule.isQuorum(up & ~failed, "commit"),
    );
    expect(failuresToStop(votes, config)).toBe(Math.min(...fatal.map(bitCount)));
  });
  fc.assert(check);
});

test("empty servers that hear a server with data are not advised to begin without it", () => {
  const members = three.map((line) => `Member: ${line}`);
  const next = (cause: string) => {
    const empty = (id: number) =>
      answers(id, null, [`Cause: ${cause}: Why`, "Volume: empty", ...members]);
    return evaluate(three, fails(1, "connectionRefused"), empty(2), empty(3)).next.join();
  };
  expect(next("incomplete-disk")).toMatch(/'initialize'.* begin with an empty tree/u);
  expect(next("too-few-whole-disks")).not.toContain("initialize");
});

test("names the commits that an accepted short log lacked", () => {
  const short = follows(2, "Short log: after 0x1 up to 0x9");
  expect(evaluate(three, leads(1, [2, 3]), short, follows(3)).next.join()).toContain(
    "after 0x1 up to 0x9",
  );
});

test.for([PREVIOUS_RELEASE, "0.5.0"])(
  "a standalone survivor of %s gets its lines back before the others start",
  (release) => {
    const version = `Zookeeper version: 3.9.5-ensemble-${release}, built on 2026-11-21`;
    const survivor = answers(1, "standalone", [version, branchOf("b", "alone", { isAlone: true })]);
    const probes = [survivor, fails(2, "connectionRefused"), fails(3, "connectionRefused")];
    const { state, reason, next } = evaluate([], ...probes);
    expect(state, reason).toBe("degraded");
    expect(next[0]).toMatch(/^stop server 1 .* put its server.N lines back/u);
  },
);

test.each([
  [[], "well", 0],
  [["Voters: 5"], "degraded", 0],
  [["Voters: 3"], "well", 1],
])("without the member list, three servers that report %j are %s", (count, state, mayFail) => {
  const status = evaluate([], leads(1, [2, 3], ...count), follows(2), follows(3));
  expect(status).toMatchObject({ state, mayFail });
  expect(status.reason.includes("tolerates")).toBe(mayFail > 0);
});

test("a voter that is named twice does not complete the member list", () => {
  const status = evaluate([], leads(1, [2], "Voters: 3"), follows(2), follows(2));
  expect(status).toMatchObject({ state: "degraded", mayFail: 0 });
});

test("an unconfirmed member is diagnosed, but never counts as healthy", () => {
  const withThird = (probe: Probe) =>
    evaluate(three, leads(1, [2, 3]), follows(2), { ...probe, isUnconfirmed: true });
  expect(withThird(follows(3))).toMatchObject({
    state: "degraded",
    mayFail: 0,
    problems: [null, null, "unconfirmed"],
  });
  expect(withThird(answers(3, null, ["Cause: incomplete-disk: empty"]))).toMatchObject({
    problems: [null, null, "incompleteDisk"],
    unknown: [expect.stringContaining("server 3: unconfirmed")],
  });
});

describe("The live data is the first choice", () => {
  const live = [branchOf("b", "recovery"), "Node count: 5"];
  const diverged = (branch: string) =>
    answers(3, null, [branch, "Stored nodes: 900", "Cause: other-branch: diverged"]);
  const firstChoice = (...probes: Probe[]) =>
    evaluate(three, ...probes).next.find((step) => step.startsWith("to keep"));
  const halfJoined = 'Branch: {"currentEpoch":0,"lastZxid":"0x100000008"}';

  test.each([halfJoined, branchOf("c")])("beside a larger disk with %s", (branch) => {
    for (const leader of [leads(1, [2], ...live), fails(1, "unreachable")]) {
      expect(firstChoice(leader, follows(2, ...live), diverged(branch))).toMatch(
        /^to keep the live data/u,
      );
    }
  });

  test("even without writes, unless the other disk has served", () => {
    const ancestry = '{"ancestry":{"format":1,"epochs":[],"writeZxid":"0x0"},';
    const idle = branchOf("b", "recovery").replace("{", ancestry);
    const beside = (branch: string) =>
      firstChoice(leads(1, [2], idle), follows(2, idle), diverged(branch));
    expect(beside(halfJoined)).toMatch(/^to keep the live data/u);
    expect(beside(branchOf("c"))).toMatch(/^to keep the data of server 3/u);
  });
});
