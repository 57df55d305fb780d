/** The variables, directories and defaults of the image `zookeeper`. */
import { join } from "node:path";
import { parseProperties } from "../config/index.ts";
import { wrongVariable, type Draft } from "./draft.ts";
import type { Image } from "./image.ts";

const SETTINGS: readonly (readonly [name: string, key: string, fallback?: string])[] = [
  ["ZOO_TICK_TIME", "tickTime", "2000"],
  ["ZOO_INIT_LIMIT", "initLimit", "5"],
  ["ZOO_SYNC_LIMIT", "syncLimit", "2"],
  ["ZOO_AUTOPURGE_SNAPRETAINCOUNT", "autopurge.snapRetainCount", "3"],
  ["ZOO_AUTOPURGE_PURGEINTERVAL", "autopurge.purgeInterval", "0"],
  ["ZOO_MAX_CLIENT_CNXNS", "maxClientCnxns", "60"],
  ["ZOO_STANDALONE_ENABLED", "standaloneEnabled", "true"],
  ["ZOO_ADMINSERVER_ENABLED", "admin.enableServer", "true"],
  ["ZOO_4LW_COMMANDS_WHITELIST", "4lw.commands.whitelist"],
];

export const official: Image = {
  name: "zookeeper",
  title: "zookeeper",
  signature: /^ZOO_(?:MY_ID=|CFG_EXTRA=|STANDALONE_|ADMINSERVER_|SERVERS=\s*server\.)/u,

  pathsOf: (variables, root) => ({
    file: join(variables.get("ZOO_CONF_DIR") ?? join(root, "conf"), "zoo.cfg"),
    dataDir: variables.get("ZOO_DATA_DIR") ?? join(root, "data"),
  }),

  describe(draft, { dataDir }, root) {
    draft.take("ZOO_CONF_DIR");
    draft.map("ZOO_DATA_DIR", "dataDir", dataDir);
    draft.map("ZOO_DATA_LOG_DIR", "dataLogDir", join(root, "datalog"));
    for (const [name, key, fallback] of SETTINGS) draft.map(name, key, fallback);
    if (addWords(draft, "ZOO_SERVERS") === 0) draft.set("server.1", "localhost:2888:3888");
    addWords(draft, "ZOO_CFG_EXTRA");
    // A port in the default line would not count for a server with another id.
    const needsPort = draft.lines.get("server.1")?.variable === null;
    if (needsPort && !draft.lines.has("clientPort")) draft.map("ZOO_PORT", "clientPort", "2181");
    const namesPort = [...draft.lines].some(([key, { value }]) =>
      key.startsWith("server.") ? value.includes(";") : /^(?:secureC|c)lientPort$/u.test(key),
    );
    // Lines without a client port were made for the images of ZooKeeper 3.4, which add it.
    if (!namesPort) draft.map("ZOO_PORT", "clientPort", "2181");
    draft.markIgnored(/^ZOO_PORT$/u, "ZOO_SERVERS or ZOO_CFG_EXTRA names the client port");
    draft.id = ["ZOO_MY_ID", draft.take("ZOO_MY_ID")];
    draft.takeLogLevel("ZOO_LOG4J_PROP");
    draft.fallbacks.set("admin.serverAddress", "0.0.0.0");
  },
};

/** Adds each word of a variable as a line, and returns their number. */
function addWords(draft: Draft, name: string): number {
  const words = draft.take(name)?.match(/\S+/gu) ?? [];
  for (const [index, word] of words.entries()) {
    const isExtra = name === "ZOO_CFG_EXTRA";
    const [line] = (isExtra ? /[=:]/u : /=/u).test(word) ? parseProperties(word, name) : [];
    if (line !== undefined) draft.set(line.key, line.value, name);
    else if (isExtra) draft.ignored.set(`${name}: entry ${index + 1}`, "expected key=value");
    else throw wrongVariable(name, `key=value without spaces in entry ${index + 1}`);
  }
  return words.length;
}
