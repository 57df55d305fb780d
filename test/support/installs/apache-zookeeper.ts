/**
 * The real Apache ZooKeeper: installs its jars once with Maven into the cache folder, and runs
 * its command line client. The jars are those that Maven Central publishes, with
 * the runtime libraries that the release itself ships (versions taken from the release's own parent
 * POM).
 */
import { mkdir, readdir, writeFile } from "node:fs/promises";
import path from "node:path";
import { cachedPath, installOnce, isCached } from "./cache.ts";
import { copyJars, type Artifact } from "./maven.ts";
import { requireTools } from "./missing-tools.ts";
import { runCommand, type CommandResult } from "../processes/run-command.ts";

/**
 * Versions of each line to try, the preferred one first; the others are for mirrors that lag
 * behind.
 */
const VERSIONS = {
  "3.10": ["3.10.0"],
  "3.9": ["3.9.7", "3.9.6"],
  "3.8": ["3.8.6", "3.8.5"],
  "3.7": ["3.7.1"],
  "3.6": ["3.6.4"],
  "3.5": ["3.5.10"],
  "3.4": ["3.4.14"],
} as const;

/** A release line: one that is maintained, or an old one whose files are still in use. */
export type ApacheLine = keyof typeof VERSIONS;

export const APACHE_LINES = Object.keys(VERSIONS) as ApacheLine[];

/** An installed release. */
export interface ApacheZooKeeper {
  /** For example "3.9.7". */
  readonly version: string;
  /** Holds the jars in `lib/` and the log configuration in `conf/`. */
  readonly folder: string;
  /** For `java -cp`; holds a wildcard, so it must not pass through a shell. */
  readonly classPath: string;
}

/**
 * Installs Apache ZooKeeper into the cache, or finds it there.
 * @throws MissingToolError when java is missing, or mvn for the first installation.
 */
export async function installApacheZooKeeper(line: ApacheLine = "3.9"): Promise<ApacheZooKeeper> {
  const versions = VERSIONS[line];
  const present = versions.find((version) => isCached(entryName(version)));
  if (present !== undefined) {
    requireTools("run Apache ZooKeeper", ["java"]);
    return describe(present);
  }
  requireTools("install Apache ZooKeeper", ["java", "mvn"]);
  const failures: unknown[] = [];
  for (const version of versions) {
    try {
      await installOnce(entryName(version), (folder) => build(version, folder));
      return describe(version);
    } catch (error) {
      failures.push(error);
    }
  }
  throw new AggregateError(failures, `Cannot install Apache ZooKeeper ${versions.join(" or ")}`);
}

/**
 * Runs one command of ZooKeeper's command line client, for example
 * `runZkCli("127.0.0.1:2181", ["create", "/a", "x"])`. The command's own output is on stdout. A
 * command that fails does not throw, but returns an exit code other than 0.
 */
export async function runZkCli(
  connectString: string,
  args: readonly string[],
): Promise<CommandResult> {
  const java = await zkCliArguments(connectString);
  return runCommand("java", [...java, ...args], { allowFailure: true });
}

/** The output of several commands that ran in one client. */
export interface ZkCliOutput {
  /** Standard output of each command, in order. */
  readonly outputs: readonly string[];
  /** Standard error of all commands, line by line: confirmations and failures. */
  readonly messages: readonly string[];
}

/** Runs `commands` in one client, and so in the same session. */
export async function runZkCliCommands(
  connectString: string,
  commands: readonly string[],
): Promise<ZkCliOutput> {
  const java = await zkCliArguments(connectString);
  const { stdout, stderr } = await runCommand("java", [...java, "-waitforconnection"], {
    allowFailure: true,
    input: [...commands, "quit", ""].join("\n"),
  });
  // The prompt precedes each command and marks where its output begins.
  const outputs = stdout.split(/\[zk: \S+ \d+\] /u);
  const isOurs = (line: string): boolean => line !== "" && !/jline|dumb terminal/u.test(line);
  return {
    outputs: outputs.slice(1, commands.length + 1),
    messages: stderr.split("\n").filter(isOurs),
  };
}

/**
 * Passes `script` to one client unchanged. JLine is left out of the class path: if present, it
 * reads the lines, removes their backslashes and repeats lines at a `!`.
 */
export async function runZkCliScript(
  connectString: string,
  script: string,
): Promise<CommandResult> {
  const { folder } = await installApacheZooKeeper();
  const lib = path.join(folder, "lib");
  const jars = (await readdir(lib)).filter((name) => !name.startsWith("jline"));
  const classPath = [path.join(folder, "conf"), ...jars.map((name) => path.join(lib, name))];
  const java = await zkCliArguments(connectString, classPath.join(path.delimiter));
  return runCommand("java", ["-Dfile.encoding=UTF-8", ...java, "-waitforconnection"], {
    allowFailure: true,
    input: script,
  });
}

async function zkCliArguments(connectString: string, jars?: string): Promise<string[]> {
  const classPath = jars ?? (await installApacheZooKeeper()).classPath;
  return [
    "-Xmx256m",
    "-XX:TieredStopAtLevel=1",
    "-Densemble.log.level=WARN",
    "-Densemble.log.target=System.err",
    "-cp",
    classPath,
    "org.apache.zookeeper.ZooKeeperMain",
    "-server",
    connectString,
  ];
}

function entryName(version: string): string {
  return `apache-zookeeper-${version}-with-admin`;
}

function describe(version: string): ApacheZooKeeper {
  const folder = cachedPath(entryName(version));
  // The jars come first, because `class-archive.ts` covers only the start of a class path.
  const classPath = [path.join(folder, "lib", "*"), path.join(folder, "conf")];
  return { version, folder, classPath: classPath.join(path.delimiter) };
}

async function build(version: string, folder: string): Promise<void> {
  await mkdir(path.join(folder, "conf"));
  await writeFile(path.join(folder, "conf", "logback.xml"), LOGBACK_XML);
  const zookeeper = { group: "org.apache.zookeeper", version };
  if (version.startsWith("3.4.")) {
    await copyJars(folder, { artifacts: [{ ...zookeeper, name: "zookeeper" }] });
    return;
  }
  // The release marks these as "provided": its own distribution adds them, so we do as well.
  const provided: Artifact[] = [
    { group: "com.fasterxml.jackson.core", name: "jackson-databind" },
    { group: "commons-cli", name: "commons-cli" },
  ];
  if (version.startsWith("3.10.")) {
    // Netty is optional there. No test needs the jars of its admin server.
    const netty = { group: "io.netty", name: "netty-transport-native-epoll" };
    provided.push({ ...netty, classifier: "linux-x86_64" }, { ...netty, name: "netty-handler" });
  } else {
    provided.push(
      { group: "org.eclipse.jetty", name: "jetty-server" },
      { group: "org.eclipse.jetty", name: "jetty-servlet" },
    );
  }
  if (!version.startsWith("3.5.")) {
    provided.push(
      { group: "io.dropwizard.metrics", name: "metrics-core" },
      { group: "org.xerial.snappy", name: "snappy-java" },
    );
  }
  if (!/^3\.[567]\./u.test(version)) {
    provided.push(
      { group: "ch.qos.logback", name: "logback-classic" },
      {
        group: "org.jline",
        name: "jline",
        ...(version.startsWith("3.9.") && { classifier: "jdk8" }),
      },
    );
  }
  await copyJars(folder, {
    artifacts: [{ ...zookeeper, name: "zookeeper" }, ...provided],
    managedBy: { ...zookeeper, name: "parent" },
  });
}

const LOGBACK_XML = `<configuration>
<appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
<target>\${ensemble.log.target:-System.out}</target>
<encoder><pattern>%d{ISO8601} [%thread] %-5level %logger{1} - %msg%n</pattern></encoder>
</appender>
<root level="\${ensemble.log.level:-INFO}"><appender-ref ref="CONSOLE"/></root>
</configuration>
`;
