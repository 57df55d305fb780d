/** Finds the Java process that runs ZooKeeper with a configuration's data, on Linux. */
import { readFileSync, readdirSync, readlinkSync, realpathSync } from "node:fs";
import { resolve } from "node:path";
import { parseProperties, propertiesOfProcess, readTextFile } from "../../config/index.ts";

/** The main classes of ZooKeeper, and those of Pulsar that wrap them. */
const MAIN_CLASS = /^org\.apache\.[\w.]*zookeeper\.[\w.]*(?:Main|Starter)$/u;

export interface ZooKeeperProcess {
  readonly pid: number;
  readonly properties: ReadonlyMap<string, string>;
}

/** Returns null if there is none, or if it belongs to another user. */
export function findProcess(dataDir: string): ZooKeeperProcess | null {
  const pids = tryRead(() => readdirSync("/proc")) ?? [];
  for (const pid of pids.filter((name) => /^\d+$/u.test(name))) {
    const found = tryRead(() => readProcess(Number(pid), dataDir));
    if (found !== null) return found;
  }
  return null;
}

function readProcess(pid: number, dataDir: string): ZooKeeperProcess | null {
  const listOf = (name: string): string[] =>
    readFileSync(`/proc/${pid}/${name}`, "utf8").split("\0");
  const args = listOf("cmdline");
  const main = args.findIndex((word) => MAIN_CLASS.test(word));
  const file = args[main + 1];
  if (main < 0 || file === undefined || file.startsWith("-")) return null;
  // In a container, the same paths name other files.
  if (readlinkSync(`/proc/${pid}/ns/mnt`) !== readlinkSync("/proc/self/ns/mnt")) return null;
  const folder = readlinkSync(`/proc/${pid}/cwd`);
  const lines = parseProperties(readTextFile(resolve(folder, file), "properties") ?? "", file);
  const theirs = lines.findLast(({ key }) => key === "dataDir")?.value.trim();
  if (theirs === undefined) return null;
  if (realpathSync(resolve(folder, theirs)) !== realpathSync(dataDir)) return null;
  const entries = listOf("environ").map((entry) => {
    const [name = "", ...value] = entry.split("=");
    return [name, value.join("=")] as const;
  });
  const java = { flags: args.slice(1, main), env: Object.fromEntries(entries), folder };
  return { pid, properties: propertiesOfProcess(java) };
}

/** A process may exit at any time, and this user may not be allowed to read its files. */
function tryRead<Value>(read: () => Value): Value | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof Error && "code" in error) return null;
    throw error;
  }
}
