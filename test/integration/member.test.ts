/**
 * The members that pods run, without Kubernetes. They form an ensemble once, join and leave by
 * reconfiguration, and come back after they lose their volumes. The membership that they have
 * committed counts more than the one that the operator has written.
 */
import { readFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, test } from "vitest";
import { askAdmin, askAdminJson } from "../support/clients/admin-client.ts";
import type { ServerRole } from "../../src/wire/index.ts";
import { form, layOutPods } from "../support/ensemble/pods.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { allowExit } from "../support/processes/exit-watch.ts";

function roles(...ids: readonly number[]): Record<number, ServerRole> {
  return Object.fromEntries(ids.map((id) => [id, "participant"] as const));
}

/** Returns the ids of the voters, as a member knows them. */
async function votersSeenBy(pods: TestEnsemble, id: number): Promise<string[]> {
  const { current_config } = await askAdminJson(
    pods.member(id).ports.admin,
    "/commands/voting_view",
  );
  return Object.keys(current_config as object);
}

function volumeOf(pods: TestEnsemble, id: number): Record<string, unknown> {
  const file = path.join(pods.member(id).dataFolder, "version-2", "volume.json");
  return JSON.parse(readFileSync(file, "utf8")) as Record<string, unknown>;
}

describe("The members of an ensemble", () => {
  test("form it, add a fourth member, and restore a member that lost its volume", async () => {
    const { pods, configMap } = await layOutPods(4);
    await form({ pods, configMap }, [1, 2, 3]);
    expect(volumeOf(pods, 1)).toMatchObject({ ensembleId: configMap.ensembleUid });
    const client = await pods.client([1, 2, 3]);
    await client.create("/kept", "x");

    // The operator starts another member, which finds the others and gets their data.
    configMap.write([1, 2, 3, 4], { ...roles(1, 2, 3), 4: "observer" });
    await pods.startServer(4);
    await pods.whenServing(4);
    const { version } = await client.getConfig();
    await client.reconfigure(
      { add: [pods.serverLine(4, "participant")] },
      { fromVersion: version },
    );
    await eventually("it votes", async () => (await votersSeenBy(pods, 4)).includes("4"));

    // The operator's configuration for this member is out of date by now.
    await pods.kill(4);
    await pods.startServer(4);
    await pods.whenServing(4);
    expect(await votersSeenBy(pods, 4)).toEqual(["1", "2", "3", "4"]);

    await pods.kill(2);
    await pods.wipe(2);
    await pods.startServer(2);
    await pods.whenServing(2);
    expect(volumeOf(pods, 2)).toMatchObject({ isIncomplete: false });
    const own = await pods.client(2);
    expect((await own.getData("/kept")).data?.toString()).toBe("x");
    expect((await own.getConfig()).text.match(/:participant;/gu)).toHaveLength(4);
  });

  test("form it although a founder starts late, and do not form a second one", async () => {
    const { pods, configMap } = await layOutPods(3);
    configMap.write([1, 2, 3], roles(1, 2, 3), [1, 2, 3]);
    await pods.startServer(3);
    await pods.startServer(1);
    await pods.whenServing([1, 3]);
    await (await pods.client([1, 3])).create("/kept", "x");
    await pods.startServer(2);
    await pods.whenServing(2);

    // The ensemble has formed, so a majority of empty volumes must not form another one.
    configMap.write([1, 2, 3], roles(1, 2, 3));
    await pods.kill([1, 2, 3]);
    await pods.wipe([1, 2]);
    for (const id of [1, 2]) await pods.startServer(id);
    await eventually("they say why", async () => {
      const answer = await askAdmin(pods.member(2).ports.admin, "/readyz").catch(() => null);
      return answer?.body.includes("too-few-whole-disks") === true;
    });
    expect(await pods.mode(1)).toBeUndefined();
    expect(volumeOf(pods, 2)).toMatchObject({ isIncomplete: true });
  });

  test("grow from one to three, and keep the data", async () => {
    const { pods, configMap } = await layOutPods(3);
    await form({ pods, configMap }, [1]);
    const client = await pods.client(1);
    await client.create("/kept", "x");
    const members = roles(1);
    for (const id of [2, 3]) {
      configMap.write([1, 2, 3], { ...members, [id]: "observer" });
      await pods.startServer(id);
      await pods.whenServing(id);
      // An observer cannot acknowledge its own promotion, and there may be no majority without it.
      // The request is therefore repeated.
      const add = { add: [pods.serverLine(id, "participant")] };
      await eventually("it is admitted", async () => {
        await client.reconfigure(add).catch(() => undefined);
        return (await votersSeenBy(pods, id)).includes(String(id));
      });
      members[id] = "participant";
    }
    await pods.process(1).stop();
    await pods.whenServing([2, 3]);
    const others = await pods.client([2, 3]);
    expect((await others.getData("/kept")).data?.toString()).toBe("x");
  });

  test("refuse a volume of another ensemble, and leave it unchanged", async () => {
    const { pods, configMap } = await layOutPods(1);
    await form({ pods, configMap }, [1]);
    await pods.process(1).stop();
    const before = volumeOf(pods, 1);
    configMap.ensembleUid = "5f1f3b9a-0000-4000-8000-000000000002";
    configMap.write([1], roles(1), [1]);
    allowExit("exit code 65");
    await pods.startServer(1);
    expect(await pods.process(1).exited).toBe("exit code 65");
    expect(volumeOf(pods, 1)).toEqual(before);
  });

  test("hand over the leadership when the leader is stopped", async () => {
    const { pods, configMap } = await layOutPods(3);
    await form({ pods, configMap }, [1, 2, 3]);
    const leader = await pods.whenLed([1, 2, 3]);
    const others = [1, 2, 3].filter((id) => id !== leader);
    const clients = await Promise.all(others.map((id) => pods.client(id)));
    await pods.process(leader).stop();
    expect(others).toContain(await pods.whenLed(others));
    expect(pods.logText(leader)).toContain("Leadership transfer completed");
    for (const client of clients) expect(client.state).toBe("connected");
  });

  test("apply live settings at once, and report the settings that need a restart", async () => {
    const { pods, configMap } = await layOutPods(1);
    await form({ pods, configMap }, [1]);
    const client = await pods.client(1);
    const { admin } = pods.member(1).ports;
    const stateOf = async (): Promise<Record<string, unknown>> =>
      (await askAdminJson(admin, "/commands/member_state"))["settings"] as Record<string, unknown>;
    const { digest: first } = await stateOf();
    const edit = (settings: Record<string, string | undefined>): void => {
      configMap.settings = settings;
      configMap.write([1], roles(1));
    };

    edit({ maxClientCnxns: "77" });
    await eventually("the limit is in force", async () => {
      const { max_client_cnxns } = await askAdminJson(admin, "/commands/configuration");
      return max_client_cnxns === 77;
    });
    const second = await stateOf();
    expect(second).toMatchObject({ awaiting_restart: [] });
    expect(second["digest"]).not.toBe(first);

    edit({ maxClientCnxns: "78", maxCnxns: "many" });
    await eventually("it refuses them", () =>
      Promise.resolve(pods.logText(1).includes("maxCnxns: expected a whole number")),
    );
    expect(await stateOf()).toEqual(second);

    edit({ maxClientCnxns: "79", tickTime: "600" });
    await eventually(
      "it has read them",
      async () => (await stateOf())["digest"] !== second["digest"],
    );
    expect(await stateOf()).toMatchObject({ awaiting_restart: ["tickTime"] });
    expect(await askAdminJson(admin, "/commands/configuration")).toMatchObject({
      max_client_cnxns: 79,
      tick_time: 500,
    });
    expect(await client.exists("/")).not.toBeNull();

    const waiting = await stateOf();
    await pods.kill(1);
    await pods.startServer(1);
    await pods.whenServing(1);
    expect(await stateOf()).toEqual({ ...waiting, awaiting_restart: [] });
  });
});
