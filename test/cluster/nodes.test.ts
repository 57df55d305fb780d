/**
 * An ensemble with a member on each of three nodes, behind its NetworkPolicy. The leader's node is
 * drained, dies, and is cut off. Each time, clients write and check their acknowledged writes.
 */
import { describe, expect, test } from "vitest";
import type { PodSeen } from "./support/ensemble-on-cluster.ts";
import { kubectl } from "./support/kubectl.ts";
import {
  NODES,
  cutOffNode,
  drainNode,
  killNode,
  repairNode,
  whenNodeIsReady,
} from "./support/nodes.ts";
import { NAMESPACE, SPEC, ensemble, podNamed, useEnsemble } from "./support/on-three-nodes.ts";
import { UnderLoad } from "./support/under-load.ts";
import { HAS_PODS } from "./support/which-cluster.ts";
import { IMAGE } from "./support/versions.ts";

const POLL = { interval: 500 };

/** Prints whether the address in its arguments accepts a connection. */
const KNOCK = `net.connect(+process.argv[2],process.argv[1]).setTimeout(3000)
.on("connect",()=>end("open")).on("error",()=>end("closed")).on("timeout",()=>end("closed"));
const\tend=(text)=>{console.log(text);process.exit()}`;

/** Connects from one pod to a port of another. */
async function knock(
  from: string,
  to: PodSeen,
  port: number,
  namespace = NAMESPACE,
): Promise<string> {
  const command = `node -e ${KNOCK} ${to.status.podIP} ${port}`;
  return (await kubectl(`exec ${from} -n ${namespace} -- ${command}`)).trim();
}

/**
 * Gives the leader's node a trouble under load, and repairs it once the others serve without it.
 * Returns the former leader's pod from before and after that.
 */
async function troubleLeader(root: string, trouble: (node: string) => Promise<void>) {
  await ensemble.whenReady();
  const load = await UnderLoad.start(ensemble.connectString, { root });
  const leader = await ensemble.leader();
  const before = (await podNamed(leader))!;
  const node = before.spec.nodeName!;
  await load.during(`${root}: the leader's node is away`, async () => {
    await trouble(node);
    const others = (await ensemble.pods()).filter(({ metadata }) => metadata.name !== leader);
    const leaders = expect.toBeOneOf(others.map(({ metadata }) => metadata.name));
    await expect.poll(() => ensemble.leader(), POLL).toEqual(leaders);
    const ready = async () => (await ensemble.observe()).status?.readyReplicas;
    await expect.poll(ready, POLL).toBe(2);
  });
  await load.during(`${root}: it is back`, async () => {
    await repairNode(node);
    await ensemble.whenReady();
  });
  console.log(load.format());
  expect(await load.finish()).toEqual([]);
  return { before, after: (await podNamed(leader))! };
}

const restartsOf = ({ status }: PodSeen) => status.containerStatuses?.[0]?.restartCount ?? NaN;

describe.skipIf(!HAS_PODS)("On three nodes", () => {
  useEnsemble();

  test("each member has its own node and zone", async () => {
    const pods = await ensemble.pods();
    expect(pods.map(({ spec }) => spec.nodeName).sort()).toEqual(NODES);
    const zones = "{..labels.topology\\.kubernetes\\.io/zone}";
    expect(await kubectl(`get nodes -o jsonpath=${zones}`)).toBe("zone-1 zone-2 zone-3");
    await ensemble.whenReason("FaultTolerant", "SpreadOverZones");
  });

  test("a stranger's pod reaches the ports for clients and metrics, and no other", async () => {
    const idle = "node -e setInterval(()=>{},1e3)";
    await kubectl(`run stranger -n ${NAMESPACE} --image=${IMAGE} --command -- ${idle}`);
    await kubectl(`wait --for=condition=Ready pod/stranger -n ${NAMESPACE} --timeout=120s`);
    const leader = (await podNamed(await ensemble.leader()))!;
    const follower = leader.metadata.name === "demo-0" ? "demo-1" : "demo-0";
    // So these ports are closed by the policy, and not for lack of a listener.
    expect(await knock(follower, leader, 2888)).toBe("open");
    expect(await knock(follower, leader, 3888)).toBe("open");
    const ports = [2181, 7000, 2888, 3888, 8080];
    expect(await Promise.all(ports.map((port) => knock("stranger", leader, port)))).toEqual([
      "open",
      "open",
      "closed",
      "closed",
      "closed",
    ]);
    await kubectl(`delete pod stranger -n ${NAMESPACE} --grace-period=1`);
  });

  test("by default, another namespace reaches only metrics, even with the operator's label", async () => {
    await ensemble.wantExactly(SPEC);
    await ensemble.whenReady();
    const label = "--labels=app.kubernetes.io/name=ensemble-operator";
    const idle = "node -e setInterval(()=>{},1e3)";
    await kubectl(`run outsider -n default ${label} --image=${IMAGE} --command -- ${idle}`);
    await kubectl("wait --for=condition=Ready pod/outsider -n default --timeout=120s");
    const leader = (await podNamed(await ensemble.leader()))!;
    const reached = () =>
      Promise.all([7000, 2181, 8080].map((port) => knock("outsider", leader, port, "default")));
    await expect.poll(reached, POLL).toEqual(["open", "closed", "closed"]);
    const clients = [{ namespaceSelector: {} }];
    await ensemble.want({ ...SPEC, networkPolicy: { clients } });
    await expect.poll(reached, POLL).toEqual(["open", "open", "closed"]);
    await kubectl("delete pod outsider -n default --grace-period=1");
    await ensemble.want(SPEC);
    await ensemble.whenReady();
  });

  test("no session and no acknowledged write is lost when the leader's node is drained", async () => {
    const { before, after } = await troubleLeader("/drained", drainNode);
    expect(after.metadata.uid).not.toBe(before.metadata.uid);
  });

  test("no session and no acknowledged write is lost when the leader's node dies", async () => {
    const { before, after } = await troubleLeader("/dead", async (node) => {
      await killNode(node);
      await whenNodeIsReady(node, "Unknown");
    });
    expect(after.metadata.uid).toBe(before.metadata.uid);
    expect(restartsOf(after)).toBeGreaterThan(restartsOf(before));
  });

  test("no session and no acknowledged write is lost when the leader's node is cut off", async () => {
    const { before, after } = await troubleLeader("/cut", async (node) => {
      await cutOffNode(node);
      await whenNodeIsReady(node, "Unknown");
    });
    // The former leader has run all the time.
    expect(after.metadata.uid).toBe(before.metadata.uid);
    expect(restartsOf(after)).toBe(restartsOf(before));
  });
});
