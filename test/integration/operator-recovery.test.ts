/**
 * The operator recovers an ensemble that has lost its quorum permanently. Its own reconcile logic
 * runs on a fake API server, with real `ensemble member` processes as pods. Two of three volumes
 * are lost under writes. Nothing happens without the user's consent. With it, three members serve
 * everything that the survivor had.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Json } from "../kube/support/fake-api-server.ts";
import { dumpTree } from "../support/checks/tree-dump.ts";
import { STABLE_LEADER, withElectionTimeout } from "../support/ensemble/timing.ts";
import { eventually } from "../support/eventually.ts";
import { LoopbackOperator, type StatusSeen } from "../support/operator/loopback-operator.ts";
import { connect } from "../support/strict-client.ts";

const ALL = [1, 2, 3];
const SURVIVOR = 2;
/** Pods on loopback mount no Secrets. test/cluster/volumes.test.ts has a recovery with TLS. */
const SPEC = {
  replicas: 3,
  tls: { enabled: false },
  config: withElectionTimeout({ tickTime: 500, ...STABLE_LEADER }),
};

describe("A permanently lost quorum", () => {
  let operator: LoopbackOperator;
  /** The nodes that the survivor had before the others lost their volumes. */
  let had: string[];

  beforeAll(async () => {
    operator = await LoopbackOperator.start();
  });

  afterAll(() => operator.close());

  const consent = (): Json => {
    const zxid = operator.status.members?.find(({ id }) => id === SURVIVOR)?.zxid;
    return { survivor: SURVIVOR, ensembleUid: operator.status.ensembleUid, zxid };
  };
  const nodesOf = async (sid: number): Promise<string[]> => {
    const client = await connect(operator.pods.addressOf(sid));
    const { children } = await client.getChildren("/load");
    await client.close();
    return children.sort();
  };

  test("is reported when two of three volumes are lost", async () => {
    operator.want(SPEC);
    await operator.until("Ready", "True/AsWanted");
    const others = ALL.filter((sid) => sid !== SURVIVOR);
    const client = await connect(ALL.map((sid) => operator.pods.addressOf(sid)).join(","));
    await client.create("/load");
    let isLost = false;
    const writing = (async () => {
      for (let n = 0; !isLost; n += 1) {
        await client.create(`/load/${String(n).padStart(6, "0")}`).catch(() => (isLost = true));
      }
    })();
    await eventually("there are writes", async () => (await nodesOf(SURVIVOR)).length > 100);
    had = await nodesOf(SURVIVOR);
    for (const sid of others) operator.pods.loseVolume(sid);
    await operator.until("Degraded", "True/QuorumLost");
    isLost = true;
    await Promise.all([writing, client.close()]);
    await eventually("the members say what they have", () =>
      others.every(
        (sid) =>
          operator.status.members?.find(({ id }) => id === sid)?.reason === "VolumeIncomplete",
      ),
    );
  });

  test("is not recovered without the user's consent to exactly this loss", async () => {
    const before = operator.server.all("pods").map(({ metadata }) => metadata.uid);
    const { ensembleUid } = operator.status;
    operator.want({
      ...SPEC,
      recovery: { ...consent(), zxid: "0x100000001", acceptDataLoss: true },
    });
    await operator.until("Recovered", "False/ConsentOutdated");
    expect(messageOf(operator.status, "Recovered")).toContain("spec.recovery.zxid is 0x100000001");
    operator.want({ ...SPEC, recovery: consent() });
    await operator.until("Recovered", "False/NotAccepted");
    expect(messageOf(operator.status, "Recovered")).toMatch(
      /Recovery from member 2 at 0x[0-9a-f]+\./u,
    );
    expect(operator.status).toMatchObject({ phase: "Running", ensembleUid });
    expect(operator.server.all("pods").map(({ metadata }) => metadata.uid)).toEqual(before);
  });

  test("is recovered from the survivor once the user consents", async () => {
    const lostEnsembleUid = operator.status.ensembleUid;
    const { zxid } = consent();
    operator.want({ ...SPEC, recovery: { ...consent(), acceptDataLoss: true } });
    await operator.until("Recovered", "True/Recovered");
    await operator.until("Ready", "True/AsWanted");
    expect(operator.status).toMatchObject({
      phase: "Running",
      readyReplicas: 3,
      recovery: { survivor: SURVIVOR, lostEnsembleUid, zxid, others: [{ id: 1 }, { id: 3 }] },
    });
    expect(operator.status.ensembleUid).not.toBe(lostEnsembleUid);
    const reasons = operator.server.all("events").map((event) => event["reason"]);
    expect(reasons).toEqual(expect.arrayContaining(["Recovering", "Recovered", "MemberAdded"]));
  });

  test("is recovered with everything that the survivor had, on all members", async () => {
    const nodes = await nodesOf(SURVIVOR);
    expect(nodes.slice(0, had.length)).toEqual(had);
    expect(nodes).toEqual(nodes.map((_, n) => String(n).padStart(6, "0")));
    const client = await connect(operator.pods.addressOf(1));
    await client.create("/load/after");
    await client.sync("/");
    await client.close();
    const trees = await Promise.all(ALL.map((sid) => dumpTree(operator.pods.addressOf(sid))));
    for (const tree of trees) expect(tree).toEqual(trees[0]);
  });

  test("is not recovered a second time by the same consent", async () => {
    const { ensembleUid, recovery } = operator.status;
    // The survivor may lose its volume like any other member, and then joins the others.
    operator.pods.loseVolume(SURVIVOR);
    await eventually("it is gone", () => operator.conditionOf("Ready").startsWith("False"));
    await operator.until("Ready", "True/AsWanted");
    expect(operator.status).toMatchObject({ phase: "Running", ensembleUid, recovery });
    expect(await nodesOf(SURVIVOR)).toContain("after");
    expect(operator.server.get("configmaps", "zk-config")?.["data"]).toMatchObject({
      recovery: `lostUid=${recovery?.lostEnsembleUid ?? ""}\n`,
    });
  });
});

function messageOf({ conditions = [] }: StatusSeen, type: string): string {
  return conditions.find((condition) => condition.type === type)?.message ?? "";
}
