/** The variables, directories and defaults of the image `confluentinc/cp-zookeeper`. */
import { join } from "node:path";
import { wrongVariable } from "./draft.ts";
import type { Image } from "./image.ts";

const PREFIX = "ZOOKEEPER_";

const TLS_KEYS = [
  ...["keyStore", "trustStore"].flatMap((store) =>
    ["location", "password", "type"].map((part) => `${store}.${part}`),
  ),
  ...["clientAuth", "enabledProtocols", "ciphersuites", "hostnameVerification", "crl", "ocsp"],
  ...["context.supplier.class", "handshakeDetectionTimeoutMillis"],
];

/** The keys that have a variable. Its name has the same letters and digits as the key. */
const KEYS = [
  ...["clientPort", "clientPortAddress", "secureClientPort", "client.portUnification"],
  ...["tickTime", "initLimit", "syncLimit", "minSessionTimeout", "maxSessionTimeout"],
  ...["globalOutstandingLimit", "maxClientCnxns", "jute.maxbuffer", "traceFile"],
  ...["preAllocSize", "snapCount", "forceSync", "fsync.warningthresholdms", "syncEnabled"],
  ...["autopurge.snapRetainCount", "autopurge.purgeInterval"],
  ...["electionAlg", "leaderServes", "cnxTimeout", "quorumListenOnAllIPs"],
  ...["clientCnxnSocket", "serverCnxnSocket", "serverCnxnFactory"],
  ...["skipACL", "authProvider.x509", "authProvider.sasl", "X509AuthenticationProvider.superUser"],
  ...["enableServer", "serverAddress", "serverPort", "idleTimeout", "commandURL"].map(
    (key) => `admin.${key}`,
  ),
  ...["sslQuorum", "ssl.authProvider"],
  ...TLS_KEYS.flatMap((key) => [`ssl.${key}`, `ssl.quorum.${key}`]),
];

const LISTS = [
  ["ZOOKEEPER_SERVERS", "server"],
  ["ZOOKEEPER_GROUPS", "group"],
  ["ZOOKEEPER_WEIGHTS", "weight"],
] as const;

export const confluent: Image = {
  name: "confluent",
  title: "confluentinc/cp-zookeeper",
  signature: /^ZOOKEEPER_(?:(?:SECURE_)?CLIENT_PORT|SERVER_ID|SERVERS|TICK_TIME)=(?!server\.\d+=)/u,

  pathsOf: (_, root) => ({
    file: join(root, "etc/kafka/zookeeper.properties"),
    dataDir: join(root, "var/lib/zookeeper/data"),
  }),

  describe(draft, { dataDir }, root) {
    draft.set("dataDir", dataDir);
    draft.set("dataLogDir", join(root, "var/lib/zookeeper/log"));
    if (draft.variables.has("ZOOKEEPER_SERVERS")) {
      draft.set("initLimit", "10");
      draft.set("syncLimit", "5");
    }
    for (const [name] of draft.unused.filter(([one]) => one.startsWith(PREFIX))) {
      // The image spells OCSP in this way.
      const letters = lettersOf(name.slice(PREFIX.length)).replace(/ocps$/u, "ocsp");
      const key = KEYS.find((one) => lettersOf(one) === letters);
      if (key !== undefined) draft.map(name, key);
    }
    if (!draft.lines.has("clientPort") && !draft.lines.has("secureClientPort")) {
      draft.set("clientPort", "2181");
    }
    for (const [name, kind] of LISTS) {
      const entries = draft.take(name)?.replace(/;$/u, "").split(";") ?? [];
      for (const [index, entry] of entries.entries()) {
        if (entry.trim() === "") throw wrongVariable(name, "no empty entry: positions are ids");
        draft.set(`${kind}.${index + 1}`, entry.trim(), name);
      }
    }
    draft.id = ["ZOOKEEPER_SERVER_ID", draft.take("ZOOKEEPER_SERVER_ID")];
    draft.takeLogLevel("ZOOKEEPER_LOG4J_ROOT_LOGLEVEL");
    draft.fallbacks.set("admin.serverAddress", "0.0.0.0");
  },
};

function lettersOf(name: string): string {
  return name.replaceAll(/[._]/gu, "").toLowerCase();
}
