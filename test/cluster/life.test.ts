/**
 * The life of an ensemble on Kubernetes, in the usual order of events, while clients write and read
 * all the time. Acknowledged writes and sessions survive every event. A table shows how long writes
 * paused at each event.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { eventually } from "./support/eventually.ts";
import { allowedBy, callsOf, isForAliases, isForBackups, isForTenants } from "./support/audit.ts";
import { withoutDns } from "./support/cluster-programs.ts";
import {
  EnsembleOnCluster,
  OPERATOR,
  OPERATOR_NAMESPACE,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, get, kubectl, must, run } from "./support/kubectl.ts";
import { NODES } from "./support/nodes.ts";
import { rollImage } from "./support/roll-image.ts";
import { UnderLoad } from "./support/under-load.ts";
import { HAS_PODS } from "./support/which-cluster.ts";
import { NEXT_VERSION, VERSION } from "./support/versions.ts";

const NAMESPACE = "life";
const ALL = ["demo-0", "demo-1", "demo-2"];

/** Calls that the operator is allowed to make, but has no reason to make in this test. */
const RARE: ReadonlySet<string> = new Set([
  // Needed only to replace or move a member.
  "get /persistentvolumes",
  "patch /persistentvolumes",
  "create /pods/eviction",
  // Needed only when the operator is deleted with its namespace, as in `standby.test.ts`.
  "get /namespaces",
  // Needed only with the admission plugin OwnerReferencesPermissionEnforcement, which checks who
  // may block the deletion of an owner.
  "update ensemble.dev/ensembles/finalizers",
  // No object of the ensemble becomes unnecessary here, except its disruption budget.
  "delete /configmaps",
  "delete /services",
  "delete /serviceaccounts",
  "delete networking.k8s.io/networkpolicies",
  // This test does not request larger volumes, which this cluster could not provide.
  "patch /persistentvolumeclaims",
  "delete apps/statefulsets",
  // This test does not request the objects of the Prometheus operator.
  ...["get", "create", "patch", "delete"].flatMap((verb) => [
    `${verb} monitoring.coreos.com/servicemonitors`,
    `${verb} monitoring.coreos.com/prometheusrules`,
  ]),
]);

const BASE = {
  version: VERSION,
  storage: { size: "100Mi", retention: { whenScaled: "Delete", whenDeleted: "Delete" } },
  // Starting pods can starve the leader, and an election would change the order of restarts.
  config: { tickTime: 500, "ensemble.election.timeout": 2500 },
  resources: { requests: { cpu: "10m", memory: "64Mi" } },
};

/** The base spec with a setting that needs a restart. */
const TUNED = { ...BASE, config: { ...BASE.config, snapCount: 70_000 } };

const ensemble = new EnsembleOnCluster(NAMESPACE, "demo");
let load: UnderLoad;

async function scale(replicas: number): Promise<void> {
  await ensemble.want({ ...BASE, replicas });
  await ensemble.whenReady();
}

async function deletePod(name: string): Promise<void> {
  // If the pod has lost its volume, the operator may have deleted it already.
  await kubectl(`delete pod ${name} -n ${NAMESPACE} --wait=false --ignore-not-found`);
}

/** Evicts a pod, as draining a node does. Returns whether its disruption budget allows it. */
async function evict(name: string): Promise<boolean> {
  const metadata = { name, namespace: NAMESPACE };
  const eviction = JSON.stringify({ apiVersion: "policy/v1", kind: "Eviction", metadata });
  const path = `/api/v1/namespaces/${NAMESPACE}/pods/${name}/eviction`;
  const { code, stderr } = await run("kubectl", ["create", "--raw", path, "-f", "-"], eviction);
  if (code !== 0) expect(stderr).toContain("(TooManyRequests): Cannot evict pod");
  return code === 0;
}

/** Waits until another pod with this name has replaced the pod `uid`. */
async function whenReplaced(name: string, uid: string): Promise<void> {
  const isReplaced = async (): Promise<boolean> =>
    (await ensemble.pods()).some(({ metadata }) => metadata.name === name && metadata.uid !== uid);
  await eventually(`${name} is replaced`, isReplaced);
}

/** Whether another pod with this name has replaced the pod `uid`, and is ready. */
async function isBack(name: string, uid: string): Promise<boolean> {
  const pods = await ensemble.pods();
  const pod = pods.find(({ metadata }) => metadata.name === name && metadata.uid !== uid);
  const ready = pod?.status.conditions?.find(({ type }) => type === "Ready");
  return ready?.status === "True";
}

async function setPaused(paused: true | null): Promise<void> {
  const patch = JSON.stringify({ spec: { paused } });
  await kubectl(`patch ensemble demo -n ${NAMESPACE} --type=merge -p ${patch}`);
  if (paused === true) await ensemble.whenReason("ScaleAllowed", "Paused");
}

async function claimUid(pod: string): Promise<string> {
  return (await get<{ metadata: { uid: string } }>(`pvc data-${pod} -n ${NAMESPACE}`)).metadata.uid;
}

/** Deletes pods, and waits until their replacements are ready. */
async function replacePods(names: readonly string[], withVolumes: boolean): Promise<void> {
  const pods = await Promise.all(names.map(podNamed));
  const claims = await Promise.all(names.map(claimUid));
  for (const name of withVolumes ? names : []) {
    await kubectl(`delete pvc data-${name} -n ${NAMESPACE} --wait=false`);
  }
  await deletePod(names.join(" "));
  for (const { name, uid } of pods.map(({ metadata }) => metadata)) {
    await eventually(`${name} is back`, () => isBack(name, uid));
    expect(claims.includes(await claimUid(name))).toBe(!withVolumes);
  }
}

async function podNamed(name: string) {
  const pod = (await ensemble.pods()).find(({ metadata }) => metadata.name === name);
  if (pod === undefined) throw new Error(`There is no pod ${name}`);
  return pod;
}

async function podUids(): Promise<string[]> {
  return (await ensemble.pods()).map(({ metadata }) => metadata.uid);
}

/** Returns how many connections from one address each member reports that it accepts. */
async function connectionLimits(): Promise<(number | undefined)[]> {
  const pods = await ensemble.pods();
  return Promise.all(
    pods.map(async ({ status }) => {
      const answer = await fetch(`http://${status.podIP}:8080/commands/configuration`);
      const settings = (await answer.json()) as { readonly max_client_cnxns?: number };
      return settings.max_client_cnxns;
    }),
  );
}

interface LeaseSeen {
  readonly spec: { readonly holderIdentity: string };
}

describe.skipIf(!HAS_PODS)("An ensemble", () => {
  let startedMs: number;

  beforeAll(async () => {
    startedMs = Date.now();
    await installOperator();
    await apply({
      apiVersion: "v1",
      kind: "Namespace",
      metadata: {
        name: NAMESPACE,
        labels: { "pod-security.kubernetes.io/enforce": "restricted" },
      },
    });
    await ensemble.admitTests();
  });

  afterAll(removeOperator);

  test("forms with three members", async () => {
    await scale(3);
    load = await UnderLoad.start(ensemble.connectString);
    expect(await ensemble.pods()).toHaveLength(3);
  });

  test.each([1, 3, 5, 3])("scales to %d", async (replicas) => {
    await load.during(`scale to ${replicas}`, () => scale(replicas));
    // The ensemble is ready once a member has left it. Its pod and volume are deleted later.
    const leftovers = async (): Promise<string[]> => {
      const left = await kubectl(`get pods,pvc -n ${NAMESPACE} -o name`);
      const wanted = Array.from({ length: replicas }, (_, n) => `demo-${n}`);
      return left.split("\n").filter((name) => name !== "" && !wanted.includes(name.slice(-6)));
    };
    await eventually("nothing is left of others", async () => (await leftovers()).length === 0);
    expect(await ensemble.pods()).toHaveLength(replicas);
  });

  test("updates to another image, the leader last", async () => {
    await rollImage(ensemble, load, { ...BASE, replicas: 3, version: NEXT_VERSION });
  });

  test("applies a setting that requires a restart", async () => {
    await load.during("roll for a setting", async () => {
      await ensemble.want({ ...TUNED, version: NEXT_VERSION, replicas: 3 });
      await ensemble.whenReady();
    });
  });

  test("applies another setting without a restart", async () => {
    const before = await podUids();
    const config = { ...TUNED.config, maxClientCnxns: 70 };
    await load.during("a setting without a restart", async () => {
      await ensemble.want({ ...TUNED, version: NEXT_VERSION, replicas: 3, config });
      const areTaken = async (): Promise<boolean> =>
        (await connectionLimits()).join() === "70,70,70";
      await eventually("all members go by it", areTaken);
      await ensemble.whenReady();
    });
    await ensemble.whenReason("ConfigurationInSync", "InSync");
    expect(await podUids()).toEqual(before);
  });

  test("has TLS, and replaces its authority without a restart", async () => {
    const authorities = async (): Promise<Set<string>> => {
      const stores = (await ensemble.tls()).flatMap(({ loaded }) => Object.values(loaded));
      return new Set(stores.flatMap(({ trusted }) => trusted.map((one) => one.fingerprint)));
    };
    const [pods, before] = [await podUids(), await authorities()];
    await load.during("replace the authority", async () => {
      const patch = JSON.stringify({ spec: { tls: { caGeneration: 2, overlapSeconds: 0 } } });
      await kubectl(`patch ensemble demo -n ${NAMESPACE} --type=merge -p ${patch}`);
      await ensemble.whenReady();
      await ensemble.whenReason("TlsInSync", "InSync");
    });
    const after = await authorities();
    expect([before.size, after.size]).toEqual([1, 1]);
    expect(after).not.toEqual(before);
    expect(await podUids()).toEqual(pods);
  });

  // While the ensemble is paused, the members must recover without the operator.
  test.each([
    ["the leader's pod", "managed"],
    ["a volume", "managed"],
    ["the leader's pod", "paused"],
    ["a follower's pod", "paused"],
    ["a volume", "paused"],
    ["all pods", "paused"],
  ] as const)("survives the loss of %s while it is %s", async (loss, mode) => {
    const leader = await ensemble.leader();
    const victim = loss === "the leader's pod" ? leader : ALL.find((name) => name !== leader);
    const names = ALL.filter((name) => loss === "all pods" || name === victim);
    if (mode === "paused") await setPaused(true);
    await load.during(`delete ${loss} (${mode})`, async () => {
      await replacePods(names, loss === "a volume");
      if (mode === "paused") await setPaused(null);
      await ensemble.whenReady();
    });
  });

  test("completes a rolling restart although all operators are killed", async () => {
    await load.during("kill both operators in a roll", async () => {
      await ensemble.want({ ...TUNED, replicas: 3 });
      await ensemble.whenReason("Progressing", "Rolling");
      const flags = "--grace-period=0 --force --wait=false";
      await kubectl(`delete pod -l ${OPERATOR} -n ${OPERATOR_NAMESPACE} ${flags}`);
      await ensemble.whenReady();
    });
  });

  test("completes a rolling restart under the second operator when the leading one is killed", async () => {
    const before = await podUids();
    await load.during("kill the elected operator in a roll", async () => {
      await ensemble.want({ ...BASE, replicas: 3 });
      await ensemble.whenReason("Progressing", "Rolling");
      const { spec } = await get<LeaseSeen>(`lease ensemble-operator -n ${OPERATOR_NAMESPACE}`);
      const elected = spec.holderIdentity.split("_")[0] ?? "";
      const flags = "--grace-period=0 --force --wait=false";
      await kubectl(`delete pod ${elected} -n ${OPERATOR_NAMESPACE} ${flags}`);
      await ensemble.whenReady();
    });
    const after = await podUids();
    expect(after.filter((uid) => before.includes(uid))).toEqual([]);
  });

  test("survives a member's restart while DNS fails", async () => {
    await load.during("restart without DNS", async () => {
      const leader = await ensemble.leader();
      const victim = leader === "demo-0" ? "demo-1" : "demo-0";
      const { metadata } = await podNamed(victim);
      await withoutDns(async () => {
        await deletePod(victim);
        await whenReplaced(victim, metadata.uid);
        await load.progress();
      });
      await ensemble.whenReady();
    });
  });

  test("reports an unavailable image, and recovers with a good one", async () => {
    await load.during("bad image, then a good one", async () => {
      await ensemble.want({ ...TUNED, version: "9.9.9", replicas: 3 });
      await ensemble.whenReason("Degraded", "ImageUnavailable");
      await ensemble.want({ ...TUNED, replicas: 3 });
      await ensemble.whenReady();
    });
  });

  test("loses only one member at a time when all nodes are drained", async () => {
    await load.during("drain, then uncordon", async () => {
      const options = "--ignore-daemonsets --delete-emptydir-data --timeout=10s";
      const selector = `--pod-selector=app.kubernetes.io/instance=demo`;
      // One member is evicted, and no other node has its volume.
      await expect(kubectl(`drain ${NODES.join(" ")} ${options} ${selector}`)).rejects.toThrow(
        "disruption budget",
      );
      await kubectl(`uncordon ${NODES.join(" ")}`);
      await ensemble.whenReady();
    });
  });

  test("allows the eviction of only one member at a time", async () => {
    const leader = await ensemble.leader();
    const [first = "", second = ""] = ALL.filter((name) => name !== leader);
    const pods = (await ensemble.pods()).map(({ metadata }) => metadata);
    const isAnotherBack = (name: string): Promise<boolean> =>
      isBack(name, pods.find((pod) => pod.name === name)?.uid ?? "");
    await load.during("evict both followers", async () => {
      await eventually("the first may go", () => evict(first));
      expect(await evict(second)).toBe(false);
      await eventually("the second may go", () => evict(second));
      expect(await isAnotherBack(first)).toBe(true);
      await eventually("the second is back", () => isAnotherBack(second));
    });
    await load.during("evict the leader", async () => {
      await eventually("the leader may go", () => evict(leader));
      await eventually("it is back", () => isAnotherBack(leader));
      const leadsNoMore = async () => (await ensemble.observe()).status?.leader !== leader;
      await eventually("another one leads", leadsNoMore);
      await ensemble.whenReady();
    });
  });

  test("has lost no session and no acknowledged write", async () => {
    console.log(load.format());
    expect(await load.finish()).toEqual([]);
  });

  test("is deleted with its namespace", async () => {
    await kubectl(`delete namespace ${NAMESPACE} --wait=true --timeout=110s`);
  });

  test("required exactly the rights that its operator has", async () => {
    const account = `system:serviceaccount:${OPERATOR_NAMESPACE}:ensemble-operator`;
    const { made, refused } = callsOf(account, startedMs);
    expect(refused).toEqual([]);
    const allowed = [
      ...(await allowedBy("clusterrole ensemble-operator")),
      ...(await allowedBy(`role ensemble-operator-leader-election -n ${OPERATOR_NAMESPACE}`)),
    ];
    const unused = allowed.filter((call) => !made.has(call) && !RARE.has(call));
    const elsewhere = [isForBackups, isForAliases, isForTenants];
    expect(unused.filter((call) => !elsewhere.some((isFor) => isFor(call)))).toEqual([]);
  });
});

describe.skipIf(!HAS_PODS)("The image", () => {
  afterAll(() => kubectl("delete pod plain -n default --ignore-not-found"));

  test("serves without arguments, as any user, and passes the usual checks", async () => {
    const securityContext = { runAsUser: 54_321, runAsGroup: 54_321 };
    const readinessProbe = { tcpSocket: { port: 2181 }, periodSeconds: 1 };
    const containers = [{ name: "zookeeper", image: `ensemble:${VERSION}`, readinessProbe }];
    const metadata = { name: "plain", namespace: "default" };
    await apply({ apiVersion: "v1", kind: "Pod", metadata, spec: { securityContext, containers } });
    await kubectl("wait pod/plain -n default --for=condition=Ready --timeout=120s");
    const inPod = (line: string): Promise<string> =>
      must("kubectl", ["exec", "plain", "-n", "default", "--", "bash", "-ec", line]);
    const isServing = async (): Promise<boolean> =>
      (await inPod("echo srvr | nc localhost 2181")).includes("Mode: standalone");
    await eventually("it serves", isServing);
    expect(await inPod("zkServer.sh status")).toContain("Mode: standalone");
    expect(await inPod("./bin/zkCli.sh ls /")).toBe("[zookeeper]\n");
    expect(await inPod("ensemble-healthcheck")).toBe("localhost:2181 is serving: standalone\n");
    // What the scripts and probes of Bitnami's chart call.
    expect(await inPod("hostname -s; timeout 9 openssl version")).toMatch(/^plain\nOpenSSL/u);
  });
});
