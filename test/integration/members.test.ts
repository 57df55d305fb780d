/**
 * The operator's requests to real members: reports, the committed membership and its changes, and
 * hand-overs.
 */
import { describe, expect, test } from "vitest";
import { hashText } from "../../src/base/index.ts";
import { NetworkMemberAccess, operatorDigest } from "../../src/operator/index.ts";
import { accepts } from "../../src/operator/members/operator-digest.ts";
import type { ServerRole } from "../../src/wire/index.ts";
import { form, layOutPods, operatorPassword } from "../support/ensemble/pods.ts";
import { eventually } from "../support/eventually.ts";

const never = new AbortController().signal;
const refused = { code: "MEMBERS_REFUSED" };

/**
 * Forms an ensemble of three members, with room for more; returns the operator's access to them.
 */
async function formThree(count = 3) {
  const { pods, configMap } = await layOutPods(count);
  await form({ pods, configMap }, [1, 2, 3]);
  const access = new NetworkMemberAccess({
    portsOf: (_, sid) => pods.member(sid).ports,
    lineOf: (_, sid, role) => pods.serverLine(sid, role),
  });
  const targetOf = (...sids: readonly number[]) => ({
    ensemble: configMap.ensemble,
    members: sids.map((sid) => ({ sid, podIp: "127.0.0.1" })),
    adminPassword: operatorPassword,
    imported: null,
  });
  return { pods, configMap, access, targetOf };
}

describe("The members' reports", () => {
  test("say which passwords work, in each step of a rotation", async () => {
    const { pods, configMap, access, targetOf } = await formThree();
    const both = [operatorPassword, "next"];
    for (const passwords of [both, both.toReversed(), ["next"]]) {
      const [main, second] = passwords.map(operatorDigest);
      configMap.settings = {
        "ensemble.operatorDigest": main,
        "ensemble.secondOperatorDigest": second,
      };
      configMap.write([1, 2, 3], { 1: "participant", 2: "participant", 3: "participant" });
      await eventually("all have loaded them", async () => {
        const reports = [...(await access.readReports(targetOf(1, 2, 3), never)).values()];
        const loaded = reports.filter((report) =>
          both.every((one) => accepts(report, one) === passwords.includes(one)),
        );
        return loaded.filter(({ settings }) => settings?.awaitsRestart === false).length === 3;
      });
    }
    const from = await pods.whenLed([1, 2, 3]);
    const change = { from, to: (from % 3) + 1 };
    const target = targetOf(1, 2, 3);
    await expect(access.transferLeadership(target, change, never)).rejects.toMatchObject(refused);
    await access.transferLeadership({ ...target, adminPassword: "next" }, change, never);
    expect(await pods.whenLed([1, 2, 3])).toBe(change.to);
  });

  test("contain each member's role, last zxid, lag and configuration", async () => {
    const { pods, configMap, access, targetOf } = await formThree();
    const leader = await pods.whenLed([1, 2, 3]);
    const client = await pods.client([1, 2, 3]);
    for (let count = 0; count < 10; count++) await client.create(`/node-${count}`);
    await eventually("all have all", async () => {
      const reports = [...(await access.readReports(targetOf(1, 2, 3), never)).values()];
      // A follower acknowledges a transaction before it applies it.
      const isLevel = reports.every(({ lag, zxid }) => lag === 0 && zxid === reports[0]?.zxid);
      return reports.length === 3 && isLevel;
    });
    const reports = await access.readReports(targetOf(1, 2, 3), never);
    expect([...reports.keys()]).toEqual([1, 2, 3]);
    const { zxid } = reports.get(leader)!;
    expect(zxid).toBeGreaterThan(0x100000009n);
    for (const [id, report] of reports) {
      expect(report).toEqual({
        role: id === leader ? "leader" : "follower",
        zxid,
        volumeState: "complete",
        epoch: 1,
        lag: 0,
        configVersion: 0x100000000n,
        voters: [1, 2, 3],
        learners: id === leader ? [1, 2, 3].filter((other) => other !== id) : undefined,
        isSynced: true,
        ensembleUid: configMap.ensembleUid,
        diskProblem: null,
        dataRoom: id === leader ? expect.objectContaining({ state: "ample" }) : undefined,
        alerts: expect.any(Array),
        diskKeys: [],
        load: { clients: expect.any(Number), uptimeMs: expect.any(Number), shedAgoMs: null },
        fenced: [],
        hasExternalPort: false,
        saslStep: 0,
        staged: null,
        areWritesStopped: false,
        settings: {
          digest: expect.stringMatching(/^[0-9a-f]+$/u),
          awaitsRestart: false,
          operatorDigests: [hashText(operatorDigest(operatorPassword))],
        },
        tls: {
          stage: "Off",
          plainLinks: id === leader ? 2 : 1,
          loaded: { quorum: null, client: null },
        },
      });
    }
  });

  test("show the incomplete disk when the quorum is lost", async () => {
    const { pods, configMap, access, targetOf } = await formThree();
    await pods.kill([1, 2, 3]);
    await pods.wipe([1, 2]);
    for (const id of [2, 3]) await pods.startServer(id);
    const target = targetOf(1, 2, 3);
    await eventually("those who are left say so", async () => {
      const reports = await access.readReports(target, never);
      const isKnown = reports.get(3)?.ensembleUid === configMap.ensembleUid;
      return isKnown && reports.get(2)?.diskProblem === "incomplete";
    });
    const reports = await access.readReports(target, never);
    expect([...reports.keys()]).toEqual([2, 3]);
    expect(reports.get(2)).toMatchObject({ role: "none", lag: null, isSynced: false });
    expect(reports.get(3)).toMatchObject({ role: "none", diskProblem: null });
    expect(await access.readMembership(target, never)).toBeNull();
    const change = { sid: 1, fromVersion: 0x100000000n };
    const soon = AbortSignal.timeout(500);
    await expect(access.removeMember(target, change, soon)).rejects.toMatchObject(refused);
  });
});

describe("The committed membership", () => {
  test("changes only when the request names the current version", async () => {
    const { pods, configMap, access, targetOf } = await formThree(4);
    const target = targetOf(1, 2, 3);
    const before = (await access.readMembership(target, never))!;
    const clientPorts = new Map([1, 2, 3].map((sid) => [sid, pods.member(sid).ports.client]));
    const version = 0x100000000n;
    expect(before).toEqual({ version, voters: [1, 2, 3], observers: [], clientPorts });
    const roles: Record<number, ServerRole> = {
      1: "participant",
      2: "participant",
      3: "participant",
    };
    configMap.write([4], { ...roles, 4: "observer" });
    await pods.startServer(4);
    const observer = { sid: 4, role: "observer", fromVersion: before.version } as const;
    await access.addMember(target, observer, never);
    await pods.whenServing(4);
    const grown = (await access.readMembership(target, never))!;
    const misled = new NetworkMemberAccess({
      portsOf: (_, sid) => ({
        ...pods.member(sid).ports,
        client: 1,
        otherClient: [pods.member(sid).ports.client],
      }),
      lineOf: () => "",
    });
    expect(await misled.readMembership(target, never)).toEqual(grown);
    expect(grown).toMatchObject({ voters: [1, 2, 3], observers: [4] });
    expect(grown.version).toBeGreaterThan(before.version);
    // The same change, requested a second time.
    await expect(access.addMember(target, observer, never)).rejects.toMatchObject(refused);
    expect(await access.readMembership(target, never)).toEqual(grown);
    const voter = { sid: 4, role: "participant", fromVersion: grown.version } as const;
    await eventually("it is admitted as a voter", async () => {
      await access.addMember(target, voter, never).catch(() => undefined);
      return (await access.readMembership(target, never))?.voters.includes(4) === true;
    });
    const { version: fromVersion } = (await access.readMembership(target, never))!;
    await access.removeMember(target, { sid: 4, fromVersion }, never);
    const after = await access.readMembership(target, never);
    expect(after).toMatchObject({ voters: [1, 2, 3], observers: [] });
  });

  test("does not change when the password is wrong", async () => {
    const { access, targetOf } = await formThree();
    const target = { ...targetOf(1, 2, 3), adminPassword: "guessed" };
    const change = { sid: 3, fromVersion: 0x100000000n };
    await expect(access.removeMember(target, change, never)).rejects.toMatchObject(refused);
    expect((await access.readMembership(target, never))?.voters).toEqual([1, 2, 3]);
  });
});

describe("The leadership", () => {
  test("moves to the member that the operator names, or the request fails with the reason", async () => {
    const { pods, access, targetOf } = await formThree();
    const target = targetOf(1, 2, 3);
    const from = await pods.whenLed([1, 2, 3]);
    const [to = 0, down = 0] = [1, 2, 3].filter((id) => id !== from);
    await access.transferLeadership(target, { from, to }, never);
    expect(await pods.whenLed([1, 2, 3])).toBe(to);
    await pods.kill(down);
    const failed = (change: { from: number; to: number }) =>
      expect(access.transferLeadership(target, change, never)).rejects;
    await failed({ from, to }).toThrow("This server is not the leader");
    await failed({ from: to, to: down }).toThrow(`Server ${down} is down`);
    await failed({ from: down, to }).toMatchObject(refused);
    await failed({ from: 9, to }).toThrow("Member 9 has no address");
  });
});
