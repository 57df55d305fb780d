/** While the condition of any alert holds, `status` has a step, and `doctor` a finding. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { failure } from "../../src/admin/member.ts";
import { parseMembership, parseSrvr } from "../../src/admin/parse-words.ts";
import { formatStatus } from "../../src/cli/status/format-status.ts";
import { evaluate } from "../../src/diagnose/doctor/evaluate.ts";
import { askArchiver } from "../../src/diagnose/status/ask-archiver.ts";
import { evaluateStatus } from "../../src/diagnose/status/evaluate-status.ts";
import type { Probe } from "../../src/diagnose/status/gather-status.ts";
import {
  ALERT_CATALOG,
  evaluateHealth,
  type VitalsHistory,
  type Vitals,
} from "../../src/health/index.ts";
import { ALERTS } from "../../src/monitoring/alert-table.ts";
import { buildCondition } from "../../src/operator/index.ts";
import type { ClusterState } from "../../src/operator/inspect/cluster-state.ts";
import { chooseNextStep } from "../../src/operator/inspect/next-step.ts";
import { running } from "../diagnose/doctor/healthy-facts.ts";
import { DAY_MS, HOUR_MS, counted, healthy } from "./healthy-vitals.ts";

const SHOP = { worst: [{ name: "shop", path: "/shop", share: 0.95 }], count: 1 };
const config = parseMembership([1, 2, 3].map((id) => `server.${id}=zk${id}:1:2`).join("\n"));
const memberOf = (id: number) => ({ name: `zk${id}`, id, address: { host: `zk${id}`, port: 1 } });

function answers(id: number, mode: string, ...more: string[]): Probe {
  const value = parseSrvr([mode, `Server id: ${id}`, "Alerts: 0", ...more].join("\n"))!;
  return { member: memberOf(id), report: { ok: true, value }, monitor: null };
}

const follows = (id: number, ...more: string[]) => answers(id, "Mode: follower", ...more);
const leads = (learners: number[], ...more: string[]) =>
  answers(3, "Mode: leader", ...learners.map((id) => `Learner: ${id} 0x0`), ...more);
const stopped = (id: number): Probe => {
  return { member: memberOf(id), report: failure("connectionRefused", "refused"), monitor: null };
};
const statusOf = (...probes: Probe[]) => evaluateStatus({ config, probes }, "doctor");

/** Returns the status while server 1 has these figures. */
function statusWith(now: Partial<Vitals>, past?: VitalsHistory) {
  const lines = evaluateHealth({ ...healthy, ...now }, past).map(({ alert, isFault, message }) => {
    return `Alert: ${alert} ${isFault ? "fault" : "warning"}: ${message}`;
  });
  return statusOf(follows(1, ...lines), follows(2), leads([1, 2]));
}

const ago = (ms: number, then: Partial<Vitals> = {}): VitalsHistory => {
  const vitals = [{ ...healthy, ...then, atMs: healthy.atMs - ms }];
  return { hour: vitals, day: vitals };
};
const disk = (freeBytes: number) => ({ disks: [{ folder: "data", freeBytes, sizeBytes: 100e9 }] });
const counter = (share: number) => ({ childCounters: [{ path: "/queue", share }] });
const tls = (changes: object) => ({ credentials: [{ ...healthy.credentials[0]!, ...changes }] });

type Case = readonly [state: "well" | "degraded", now: Partial<Vitals>, past?: VitalsHistory];

const ON_A_MEMBER: Record<string, readonly Case[]> = {
  EnsembleLeaderFlaps: [
    ["well", counted({ newLeaders: 4 })],
    ["well", { rejoins: new Map([[2n, { count: 5, last: "it timed out" }]]) }],
  ],
  EnsembleVolumeFills: [
    ["degraded", disk(0)],
    ["well", disk(9e9)],
    ["well", disk(30e9), ago(5 * HOUR_MS, disk(33e9))],
  ],
  EnsembleDiskStalls: [["well", counted({ stalledSeconds: 1 })]],
  EnsembleDiskSlow: [["well", counted({ slowSyncs: 11 })]],
  EnsembleSnapshotsFail: [["well", counted({ snapshotFailures: 1 })]],
  EnsembleTreesDiffer: [
    ["degraded", { hasDiverged: true }],
    ["well", counted({ mismatches: 1 })],
  ],
  EnsembleFilesDeleted: [
    ["well", counted({ deletedFiles: 1 })],
    ["degraded", { missingFiles: 1 }],
  ],
  EnsembleHistoryDamaged: [
    ["well", { quarantines: 1 }],
    ["degraded", { quarantines: 1, ...counted({ repairs: 1 }) }],
  ],
  EnsembleQuotaNearlyUsed: [["well", { quotas: [{ path: "/app", share: 0.91 }] }]],
  EnsembleTenantQuotaNearlyUsed: [["well", { fullTenants: SHOP }]],
  EnsembleTenantThrottled: [["well", { throttledTenants: SHOP }]],
  EnsembleCounterRunsOut: [
    ["well", counter(0.81)],
    ["well", counter(0.3), ago(5 * HOUR_MS, counter(0.28))],
  ],
  EnsembleWritesSlow: [["well", counted({ slowWrites: 11 })]],
  EnsembleRequestsPileUp: [["well", { outstanding: 101 }]],
  EnsembleSessionsExpire: [["well", counted({ expiredSessions: 21 })]],
  EnsembleConnectionsRefused: [
    ["well", { rejections: new Map([["limit", { count: 1, last: "10.0.0.7" }]]) }],
    ["well", { rejections: new Map([["memory", { count: 1, last: "10.0.0.7" }]]) }],
    ["well", { rejections: new Map([["sasl", { count: 9, last: "10.0.0.7" }]]) }, ago(HOUR_MS)],
  ],
  EnsembleRequestsTooLarge: [["well", counted({ tooLarge: 1 })]],
  EnsembleMemoryRunsOut: [
    ["well", { memoryShare: 0.86 }],
    ["well", { heapShare: 0.86 }],
  ],
  EnsembleFilesRunOut: [["well", { filesShare: 0.81 }]],
  EnsembleCertificateExpires: [
    ["well", tls({ chainLeftSeconds: 6 * 86_400 })],
    ["degraded", tls({ chainLeftSeconds: -1 })],
  ],
  EnsembleCrlExpires: [
    ["well", tls({ listsLeftSeconds: 5 * 3600 })],
    ["degraded", tls({ listsLeftSeconds: -1 })],
  ],
  EnsembleTlsFilesRefused: [["well", tls({ isRefused: true })]],
  EnsembleLeftOpen: [["well", { safetyCodes: ["open_root", "skip_acl"] }, ago(DAY_MS)]],
};

const oneStopped = [[stopped(1), follows(2), leads([2])], /start server 1/u] as const;

const TAKEN = JSON.stringify({
  ...{ name: "shop", path: "/shop", acl: "Enforced", revision: null, state: "PathTaken" },
  usage: {
    ...{ znodes: 1, bytes: 5, connections: 0, watches: 0, requests: 0 },
    ...{ delayed_requests: 0, previous_password_connections: 0 },
  },
  limits: {
    ...{ znodes: null, bytes: null, connections: null, watches: null },
    ...{ requests_per_second: null, bytes_per_second: null },
  },
});

const AMONG_MEMBERS: Record<string, readonly [readonly Probe[], RegExp]> = {
  EnsembleHasNoLeader: [[stopped(1), stopped(2), answers(3, "not currently serving")], /start/u],
  EnsembleNoSpareVoter: oneStopped,
  EnsembleMemberDown: oneStopped,
  EnsembleFollowersNotInSync: [[follows(1), follows(2), leads([2])], /between server 1/u],
  EnsembleDiskFull: [[follows(1, "Cause: disk-full: x"), follows(2), leads([1, 2])], /space/u],
  EnsembleTenantNotReady: [[follows(1), follows(2), leads([1, 2], `Tenant: ${TAKEN}`)], /adopt/u],
  EnsembleDataFillsMemory: [
    [follows(1), follows(2), leads([1, 2], "Data room: low 800 1000 1 4000")],
    /delete znodes/u,
  ],
};

const context = { generation: 1, now: "2026-12-18T14:00:00Z" };
const schedule = (phase: string, lastVerifiedTime: string | null, more = {}) => {
  const one = { name: "s", phase, message: "", lastVerifiedTime, creationTime: "2026-12-01" };
  return { backups: { schedules: [{ ...one, ...more }], lastTime: null, restores: [] } };
};

const IN_A_CLUSTER: Record<string, readonly [Partial<ClusterState>, RegExp]> = {
  EnsembleOperatorDown: [
    {
      operator: { isRunning: false, lease: "system/lease", advice: "The operator is not running" },
    },
    /operator is not running/u,
  ],
  EnsembleOperatorFails: [
    { conditions: [buildCondition("Stalled", "OperatorFails", "", context)] },
    /Reconciling this ensemble has failed/u,
  ],
  EnsembleNamespaceSuspended: [
    { operator: { isRunning: false, lease: null, advice: "It is suspended", isSuspended: true } },
    /suspended/u,
  ],
  EnsembleStalled: [
    { conditions: [buildCondition("Stalled", "SpecRefused", "", context)] },
    /spec is invalid/u,
  ],
  EnsembleUpgradeFailed: [
    { conditions: [buildCondition("Upgraded", "UpgradeFailed", "", context)] },
    /roll back the operator's chart/iu,
  ],
  EnsembleMajorityInOnePlace: [
    { conditions: [buildCondition("FaultTolerant", "MajorityOnNode", "", context)] },
    /kubectl ensemble move/u,
  ],
  EnsembleTenantPasswordExpires: [
    { conditions: [buildCondition("TenantsReady", "PasswordExpiring", "", context)] },
    /previous password that expires soon/u,
  ],
  EnsembleGrantRefused: [
    { conditions: [buildCondition("TenantsReady", "GrantRefused", "", context)] },
    /faulty/u,
  ],
  EnsembleNotArchived: [schedule("NotArchiving", context.now), /Not archiving/u],
  EnsembleArchiveWritesFail: [schedule("NotArchiving", context.now), /Not archiving/u],
  EnsembleArchiveNotVerified: [schedule("Archiving", null), /No restore test passed/u],
  EnsembleArchiveOrphaned: [schedule("Archiving", null, { orphan: "Why" }), /not restored/u],
};

const OF_AN_ARCHIVER: Record<string, readonly object[]> = {
  EnsembleNotArchived: [{ following: false }, { lagSeconds: 61 }, { following: "no page" }],
  EnsembleArchiveWritesFail: [{ writeFailing: true }],
  EnsembleArchiveNotVerified: [{ drillAgeSeconds: 8 * 86_400 + 1 }],
};

async function stepsWithArchiver(changes: object): Promise<readonly string[]> {
  const fine = {
    following: true,
    writeFailing: false,
    lagSeconds: 60,
    drillAgeSeconds: 8 * 86_400,
    lastError: null,
    problems: [],
  };
  const server = createServer((_, response) =>
    response.end(JSON.stringify({ ...fine, ...changes })),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const alerts = await askArchiver({ host: "127.0.0.1", port }, { timeoutMs: 60_000 });
  const probes = [follows(1), follows(2), leads([1, 2])];
  return evaluateStatus({ config, probes }, "doctor", alerts).next;
}

function stepInCluster(changes: Partial<ClusterState>): string | null {
  const flags = { isPaused: false, isHibernated: false, isDeleted: false, isStatusOld: false };
  const unknown = { version: null, operator: null, budget: null, backups: null, pods: null };
  const state = { name: "zk", namespace: "n", conditions: [], ...flags, ...unknown, ...changes };
  return chooseNextStep(state, [], { steps: [], wallMs: Date.parse(context.now) });
}

test("every alert is in the catalog, and a case here", () => {
  const cases = {
    member: ON_A_MEMBER,
    status: AMONG_MEMBERS,
    cluster: IN_A_CLUSTER,
    archiver: OF_AN_ARCHIVER,
  };
  const lacking = ALERTS.filter(({ name }) => !(name in cases[ALERT_CATALOG[name].seenBy]));
  expect(lacking.map(({ name }) => name)).toEqual([]);
  expect(Object.keys(ALERT_CATALOG)).toEqual(ALERTS.map(({ name }) => name));
});

test("figures just inside all limits leave nothing to do", async () => {
  expect(await stepsWithArchiver({})).toEqual([]);
  expect(formatStatus(statusWith({}), (_, text) => text).at(-1)).toBe("Next: nothing to do");
  expect(statusWith({}, ago(DAY_MS)).next).toEqual([]);
  expect(stepInCluster(schedule("Archiving", "2026-12-11"))).toBeNull();
});

test.each(Object.entries(ON_A_MEMBER))("status and doctor name %s", (alert, cases) => {
  for (const [state, now, past] of cases) {
    const status = statusWith(now, past);
    expect(status).toMatchObject({ state, alerts: [{ alert }] });
    expect(status.next[0]).toContain(`ensemble runbook ${alert}`);
    const findings = evaluate({ ...running(), status }).checks.flatMap((one) => one.findings);
    expect(findings).toMatchObject([{ alert, kind: state === "well" ? "warning" : "error" }]);
  }
});

test.each(Object.entries(AMONG_MEMBERS))("status has a step for %s", (_, [probes, step]) => {
  expect(statusOf(...probes).next[0]).toMatch(step);
});

test.each(Object.entries(IN_A_CLUSTER))("the plugin has a step for %s", (_, [changes, step]) => {
  expect(stepInCluster(changes)).toMatch(step);
});

test("the plugin has a step for a spec that is not handled, and an archiver that never starts", () => {
  expect(stepInCluster({ isStatusOld: true })).toMatch(/EnsembleOperatorFails/u);
  expect(stepInCluster(schedule("Starting", null))).toMatch(/Nothing is archived yet/u);
});

test.each(Object.entries(OF_AN_ARCHIVER))("status --archiver names %s", async (alert, cases) => {
  for (const changes of cases) {
    expect(await stepsWithArchiver(changes)).toEqual([expect.stringContaining(alert)]);
  }
});

test("rejections and rejoins are forgotten once they stop", () => {
  const many = { count: 50, last: "x" };
  const old = { rejections: new Map([["sasl", many]] as const), rejoins: new Map([[2n, many]]) };
  expect(statusWith(old, ago(HOUR_MS, old)).alerts).toEqual([]);
});
