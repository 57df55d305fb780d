/** The programs that a server can run, and their command lines. Both start from the same files. */
import { ENTRY_POINT } from "../entry-point.ts";
import { installApacheZooKeeper, type ApacheLine } from "../installs/apache-zookeeper.ts";
import { SERVER_CLASS, classArchiveFlags } from "../installs/class-archive.ts";
import type { MemberLayout } from "./member-layout.ts";

/** Ensemble, or a release of Apache ZooKeeper. "apache" is a release of the 3.9 line. */
export type Program = "ensemble" | "apache" | `apache-${Exclude<ApacheLine, "3.9">}`;

/** JVM flags that ZooKeeper's `zkServer.sh` passes by default. */
const STOCK_JVM_FLAGS: readonly string[] = [
  "-Xmx1000m",
  "-XX:+HeapDumpOnOutOfMemoryError",
  "-Dcom.sun.management.jmxremote",
  "-Dcom.sun.management.jmxremote.local.only=false",
];

export interface ProgramOptions {
  /** Replace ZooKeeper's stock flags. Ensemble gets them in `SERVER_JVMFLAGS`. */
  readonly jvmFlags?: readonly string[];
  /** Flags for Node.js itself. */
  readonly nodeFlags?: readonly string[];
  /** Returns the words before Node.js or Java, such as those that put it into a cgroup. */
  readonly launcherOf?: (id: number) => readonly string[];
  /** Returns the arguments of Node.js after its flags. @default `ensemble server zoo.cfg` */
  readonly argsOf?: (member: MemberLayout) => readonly string[];
  /** Returns what a server's environment has in addition to this process's. */
  readonly envOf?: (id: number) => Readonly<Record<string, string>>;
}

/** Returns the command that runs `member`. Installs ZooKeeper if the cache lacks it. */
export async function commandOf(
  program: Program,
  member: MemberLayout,
  { jvmFlags, nodeFlags = [], argsOf, envOf, launcherOf }: ProgramOptions,
): Promise<{ words: string[]; env: Readonly<Record<string, string>> }> {
  const env = envOf?.(member.id) ?? {};
  const launcher = launcherOf?.(member.id) ?? [];
  if (program === "ensemble") {
    const args = argsOf?.(member) ?? [ENTRY_POINT, "server", member.zooCfgPath];
    return {
      words: [...launcher, process.execPath, ...nodeFlags, ...args],
      env: jvmFlags === undefined ? env : { SERVER_JVMFLAGS: jvmFlags.join(" "), ...env },
    };
  }
  const line = program === "apache" ? "3.9" : (program.slice("apache-".length) as ApacheLine);
  const apache = await installApacheZooKeeper(line);
  const flags = [...(jvmFlags ?? STOCK_JVM_FLAGS), "-Dzookeeper.admin.enableServer=false"];
  // Benchmarks run ZooKeeper as its users do.
  if (process.env["VITEST"] !== undefined) flags.push(...(await classArchiveFlags(apache)));
  const words = ["java", ...flags, "-cp", apache.classPath, SERVER_CLASS, member.zooCfgPath];
  return { words: [...launcher, ...words], env };
}
