/**
 * Inspects a running ZooKeeper server from inside its container. Its command line and files give
 * the effective configuration, however they were generated. Nothing is written.
 */
import { posix } from "node:path";
import { EnsembleError } from "../../../base/index.ts";
import { podSpecOf, type KubeObject } from "../../../kube/index.ts";
import { execInPod, type Cluster } from "../../../kube/user/index.ts";
import { readAnswer } from "../../../system/index.ts";
import { parseSettings, settingsOfProperties, type Settings } from "../read-old-server.ts";

export interface OldProcess {
  readonly container: string;
  readonly configFile: string;
  /** From Java's properties, `zoo.cfg` and the dynamic file. */
  readonly settings: Settings;
  /** JVM options files, which were not read. */
  readonly flagFiles: readonly string[];
  /** The container's values of `VARIABLES`. */
  readonly variables: Readonly<Record<string, string>>;
  /** Null without a file `myid`. */
  readonly id: number | null;
  readonly clusterDomain: string;
  /** Whether the image is Bitnami's, in a version that knows `ZOO_CFG_<key>`. */
  readonly takesAnyKey: boolean;
}

const VARIABLES = [
  "JAVA_TOOL_OPTIONS",
  "JDK_JAVA_OPTIONS",
  "_JAVA_OPTIONS",
  "SERVER_JVMFLAGS",
  "ZOO_CFG_EXTRA",
  "ZOO_CONF_DIR",
];

const MAIN_CLASS = "org.apache.zookeeper.server.(quorum.QuorumPeerMain|ZooKeeperServerMain)";

/** Prints the variables, `resolv.conf`, a flag, the cwd and the arguments, NUL-terminated. */
const INSPECT_SCRIPT = String.raw`for p in /proc/[0-9]*; do
  tr '\0' '\n' <$p/cmdline 2>/dev/null | grep -qxE '${MAIN_CLASS}' || continue
  printf '%s\0' ${VARIABLES.map((name) => `"$${name}"`).join(" ")} "$(cat /etc/resolv.conf)" \
    "$(grep -ls ZOO_CFG_ /opt/bitnami/scripts/libzookeeper.sh)" "$(readlink $p/cwd || pwd)"
  exec cat $p/cmdline
done; exit 1`;

const READ_MS_MAX = 30_000;

/** Returns null if no container of the pod runs Apache ZooKeeper. @throws EnsembleError */
export async function readProcess(cluster: Cluster, pod: KubeObject): Promise<OldProcess | null> {
  for (const { name: container } of podSpecOf(pod).containers) {
    const run = (...words: string[]) =>
      execForOutput(cluster, { pod: pod.metadata.name, container }, words);
    const parts = (await run("sh", "-c", INSPECT_SCRIPT))?.split("\0").slice(0, -1);
    if (parts === undefined) continue;
    const variables = Object.fromEntries(VARIABLES.map((name, index) => [name, parts[index]!]));
    const [resolver = "", anyKey, folder = "/", ...args] = parts.slice(VARIABLES.length);
    const readSettings = async (file: string): Promise<Settings> => {
      const text = await run("cat", posix.resolve(folder, file));
      if (text !== null) return parseSettings(text, file);
      throw new EnsembleError("refused", `Cannot read ${file} in ${pod.metadata.name}`);
    };
    const configFile = posix.resolve(folder, args.at(-1) ?? "");
    const main = await readSettings(configFile);
    const dynamicFile = main.get("dynamicConfigFile");
    const dynamic = dynamicFile === undefined ? [] : await readSettings(dynamicFile);
    const id = await run("cat", posix.resolve(folder, main.get("dataDir") ?? "", "myid"));
    const flags = flagsOf(args, variables);
    const properties = flags.flatMap((flag) => {
      const [, key, value = ""] = /^-D([^=]+)(?:=(.*))?$/su.exec(flag) ?? [];
      return key === undefined ? [] : [[key, value] as const];
    });
    return {
      container,
      configFile,
      settings: new Map([...settingsOfProperties(properties), ...main, ...dynamic]),
      flagFiles: flags.filter((flag) => /^(?:@|-XX:VMOptionsFile=)/u.test(flag)),
      variables,
      id: /^\d+$/u.test(id?.trim() ?? "") ? Number(id) : null,
      clusterDomain: /\ssvc\.(\S+)/u.exec(resolver)?.[1] ?? "cluster.local",
      takesAnyKey: anyKey !== "",
    };
  }
  return null;
}

/** Returns Java's flags in the order in which it reads them. */
function flagsOf(args: readonly string[], variables: OldProcess["variables"]): string[] {
  const words = (name: string): string[] =>
    (variables[name] ?? "").replaceAll(/["']/gu, "").split(/\s+/u);
  const first = [...words("JAVA_TOOL_OPTIONS"), ...words("JDK_JAVA_OPTIONS")];
  return [...first, ...args, ...words("_JAVA_OPTIONS")];
}

/** Returns the output of a program; null if it fails. */
async function execForOutput(
  cluster: Cluster,
  place: { readonly pod: string; readonly container: string },
  words: readonly string[],
): Promise<string | null> {
  const { stdout, stderr, result, close } = await execInPod(cluster, place, words);
  const limit = AbortSignal.timeout(READ_MS_MAX);
  limit.addEventListener("abort", close);
  try {
    const [text] = await Promise.all([readAnswer(stdout), readAnswer(stderr)]);
    return result.isSuccess ? text : null;
  } finally {
    limit.removeEventListener("abort", close);
    close();
  }
}
