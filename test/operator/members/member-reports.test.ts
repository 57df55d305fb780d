import { getEventListeners } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { NetworkMemberAccess } from "../../../src/operator/index.ts";
import { joinReports, leaderSidOf } from "../../../src/operator/members/member-reports.ts";
import { ownerWith } from "../desired/support/owner.ts";
import { readAnswer } from "../../../src/admin/ask-admin.ts";
import { toMemberState } from "../../../src/operator/members/member-state.ts";
import { formatJson } from "../../../src/server/admin/json-text.ts";

const FOLLOWER = {
  command: "member_state",
  error: null,
  server_id: 2,
  role: "follower",
  leader_id: 1,
  epoch: 3,
  zxid: "0x300000005",
  config_version: "0x100000002",
  voters: [1, 2, 3],
  ensemble_id: "e-1",
  disk_problem: null,
  volume_state: "complete",
  fenced: [],
  settings: null,
  tls: { ssl_quorum: false, port_unification: false, plain_links: 1, quorum: null, client: null },
  quorum_sasl_step: 0,
  disk_keys: [],
  learners: [],
  data_room: null,
  alerts: [],
  load: { clients: 4, uptime_ms: 5000, shed_ago_ms: null },
};
const LEADER = {
  ...FOLLOWER,
  server_id: 1,
  role: "leader",
  zxid: "0x300000009",
  learners: [
    { server_id: 2, is_synced: true, zxid: "0x300000005", lag: 4 },
    { server_id: -4, is_synced: false, zxid: "0x0", lag: 9 },
    { server_id: 3, is_synced: false, zxid: "0x300000001", lag: 8 },
  ],
};

function parseMemberState(body: object) {
  const answer = readAnswer("member_state", body);
  if (!answer.ok) throw new Error(answer.message);
  return toMemberState(answer.value);
}

describe("the answer to member_state", () => {
  test("tells whether a member has an external port", () => {
    expect(parseMemberState({ ...FOLLOWER, external_port: 2183 })?.hasExternalPort).toBe(true);
  });

  test("reads a member's state", () => {
    expect(parseMemberState(FOLLOWER)).toEqual({
      hasExternalPort: false,
      sid: 2,
      role: "follower",
      zxid: 0x300000005n,
      epoch: 3,
      configVersion: 0x100000002n,
      voters: [1, 2, 3],
      ensembleUid: "e-1",
      diskProblem: null,
      volumeState: "complete",
      fenced: [],
      tls: { stage: "Off", plainLinks: 1, loaded: { quorum: null, client: null } },
      saslStep: 0,
      diskKeys: [],
      alerts: [],
      load: { clients: 4, uptimeMs: 5000, shedAgoMs: null },
      learnerLags: new Map(),
    });
  });

  test("reads the digest of the settings, and whether any of them await a restart", () => {
    const stateOf = (settings: unknown) => parseMemberState({ ...FOLLOWER, settings }).settings;
    expect(stateOf({ digest: "d", awaiting_restart: [] })).toEqual({
      digest: "d",
      awaitsRestart: false,
    });
    expect(stateOf({ digest: "d", awaiting_restart: ["tickTime"] })?.awaitsRestart).toBe(true);
    expect(stateOf(null)).toBeUndefined();
    for (const wrong of [7, { digest: "d" }, { digest: null, awaiting_restart: [] }]) {
      expect(() => stateOf(wrong)).toThrow("unexpected response format");
    }
  });

  test.each([
    [false, false, "Off"],
    [false, true, "Accepting"],
    [true, true, "Dialling"],
    [true, false, "Required"],
  ])("reads sslQuorum=%s and portUnification=%s as stage %s", (dials, takesBoth, stage) => {
    const loaded = { quorum: { certificate: "AA", trusted: ["BB"] }, client: null };
    const tls = { ssl_quorum: dials, port_unification: takesBoth, plain_links: 2, ...loaded };
    expect(parseMemberState({ ...FOLLOWER, tls }).tls).toEqual({ stage, plainLinks: 2, loaded });
    const wrong = { ...tls, client: { certificate: "AA", trusted: [7] } };
    expect(() => parseMemberState({ ...FOLLOWER, tls: wrong })).toThrow(
      "unexpected response format",
    );
  });

  test("accepts a partial state from a member that is recovering", () => {
    const answer = { server_id: 2, role: "recovering", settings: null, quorum_sasl_step: 0 };
    expect(parseMemberState(answer)).toMatchObject({
      role: "recovering",
      ensembleUid: null,
    });
  });

  test.each([
    ["server_id", "2"],
    ["server_id", undefined],
    ["role", 1],
    ["role", "x".repeat(101)],
    ["epoch", 1.5],
    ["zxid", "300000005"],
    ["zxid", "0x1ffffffffffffffff"],
    ["config_version", null],
    ["ensemble_id", {}],
    ["disk_problem", "odd"],
    ["learners", null],
    ["learners", [null]],
    ["learners", [{ is_synced: true }]],
  ])("refuses a state whose %s is %j", (name, value) => {
    expect(() => parseMemberState({ ...FOLLOWER, [name]: value })).toThrow(
      "unexpected response format",
    );
  });
});

describe("joinReports()", () => {
  const states = (...all: object[]) =>
    all.map((fields) => parseMemberState({ ...FOLLOWER, ...fields }));

  test("takes a learner's lag from its leader", () => {
    const reports = joinReports(states(LEADER, FOLLOWER, { server_id: 3, role: "joining" }));
    expect(reports.get(1)).toMatchObject({ role: "leader", lag: 0, isSynced: true });
    expect(reports.get(2)).toMatchObject({ role: "follower", lag: 4, isSynced: true });
    expect(reports.get(3)).toMatchObject({ role: "learner", lag: null, isSynced: false });
  });

  test("reports no lag if there is no leader", () => {
    const reports = joinReports(states(FOLLOWER, { server_id: 3, role: "looking" }));
    expect(reports.get(2)).toMatchObject({ lag: null, isSynced: true });
    expect(reports.get(3)).toMatchObject({ role: "none", isSynced: false });
  });

  test("computes the lag from zxids if the leader does not report its learners' lag", () => {
    const unknown = {
      configVersion: 0n,
      voters: null,
      ensembleUid: null,
      diskProblem: null,
      learnerLags: null,
    };
    const old = (sid: number, role: string, zxid: bigint) => {
      return { ...unknown, sid, role, zxid, epoch: Number(zxid >> 32n) };
    };
    const reports = joinReports([
      old(11, "leader", 0x300000009n),
      old(12, "follower", 0x300000007n),
      // This follower has received nothing of the current epoch yet.
      old(13, "follower", 0x200000070n),
      ...states({ server_id: 14, role: "observer" }, { server_id: 15, role: "joining" }),
    ]);
    expect(reports.get(11)).toMatchObject({ role: "leader", epoch: 3, lag: 0 });
    expect(reports.get(12)).toMatchObject({ role: "follower", epoch: 3, lag: 2 });
    expect(reports.get(13)).toMatchObject({ role: "follower", epoch: 3, lag: 9 });
    expect(reports.get(14)).toMatchObject({ role: "observer", epoch: 3, lag: 4 });
    expect(reports.get(15)).toMatchObject({ role: "learner", lag: null });
  });

  test("believes the leader with the higher epoch if two members claim to lead", () => {
    const former = { ...LEADER, server_id: 3, epoch: 2, learners: [] };
    const reports = joinReports(states(former, LEADER, FOLLOWER));
    expect(reports.get(2)?.lag).toBe(4);
    expect(reports.get(3)).toMatchObject({ role: "leader", lag: null });
  });
});

describe("NetworkMemberAccess.readReports()", () => {
  /** Returns the report of the server at the address of member 2, or undefined if there is none. */
  async function reportOf(answer: RequestListener, signal = new AbortController().signal) {
    const server = createServer(answer).listen(0, "127.0.0.1");
    await new Promise((resolve) => server.once("listening", resolve));
    onTestFinished(() => {
      server.close();
      server.closeAllConnections();
    });
    const { port: admin } = server.address() as AddressInfo;
    const lineOf = () => "";
    const access = new NetworkMemberAccess({ lineOf, portsOf: () => ({ admin, client: 0 }) });
    const members = [{ sid: 2, podIp: "127.0.0.1" }];
    const target = { ensemble: ownerWith().ensemble, members, adminPassword: "", imported: null };
    return (await access.readReports(target, signal)).get(2);
  }

  test("returns a member's report", async () => {
    const report = await reportOf((request, response) => {
      expect(request.url).toBe("/commands/member_state");
      response.end(JSON.stringify(FOLLOWER));
    });
    expect(report).toMatchObject({ role: "follower", zxid: 0x300000005n });
  });

  test("returns the report of a member with the most tenants and the longest names", async () => {
    const numbers = (...names: string[]) => Object.fromEntries(names.map((one) => [one, 2 ** 31]));
    const common = numbers("znodes", "bytes", "connections", "watches");
    const requests = numbers("requests", "delayed_requests", "previous_password_connections");
    const tenant = {
      ...{ name: "n".repeat(127), path: `/${"店".repeat(255)}`, revision: "r".repeat(64) },
      ...{ acl: "Enforced", state: "Ready", usage: { ...common, ...requests } },
      limits: { ...common, ...numbers("requests_per_second", "bytes_per_second") },
    };
    const answer = formatJson({ ...FOLLOWER, tenants: Array<object>(200).fill(tenant) });
    const report = await reportOf((_, response) => response.end(answer));
    expect(report?.tenants).toHaveLength(200);
  });

  test.each<[string, RequestListener]>([
    ["says that it is another one", (_, response) => response.end(JSON.stringify(LEADER))],
    ["speaks no JSON", (_, response) => response.end("<html>")],
    ["says too much", (_, response) => response.end(JSON.stringify(FOLLOWER).padEnd(2 ** 20 + 1))],
    ["points elsewhere", (_, response) => response.writeHead(302, { location: "/" }).end()],
    ["hangs up", (request) => request.socket.destroy()],
  ])("returns no report for a member that %s", async (_, answer) => {
    expect(await reportOf(answer)).toBeUndefined();
  });

  test("stops waiting for a silent member when the signal aborts", async () => {
    expect(await reportOf(() => undefined, AbortSignal.timeout(50))).toBeUndefined();
  });

  test("leaves no listeners on a signal that outlives the call", async () => {
    const { signal } = new AbortController();
    await reportOf((_, response) => response.end(JSON.stringify(FOLLOWER)), signal);
    await reportOf((request) => request.socket.destroy(), signal);
    expect(getEventListeners(signal, "abort")).toEqual([]);
  });
});

test("a deposed leader is not taken for the leader", () => {
  const states = [LEADER, { ...LEADER, server_id: 2, epoch: 4 }].map(parseMemberState);
  expect(leaderSidOf(joinReports(states))).toBe(2);
});
