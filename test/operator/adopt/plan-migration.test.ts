/** What `adopt` plans for a StatefulSet, and what it refuses. test/cluster moves real ones. */
import { expect, test } from "vitest";
import { parseSrvr } from "../../../src/admin/parse-words.ts";
import { EnsembleError, assertDefined } from "../../../src/base/index.ts";
import type { KubeObject } from "../../../src/kube/index.ts";
import { findManagers } from "../../../src/operator/adopt/stateful-set/find-managers.ts";
import { podsOf } from "../../../src/operator/adopt/stateful-set/old-objects.ts";
import { buildHelpers } from "../../../src/operator/adopt/stateful-set/own-objects.ts";
import { planMigration } from "../../../src/operator/adopt/stateful-set/plan-migration.ts";
import type { OldProcess } from "../../../src/operator/adopt/stateful-set/read-process.ts";

const LABELS = { app: "zk" };

function object(kind: string, name: string, spec: object, metadata = {}): KubeObject {
  const own = { name, namespace: "prod", uid: name, resourceVersion: "1", ...metadata };
  return { apiVersion: "v1", kind, metadata: own, spec };
}

function service(name: string, spec: object = {}): KubeObject {
  const ports = [{ port: 2181, targetPort: "client" }];
  return object("Service", name, { type: "ClusterIP", selector: LABELS, ports, ...spec });
}

function policy(name: string, spec: object): KubeObject {
  return object("NetworkPolicy", name, { podSelector: { matchLabels: LABELS }, ...spec });
}

interface Case {
  readonly replicas?: number;
  readonly settings?: Readonly<Record<string, string>>;
  readonly process?: Partial<OldProcess>;
  readonly set?: object;
  readonly objects?: readonly KubeObject[];
  readonly namesakes?: readonly KubeObject[];
  readonly missingPermissions?: readonly string[];
  readonly modes?: readonly string[];
  readonly version?: string;
  readonly revision?: string;
}

const POD_SPEC = {
  containers: [
    {
      name: "zk",
      ports: [{ name: "client", containerPort: 2181 }],
      volumeMounts: [{ name: "data", mountPath: "/data" }],
    },
  ],
  volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data-zk-0" } }],
};

const SERVICES_AND_CLAIM = [
  service("zk", { clusterIP: "10.0.0.7" }),
  service("zk-hs", { clusterIP: "None" }),
  object("PersistentVolumeClaim", "data-zk-0", { storageClassName: "fast" }),
];

const ordinalsOf = ({ replicas = 3 }: Case) => Array.from({ length: replicas }, (_, n) => n);

function statefulSet({ replicas = 3, set }: Case): KubeObject {
  const spec = {
    replicas,
    serviceName: "zk-hs",
    selector: { matchLabels: LABELS },
    template: { spec: POD_SPEC },
    updateStrategy: {},
    ...set,
  };
  return { ...object("StatefulSet", "zk", spec), status: { updateRevision: "a" } };
}

function readyPod(ordinal: number, { revision = "a" }: Case): KubeObject {
  const labels = { ...LABELS, "controller-revision-hash": revision };
  const status = { conditions: [{ type: "Ready", status: "True" }] };
  return { ...object("Pod", `zk-${ordinal}`, POD_SPEC, { labels }), status };
}

function settingsOf(given: Case): Map<string, string> {
  const settings = new Map([["dataDir", "/data"]]);
  for (const n of ordinalsOf(given))
    settings.set(`server.${n + 1}`, `zk-${n}.zk-hs:2888:3888;2181`);
  return new Map([...settings, ...Object.entries(given.settings ?? {})]);
}

function processOf(ordinal: number, given: Case): OldProcess {
  return {
    container: "zk",
    configFile: "/conf/zoo.cfg",
    settings: settingsOf(given),
    flagFiles: [],
    id: ordinal + 1,
    clusterDomain: "cluster.local",
    takesAnyKey: true,
    variables: { ZOO_CONF_DIR: "/conf" },
    ...given.process,
  };
}

/** Returns what a server answers; null for one that has no mode, and so does not answer. */
function answersOf(ordinal: number, given: Case) {
  const usual = given.replicas === 1 ? ["standalone"] : ["leader", "follower", "follower"];
  const { modes = usual, version = "3.9.3" } = given;
  if (ordinal >= modes.length) return null;
  const srvr = parseSrvr(`Zookeeper version: ${version}\nMode: ${modes[ordinal]}\nNode count: 5\n`);
  return {
    name: `zk-${ordinal}`,
    report: assertDefined(srvr, "The answer is valid"),
    settings: settingsOf(given),
    hasAllSettings: true,
    dataBytes: 100,
    watches: 0,
    diskBytes: null,
  };
}

function plan(given: Case = {}) {
  const pods = ordinalsOf(given).map((n) => {
    return { pod: readyPod(n, given), process: processOf(n, given), server: answersOf(n, given) };
  });
  const { move, findings } = planMigration({
    set: statefulSet(given),
    name: "new",
    pods,
    objects: [...pods.map(({ pod }) => pod), ...SERVICES_AND_CLAIM, ...(given.objects ?? [])],
    nameConflicts: given.namesakes ?? [],
    missingPermissions: given.missingPermissions ?? [],
  });
  const blockers = findings.filter(({ kind }) => kind === "blocks").map(({ about }) => about);
  return {
    move,
    blockers,
    findings,
    variables: move?.variables.map(({ name, value }) => `${name}=${value ?? ""}`),
  };
}

const SUPER = "-Dzookeeper.DigestAuthenticationProvider.superDigest=";
const BITNAMI = { configFile: "/opt/bitnami/zookeeper/conf/zoo.cfg" };

test("the Ensemble gets the settings, the storage class and the names", () => {
  const { move, blockers } = plan({ settings: { maxClientCnxns: "200", "log.dir": "/logs" } });
  expect(blockers).toEqual([]);
  expect(move?.spec).toMatchObject({
    config: { maxClientCnxns: "200" },
    storage: { storageClassName: "fast" },
    bootstrap: { import: { authSecretName: "new-import", takeOver: false } },
    service: {
      aliases: [{ name: "zk", port: 2181, clusterIP: "10.0.0.7" }],
      podAliases: { service: "zk-hs", hosts: ["zk-0", "zk-1", "zk-2"] },
    },
  });
});

function planWith(container: object, more: object = {}, field = "containers") {
  const zk = { name: "zk", volumeMounts: [{ name: "data", mountPath: "/data" }] };
  const agent = { name: "agent", image: "agent:1", ...container };
  const own = field === "containers" ? { containers: [zk, agent] } : { [field]: [agent] };
  const { move, findings, blockers } = plan({
    set: { template: { spec: { containers: [zk], ...own, ...more } } },
  });
  expect(blockers).toEqual([]);
  const said = findings.find(({ about }) => about === "Container agent")?.message;
  return { podTemplate: move?.spec["podTemplate"], said };
}

test.each(["containers", "initContainers"])(
  "a sidecar in %s is kept, with its volumes",
  (field) => {
    const kept = { args: ["-v"], volumeMounts: [{ name: "rules", mountPath: "/rules" }] };
    const agent = {
      ...kept,
      ...(field === "initContainers" && { restartPolicy: "Always" }),
      terminationMessagePath: "/dev/termination-log",
      readinessProbe: { tcpSocket: { port: 9000 } },
      securityContext: { runAsUser: 1001, runAsNonRoot: true },
    };
    const rules = { name: "rules", configMap: { name: "rules" } };
    const dns = { dnsConfig: { searches: ["a"] }, hostAliases: [{ ip: "192.0.2.1" }] };
    const volumes = [rules, { name: "unused", emptyDir: {} }];
    const { podTemplate, said } = planWith(agent, { ...dns, volumes }, field);
    const sidecar = {
      name: "agent",
      image: "agent:1",
      ...kept,
      securityContext: { runAsUser: 1001 },
    };
    expect(podTemplate).toEqual({ ...dns, sidecars: [sidecar], volumes: [rules] });
    expect(said).toContain("Members get it as a sidecar");
  },
);

test.each<[string, object, string?]>([
  ["it prepares the pod", {}, "initContainers"],
  ["it shares the volume data", { volumeMounts: [{ name: "data", mountPath: "/a" }] }],
  ["it needs privileges", { securityContext: { capabilities: { add: ["NET_ADMIN"] } } }],
  ["runAsUser: expected a whole number from 1", { securityContext: { runAsUser: 0 } }],
  ["may need a running server", { startupProbe: { tcpSocket: { port: 9000 } } }],
  ["may need a running server", { lifecycle: { postStart: { exec: { command: ["a"] } } } }],
  ["members use 7000", { ports: [{ containerPort: 7000 }] }],
  ["hostPath: unknown field", { volumeMounts: [{ name: "host", mountPath: "/a" }] }],
])("a container is left out, and the plan says: %s", (why, container, field) => {
  const volumes = [{ name: "host", hostPath: { path: "/" } }];
  const { podTemplate, said } = planWith(container, { volumes }, field);
  expect(podTemplate).toBeUndefined();
  expect(said).toContain(why);
});

test("variables of the official image are extended, not replaced", () => {
  const variables = { ZOO_CONF_DIR: "/conf", ZOO_CFG_EXTRA: "a=$(B)", SERVER_JVMFLAGS: "-Xmx1g" };
  expect(plan({ process: { variables } }).variables).toEqual([
    "ZOO_CFG_EXTRA=a=$$(B) reconfigEnabled=true",
    `SERVER_JVMFLAGS=-Xmx1g ${SUPER}`,
  ]);
});

test("a standalone server becomes a quorum of one", () => {
  expect(plan({ replicas: 1, process: BITNAMI }).variables).toEqual([
    "ZOO_RECONFIG_ENABLED=yes",
    "ZOO_CFG_standaloneEnabled=false",
    "ZOO_CFG_quorumListenOnAllIPs=true",
    "ZOO_CFG_server_1=zk-0.zk-hs.prod.svc.cluster.local:2888:3888;2181",
    `SERVER_JVMFLAGS=${SUPER}`,
  ]);
});

test("servers that let everybody reconfigure are not restarted", () => {
  const settings = { reconfigEnabled: "true", skipACL: "yes" };
  const { variables, blockers, move } = plan({
    settings,
    process: { configFile: "/data/conf/zoo.cfg" },
  });
  expect({ variables, blockers }).toEqual({ variables: [], blockers: [] });
  expect(move?.spec).toMatchObject({ config: { skipACL: "yes" } });
});

test("old pods without a NetworkPolicy get none, because it would shut out their clients", () => {
  const { move } = plan();
  expect(Object.keys(move?.policies ?? {})).toEqual(["new-from-old"]);
  expect(move?.spec).not.toHaveProperty("networkPolicy");
});

test("members admit only the clients that the old servers have admitted", () => {
  const [client, peer] = ["client", "peer"].map((app) => ({
    podSelector: { matchLabels: { app } },
  }));
  const ingress = [
    { ports: [{ port: "client" }], from: [client] },
    { ports: [{ port: 2888 }], from: [peer] },
  ];
  const { move } = plan({ objects: [policy("zk", { policyTypes: ["Ingress"], ingress })] });
  expect(move?.spec["networkPolicy"]).toEqual({
    clients: [client, expect.not.objectContaining(peer)],
  });
  expect(move?.policies["new-to-old"]).toMatchObject({ policyTypes: ["Ingress"] });
});

test("old pods admit the operator only from its namespace, once that is known", () => {
  const { move } = plan({ objects: [policy("zk", { policyTypes: ["Ingress"], ingress: [] })] });
  const toOldWith = (status?: object) => {
    const ensemble = { apiVersion: "ensemble.dev/v1", kind: "Ensemble", metadata: { name: "new" } };
    const helpers = buildHelpers({ ...ensemble, status } as never, move!);
    return helpers.find(({ metadata }) => metadata.name === "new-to-old");
  };
  expect(toOldWith()).toBeUndefined();
  const namespaceSelector = { matchExpressions: [{ values: ["tools"] }] };
  expect(toOldWith({ operator: "tools/lease" })?.["spec"]).toMatchObject({
    ingress: [{}, { ports: [{ port: 2181 }], from: [{ namespaceSelector }] }],
  });
});

const toOld = { podSelector: { matchLabels: { app: "kafka" } }, policyTypes: ["Egress"] };

test.each<[string, Case]>([
  ["Unhealthy", { modes: ["leader", "follower"] }],
  ["Unhealthy", { modes: ["standalone", "standalone", "standalone"] }],
  ["Unhealthy", { set: { replicas: 5 } }],
  ["authProvider.1", { settings: { "authProvider.1": "com.example.Provider" } }],
  ["requireClientAuthScheme", { settings: { requireClientAuthScheme: "sasl" } }],
  ["java.security.auth.login.config", { settings: { "java.security.auth.login.config": "/jaas" } }],
  ["secureClientPort", { settings: { secureClientPort: "3181" } }],
  ["sslQuorum", { settings: { sslQuorum: "true" } }],
  [
    "DigestAuthenticationProvider.enabled",
    { settings: { "DigestAuthenticationProvider.enabled": "false" } },
  ],
  ["localSessionsEnabled", { settings: { localSessionsEnabled: "true" } }],
  ["@flags", { process: { flagFiles: ["@flags"] } }],
  ["Version", { version: "3.6.4", replicas: 1 }],
  ["Members", { settings: { "server.3": "elsewhere:2888:3888" } }],
  ["Members", { settings: { "server.3": "zk-2.zk-hs:2888:3888:observer" } }],
  ["Members", { settings: { "server.4": "zk-3.zk-hs:2888:3888" } }],
  ["dataLogDir", { settings: { dataLogDir: "/datalog" } }],
  ["zoo.cfg", { process: { configFile: "/etc/zookeeper.properties" } }],
  ["zoo.cfg", { process: { configFile: "/data/zoo.cfg", variables: { ZOO_CONF_DIR: "/data" } } }],
  ["zoo.cfg", { replicas: 1, process: { ...BITNAMI, takesAnyKey: false } }],
  ["Restart", { replicas: 2 }],
  ["Rollout", { revision: "b" }],
  [
    "persistentVolumeClaimRetentionPolicy",
    { set: { persistentVolumeClaimRetentionPolicy: { whenScaled: "Delete" } } },
  ],
  ["NameTaken", { namesakes: [object("Service", "new", {})] }],
  ["NameTaken", { objects: [object("PersistentVolumeClaim", "data-new-3", {})] }],
  ["Rights", { missingPermissions: ["delete pods"] }],
  ["Service outside", { objects: [service("outside", { type: "LoadBalancer" })] }],
  [
    "NetworkPolicy kafka",
    {
      objects: [
        policy("kafka", { ...toOld, egress: [{ to: [{ podSelector: { matchLabels: LABELS } }] }] }),
      ],
    },
  ],
])("%s blocks the move: %j", (about, given) => {
  expect([...new Set(plan(given).blockers)]).toEqual([about]);
});

test("a program that would take changes back blocks the move, and so does not knowing", async () => {
  const find = async (metadata: object, pods: Promise<KubeObject[]> = Promise.resolve([])) => {
    const found = await findManagers(
      { listAll: () => pods },
      object("StatefulSet", "zk", {}, metadata),
    );
    return found.map(({ message }) => message).join();
  };
  const pravega = { ownerReferences: [{ kind: "ZookeeperCluster", name: "zk" }] };
  const operator = object("Pod", "op", { containers: [{ image: "pravega/zookeeper-operator:1" }] });
  expect(await find({})).toBe("");
  expect(await find(pravega)).toBe("");
  expect(await find(pravega, Promise.resolve([operator]))).toContain("runs as prod/op");
  expect(await find(pravega, Promise.reject(new EnsembleError("notAllowed", "No")))).toContain(
    "Cannot determine",
  );
  expect(await find({ labels: { "helm.toolkit.fluxcd.io/name": "zk" } })).toContain("Flux");
  expect(await find({ ownerReferences: [{ kind: "Stack", name: "a" }] })).toContain("Stack a");
});

test("claims that a StatefulSet owns by its retention policy do not count as pods", () => {
  const owned = { ownerReferences: [{ kind: "StatefulSet", name: "zk", uid: "zk" }] };
  const pod = object("Pod", "zk-0", {}, owned);
  const claim = object("PersistentVolumeClaim", "data-zk-0", {}, owned);
  expect(podsOf(object("StatefulSet", "zk", {}), [pod, claim])).toEqual([pod]);
});
