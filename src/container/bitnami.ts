/** The variables, directories and defaults of the image `bitnami/zookeeper`. */
import { dirname, join } from "node:path";
import { addLogins } from "./bitnami-logins.ts";
import { wrongVariable, type Draft } from "./draft.ts";
import type { Image } from "./image.ts";

const SETTINGS: readonly (readonly [name: string, key: string, fallback?: string])[] = [
  ["ZOO_DATA_LOG_DIR", "dataLogDir"],
  ["ZOO_PORT_NUMBER", "clientPort", "2181"],
  ["ZOO_TICK_TIME", "tickTime", "2000"],
  ["ZOO_INIT_LIMIT", "initLimit", "10"],
  ["ZOO_SYNC_LIMIT", "syncLimit", "5"],
  ["ZOO_PRE_ALLOC_SIZE", "preAllocSize", "65536"],
  ["ZOO_SNAPCOUNT", "snapCount", "100000"],
  ["ZOO_MAX_CNXNS", "maxCnxns", "0"],
  ["ZOO_MAX_CLIENT_CNXNS", "maxClientCnxns", "60"],
  ["ZOO_MAX_SESSION_TIMEOUT", "maxSessionTimeout", "40000"],
  ["ZOO_AUTOPURGE_INTERVAL", "autopurge.purgeInterval", "0"],
  ["ZOO_AUTOPURGE_RETAIN_COUNT", "autopurge.snapRetainCount", "3"],
  ["ZOO_4LW_COMMANDS_WHITELIST", "4lw.commands.whitelist", "srvr, mntr"],
  ["ZOO_ADMIN_SERVER_ADDRESS", "admin.serverAddress"],
  ["ZOO_ADMIN_SERVER_PORT_NUMBER", "admin.serverPort", "8080"],
  ["ZOO_PEER_TYPE", "peerType"],
];

const SWITCHES = [
  ["ZOO_RECONFIG_ENABLED", "reconfigEnabled"],
  ["ZOO_LISTEN_ALLIPS_ENABLED", "quorumListenOnAllIPs"],
  ["ZOO_ENABLE_ADMIN_SERVER", "admin.enableServer"],
] as const;

const ANY_KEY = "ZOO_CFG_";

export const bitnami: Image = {
  name: "bitnami",
  title: "bitnami/zookeeper",
  signature: new RegExp(
    "^ALLOW_|^ZOO_(?:SERVER_|PORT_NUMBER|ENABLE_|TLS_|HEAP_SIZE|LOG_LEVEL|LISTEN_|RECONFIG_|" +
      "AUTOPURGE_(?:INTERVAL|RETAIN)|CFG_(?!EXTRA=)|SERVERS=[^=]*$)",
    "u",
  ),

  pathsOf: (_, root) => ({
    file: join(root, "opt/bitnami/zookeeper/conf/zoo.cfg"),
    dataDir: join(root, "bitnami/zookeeper/data"),
  }),

  describe(draft, { file, dataDir }) {
    draft.readsFiles = true;
    draft.set("dataDir", dataDir);
    for (const [name, key, fallback] of SETTINGS) draft.map(name, key, fallback);
    for (const [name, key] of SWITCHES) {
      const isOn = draft.takeSwitch(name);
      draft.set(key, String(isOn ?? false), isOn === undefined ? null : name);
    }
    addServers(draft);
    addMetrics(draft);
    addTls(draft);
    addLogins(draft, dirname(file));
    for (const [name, value] of draft.unused) {
      if (!name.startsWith(ANY_KEY) || name === "ZOO_CFG_EXTRA") continue;
      draft.take(name);
      draft.set(name.slice(ANY_KEY.length).replaceAll("_", "."), value, name);
    }
    draft.id = ["ZOO_SERVER_ID", draft.take("ZOO_SERVER_ID")];
    draft.takeLogLevel("ZOO_LOG_LEVEL");
    // The name of a pod may not resolve yet.
    draft.fallbacks.set("electionPortBindRetry", "0");
    draft.markIgnored(/^ZOO_(?:HEAP_SIZE|FIPS_MODE)/u, "this server is not a Java program");
  },
};

function addServers(draft: Draft): void {
  const name = "ZOO_SERVERS";
  const entries = draft.take(name)?.match(/[^\s;,]+/gu) ?? [];
  const servers = entries.map((entry) => {
    const [, address, id] =
      /^((?:\[[^\]]+\]|[^:=]+):\d+:\d+(?::observer|:participant)?)(?:::(\d+))?$/u.exec(entry) ?? [];
    if (address === undefined) throw wrongVariable(name, "host:port:port[:role][::id]", entry);
    return { address, id };
  });
  if (new Set(servers.map(({ id }) => id === undefined)).size > 1) {
    throw wrongVariable(name, "an id for every server, or for none");
  }
  // One entry means a standalone server.
  if (servers.length < 2) return;
  const port = draft.lines.get("clientPort")?.value ?? "";
  for (const [index, { address, id }] of servers.entries()) {
    draft.set(`server.${id ?? index + 1}`, `${address};${port}`, name);
  }
}

function addMetrics(draft: Draft): void {
  const name = "ZOO_ENABLE_PROMETHEUS_METRICS";
  if (draft.takeSwitch(name) === true) {
    const provider = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
    draft.set("metricsProvider.className", provider, name);
    draft.map("ZOO_PROMETHEUS_METRICS_PORT_NUMBER", "metricsProvider.httpPort", "7000");
  }
  draft.markIgnored(/^ZOO_PROMETHEUS_METRICS_PORT_NUMBER/u, `${name} is not yes`);
}

function addTls(draft: Draft): void {
  for (const [side, prefix] of [
    ["CLIENT", "ssl"],
    ["QUORUM", "ssl.quorum"],
  ] as const) {
    const name = `ZOO_TLS_${side}_ENABLE`;
    if (draft.takeSwitch(name) !== true) {
      const own = side === "CLIENT" ? /^ZOO_TLS_(?:CLIENT_|PORT_)/u : /^ZOO_TLS_QUORUM_/u;
      draft.markIgnored(own, `${name} is not true`);
      continue;
    }
    if (side === "CLIENT") {
      draft.set("secureClientPort", draft.take("ZOO_TLS_PORT_NUMBER") ?? "3181", name);
      draft.map("ZOO_TLS_CLIENT_AUTH", "ssl.clientAuth", "need");
    } else {
      draft.set("sslQuorum", "true", name);
      draft.map("ZOO_TLS_QUORUM_CLIENT_AUTH", "ssl.quorum.clientAuth", "need");
    }
    // ZooKeeper needs this for TLS, should it read this file after a rollback.
    draft.set("serverCnxnFactory", "org.apache.zookeeper.server.NettyServerCnxnFactory");
    for (const store of ["keyStore", "trustStore"]) {
      const start = `ZOO_TLS_${side}_${store.toUpperCase()}`;
      draft.map(`${start}_FILE`, `${prefix}.${store}.location`);
      draft.map(`${start}_PASSWORD`, `${prefix}.${store}.password`);
      draft.map(`${start}_TYPE`, `${prefix}.${store}.type`);
    }
  }
}
