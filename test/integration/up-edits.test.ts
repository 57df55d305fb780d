/**
 * Edits of the file that `ensemble up` runs. The ensemble changes to match the file, one safe step
 * at a time. Clients that write all the time lose neither writes nor sessions.
 */
import { existsSync, readFileSync } from "node:fs";
import { connect as openSocket } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { askAdminJson } from "../support/clients/admin-client.ts";
import { connect } from "../support/strict-client.ts";
import type { ShownMember } from "./support/command-run.ts";
import { Edited, addressesOf } from "./support/edited.ts";
import { dumpTree } from "../support/checks/tree-dump.ts";
import { Workload } from "./support/workload.ts";
import { findViolations } from "./support/write-history.ts";

/** Long timeouts, because the machine may be busy. */
const clientOptions = { sessionTimeoutMs: 20_000, firstConnectTimeoutMs: 40_000 };

function idsOf(members: readonly ShownMember[]): number[] {
  return members.map(({ id }) => id);
}

async function votersOf(members: readonly ShownMember[]): Promise<string[]> {
  const client = await connect(addressesOf(members), clientOptions);
  const { text } = await client.getConfig();
  await client.close();
  return [...text.matchAll(/^server\.(\d+)=.*:participant;/gmu)].map(([, id]) => String(id));
}

describe("ensemble up, when the file is edited", () => {
  test("scales from three to five, three, one and three", async () => {
    const config = { tickTime: 1000 };
    const edited = new Edited({ replicas: 3, config });
    const first = await edited.run.members();
    const workload = await Workload.start(addressesOf(first), "/load", clientOptions);
    let members = first;
    for (const replicas of [5, 3, 1, 3]) {
      members = await edited.edit({ replicas, config });
      const ids = Array.from({ length: replicas }, (_, index) => index + 1);
      expect(idsOf(members)).toEqual(ids);
      expect(await votersOf(members)).toEqual(ids.map(String));
      await workload.progress(5);
    }
    const history = await workload.finish();
    expect(findViolations(history, await dumpTree(addressesOf(members)))).toEqual([]);
    // The first member was not restarted, and members that came back have their old ports.
    const [before, after] = [first[0], members[0]];
    expect(after?.pid).toBe(before?.pid);
    expect(members.map(({ port }) => port)).toEqual(first.map(({ port }) => port));
    // The data of removed members is kept, unless the file requests otherwise.
    expect(existsSync(join(edited.folder, "here/member-5/data"))).toBe(true);
    edited.run.child.kill("SIGINT");
    expect(await edited.run.exit).toBe(0);
  });

  test("restarts members with new settings, the leader last, and refuses invalid files", async () => {
    const edited = new Edited({ replicas: 3, config: { tickTime: 1000 } });
    const { run } = edited;
    const members = await run.members();
    const workload = await Workload.start(addressesOf(members), "/load", clientOptions);

    const from = run.output.length;
    const refusal = /^e\.yaml:.+: the ensemble is unchanged$/mu;
    expect(await edited.say({ replcas: 4 }, refusal)).toContain("did you mean 'replicas'?");
    expect(await edited.say("a: [1", refusal)).toContain("invalid YAML");
    expect(await edited.say({ replicas: 3, config: { tickTme: 1 } }, refusal)).toContain(
      "did you mean 'tickTime'?",
    );

    edited.write({ replicas: 3, config: { tickTime: 1000, snapCount: 77777 } });
    const [lastSteps, leader] = await run.match(
      /^LeadershipMoved: .* from member (\d) to member \d$[^]*^OutOfDate: [^]*^Member \1 is follower$/mu,
      from,
    );
    expect(lastSteps.match(/^OutOfDate: .*$/gmu)).toEqual([
      `OutOfDate: restarting member ${leader}`,
    ]);
    await workload.progress(5);
    const history = await workload.finish();
    expect(findViolations(history, await dumpTree(addressesOf(members)))).toEqual([]);
    const replaced = run.output.slice(from).matchAll(/^OutOfDate: restarting member (\d)/gmu);
    expect([...replaced].map(([, id]) => Number(id)).sort()).toEqual([1, 2, 3]);
    for (const { id } of members) {
      const text = readFileSync(join(edited.folder, `here/member-${id}/data/zoo.cfg`), "utf8");
      expect(text).toContain("snapCount=77777");
    }
  });

  test("applies live settings without restarting members", async () => {
    const edited = new Edited({ replicas: 3, config: { tickTime: 1000 } });
    const { run } = edited;
    const members = await run.members();
    const workload = await Workload.start(addressesOf(members), "/load", clientOptions);
    const from = run.output.length;
    await edited.say(
      { replicas: 3, config: { tickTime: 1000, maxClientCnxns: 2, "4lw.commands.whitelist": "*" } },
      /^All members use the new settings without a restart$/mu,
    );
    const ask = async (member: ShownMember, command: string): Promise<Record<string, unknown>> =>
      askAdminJson(member.adminPort, `/commands/${command}`);
    for (const member of members) {
      expect(await ask(member, "configuration")).toMatchObject({ max_client_cnxns: 2 });
    }
    await workload.progress(5);
    const history = await workload.finish();
    // Opens three connections where two are allowed.
    const member = members[0]!;
    const rejected = async (): Promise<unknown> =>
      (await ask(member, "monitor"))["connection_rejected"];
    const before = await rejected();
    const sockets = [1, 2, 3].map(() => openSocket(member.port, "127.0.0.1"));
    onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
    await expect.poll(rejected).not.toBe(before);
    sockets.forEach((socket) => socket.destroy());
    expect(findViolations(history, await dumpTree(addressesOf(members)))).toEqual([]);
    expect(run.output.slice(from)).not.toMatch(/is stopping|started, pid|exited unexpectedly/u);
    edited.run.child.kill("SIGINT");
    expect(await edited.run.exit).toBe(0);
  });

  test("adds an observer, and deletes its data on removal if the file requests it", async () => {
    const config = { tickTime: 1000 };
    const storage = { retention: { whenScaled: "Delete" } };
    const edited = new Edited({ replicas: 1, config, storage });
    await edited.run.members();
    const members = await edited.edit({ replicas: 1, observers: 1, config, storage });
    expect(members.map(({ id, role }) => [id, role])).toEqual([
      [1, "leader"],
      [101, "observer"],
    ]);
    expect(await votersOf(members)).toEqual(["1"]);
    await edited.say(
      { replicas: 1, config, storage },
      /VolumeDeleted: member-101\/data was deleted/u,
    );
    expect(existsSync(join(edited.folder, "here/member-101/data"))).toBe(false);
    expect(existsSync(join(edited.folder, "here/member-1/data"))).toBe(true);
  });
});
