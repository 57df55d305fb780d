/** ZooKeeper servers named `zk` in three set-ups, for the image in `../zookeeper`. */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { installApacheZooKeeper } from "../../support/installs/apache-zookeeper.ts";
import { installJavaRuntime } from "../../support/installs/java-runtime.ts";
import { buildImage } from "./images.ts";

export const OLD_IMAGE = "zookeeper:old";

const LABELS = { app: "zk" };
const PORTS = { client: 2181, follower: 2888, election: 3888 };

export async function buildOldImage(): Promise<void> {
  const { folder: current } = await installApacheZooKeeper("3.9");
  const { folder: older } = await installApacheZooKeeper("3.7");
  const contexts = Object.entries({ java: await installJavaRuntime(), current, older });
  const recipe = dirname(fileURLToPath(new URL("../zookeeper/Dockerfile", import.meta.url)));
  await buildImage(recipe, OLD_IMAGE, ...contexts.map((one) => `--build-context=${one.join("=")}`));
}

export function podHosts(namespace: string, replicas: number): string[] {
  const domain = `zk-headless.${namespace}.svc.cluster.local`;
  return Array.from({ length: replicas }, (_, ordinal) => `zk-${ordinal}.${domain}`);
}

/** Like Bitnami's chart: only the servers may use the ports between them. */
export function bitnamiShape(namespace: string, replicas: number): object[] {
  const servers = podHosts(namespace, replicas).map((host, n) => `${host}:2888:3888::${n + 1}`);
  const container = {
    command: [
      "bash",
      "-ec",
      "export ZOO_SERVER_ID=$((${HOSTNAME##*-} + 1)); exec /entrypoint.sh /run.sh",
    ],
    env: variables({
      ZOO_SERVERS: servers.join(" "),
      ZOO_4LW_COMMANDS_WHITELIST: "srvr, mntr, ruok",
      ALLOW_ANONYMOUS_LOGIN: "yes",
    }),
    volumeMounts: [
      { name: "data", mountPath: "/bitnami/zookeeper" },
      { name: "conf", mountPath: "/opt/bitnami/zookeeper/conf" },
    ],
  };
  const podSelector = { matchLabels: LABELS };
  const between = { ports: [{ port: 2888 }, { port: 3888 }], from: [{ podSelector }] };
  const ingress = [{ ports: [{ port: 2181 }] }, between];
  return [
    ...services("zk", true),
    statefulSet(replicas, container, { volumes: [{ name: "conf", emptyDir: {} }] }),
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "zk" },
      spec: { podSelector, policyTypes: ["Ingress", "Egress"], ingress, egress: [{}] },
    },
  ];
}

/** A StatefulSet of the official image, with a claim for the log. */
export function plainShape(namespace: string, replicas: number): object[] {
  const lines = podHosts(namespace, replicas).map(
    (host, n) => `server.${n + 1}=${host}:2888:3888;2181`,
  );
  const start = "exec /docker-entrypoint.sh zkServer.sh start-foreground";
  const container = {
    command: ["bash", "-ec", `export ZOO_MY_ID=$((\${HOSTNAME##*-} + 1)); ${start}`],
    env: variables({
      ...(replicas > 1 && { ZOO_SERVERS: lines.join(" ") }),
      ZOO_ADMINSERVER_ENABLED: "false",
      ZOO_CFG_EXTRA: "quorumListenOnAllIPs=true maxClientCnxns=200",
    }),
    volumeMounts: [
      { name: "data", mountPath: "/data" },
      { name: "log", mountPath: "/datalog" },
    ],
  };
  return [...services("zk", true), statefulSet(replicas, container, { claims: ["data", "log"] })];
}

/** What the pravega operator makes of a `ZookeeperCluster`, without the references to that. */
export function pravegaShape(namespace: string, replicas: number): object[] {
  const members = podHosts(namespace, replicas).map(
    (host, n) => `server.${n + 1}=${host}:2888:3888:participant;2181\n`,
  );
  const settings = [
    ...["dataDir=/data", "standaloneEnabled=false", "reconfigEnabled=true", "skipACL=yes"],
    ...["tickTime=2000", "initLimit=10", "syncLimit=2", "quorumListenOnAllIPs=true"],
    ...["4lw.commands.whitelist=cons, envi, conf, crst, srvr, stat, mntr, ruok"],
    ...["admin.enableServer=false", "dynamicConfigFile=/data/zoo.cfg.dynamic"],
  ];
  const container = {
    command: ["/usr/local/bin/zookeeperStart.sh"],
    readinessProbe: {
      exec: { command: ["zookeeperReady.sh"] },
      periodSeconds: 3,
      timeoutSeconds: 10,
    },
    volumeMounts: [
      { name: "data", mountPath: "/data" },
      { name: "conf", mountPath: "/conf" },
    ],
  };
  const data = { "zoo.cfg": `${settings.join("\n")}\n`, members: members.join("") };
  const volumes = [{ name: "conf", configMap: { name: "zk-configmap" } }];
  return [
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "zk-configmap" }, data },
    ...services("zk-client", false),
    statefulSet(replicas, container, { volumes, policy: "OrderedReady" }),
  ];
}

function variables(values: Readonly<Record<string, string>>): object[] {
  return Object.entries(values).map(([name, value]) => ({ name, value }));
}

function services(forClients: string, publishNotReadyAddresses: boolean): object[] {
  const ports = Object.entries(PORTS).map(([name, port]) => {
    return { name: `tcp-${name}`, port, targetPort: name };
  });
  const specs = {
    [forClients]: {},
    "zk-headless": { clusterIP: "None", publishNotReadyAddresses },
  };
  return Object.entries(specs).map(([name, spec]) => ({
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, labels: LABELS },
    spec: { ...spec, selector: LABELS, ports },
  }));
}

function statefulSet(
  replicas: number,
  container: object,
  { volumes = [] as object[], claims = ["data"], policy = "Parallel" },
): object {
  const common = {
    name: "zookeeper",
    image: OLD_IMAGE,
    ports: Object.entries(PORTS).map(([name, containerPort]) => ({ name, containerPort })),
    // Like `ruok`, this says nothing about a quorum.
    readinessProbe: { tcpSocket: { port: "client" }, periodSeconds: 1 },
  };
  const spec = {
    securityContext: { fsGroup: 1000 },
    containers: [{ ...common, ...container }],
    volumes,
  };
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "zk" },
    spec: {
      replicas,
      serviceName: "zk-headless",
      podManagementPolicy: policy,
      selector: { matchLabels: LABELS },
      template: { metadata: { labels: LABELS }, spec },
      volumeClaimTemplates: claims.map((name) => ({
        metadata: { name },
        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
      })),
    },
  };
}
