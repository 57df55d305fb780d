/**
 * The test classes that Apache ZooKeeper publishes (Maven artifact `zookeeper`, classifier
 * `tests`). This file installs them once into the cache and lists them. It also compiles the Java
 * sources in `../zookeeper-tests/` that make them run against an Ensemble server. `stand-ins/`
 * replaces the classes that would start ZooKeeper's own server, and `runner/` runs one class after
 * another.
 */
import { readdir } from "node:fs/promises";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { installApacheZooKeeper } from "../../support/installs/apache-zookeeper.ts";
import { installOnce, isCached } from "../../support/installs/cache.ts";
import { requireTools } from "../../support/installs/missing-tools.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { copyJarsOfPom } from "../../support/installs/maven.ts";

const SOURCES = fileURLToPath(new URL("../zookeeper-tests/", import.meta.url));

/** Class paths of a JVM that runs tests. */
export interface TestClassPaths {
  /** Classes that all test classes share. */
  readonly shared: string;
  /**
   * Classes that are loaded again for each test class, because ZooKeeper keeps settings in static
   * fields.
   */
  readonly isolated: string;
}

/**
 * Installs the tests and what they need, or finds them in the cache. Returns the folder of the
 * jars.
 * @throws MissingToolError when a JDK is missing, or mvn for the first installation.
 */
export async function installZooKeeperTests(): Promise<string> {
  const { version } = await installApacheZooKeeper();
  const entry = `zookeeper-tests-${version}`;
  requireTools("run ZooKeeper's tests", ["javac", ...(isCached(entry) ? [] : ["mvn" as const])]);
  const folder = await installOnce(entry, (building) => copyJarsOfPom(building, pomOf(version)));
  return path.join(folder, "lib");
}

/** Returns the full names of all test classes, sorted. */
export async function listZooKeeperTests(): Promise<string[]> {
  const { tests } = await findJars();
  const { stdout } = await runCommand("jar", ["--list", "--file", tests]);
  return stdout
    .split("\n")
    .filter((entry) => /^[^$]*Test\.class$/u.test(entry))
    .map((entry) => entry.replace(/\.class$/u, "").replaceAll("/", "."))
    .sort();
}

/** Compiles the runner and the stand-ins, each into its own folder in `folder`. */
export async function compileStandIns(folder: string): Promise<TestClassPaths> {
  const jars = await findJars();
  const { folder: zooKeeper } = await installApacheZooKeeper();
  const runner = await compile("runner", folder, jars.others);
  const standIns = await compile("stand-ins", folder, [
    runner,
    jars.tests,
    ...jars.zooKeeper,
    ...jars.others,
  ]);
  return {
    shared: [runner, path.join(zooKeeper, "conf"), ...jars.others].join(path.delimiter),
    // If two classes have the same name, Java takes the first one, which is the stand-in.
    isolated: [standIns, jars.tests, ...jars.zooKeeper].join(path.delimiter),
  };
}

interface Jars {
  readonly tests: string;
  readonly zooKeeper: readonly string[];
  readonly others: readonly string[];
}

async function findJars(): Promise<Jars> {
  const { version, folder } = await installApacheZooKeeper();
  const testsFolder = await installZooKeeperTests();
  const tests = path.join(testsFolder, `zookeeper-${version}-tests.jar`);
  const all: string[] = [];
  for (const lib of [path.join(folder, "lib"), testsFolder]) {
    all.push(...(await readdir(lib)).map((file) => path.join(lib, file)));
  }
  const isZooKeepers = (jar: string): boolean => path.basename(jar).startsWith("zookeeper");
  return {
    tests,
    zooKeeper: all.filter((jar) => isZooKeepers(jar) && jar !== tests),
    others: all.filter((jar) => !isZooKeepers(jar)),
  };
}

async function compile(
  name: string,
  folder: string,
  classPath: readonly string[],
): Promise<string> {
  const sources = path.join(SOURCES, name);
  const files = (await readdir(sources, { recursive: true }))
    .filter((file) => file.endsWith(".java"))
    .map((file) => path.join(sources, file));
  const target = path.join(folder, name);
  const options = ["-nowarn", "-d", target, "-cp", classPath.join(path.delimiter)];
  await runCommand("javac", [...options, ...files]);
  return target;
}

function pomOf(version: string): string {
  const dependencies = [
    dependencyOf("org.apache.zookeeper", "zookeeper", {
      version,
      classifier: "tests",
      // The server's libraries come from its own installation.
      exclusions: "<exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion>",
    }),
    dependencyOf("org.bouncycastle", "bcpkix-jdk18on"),
    dependencyOf("org.hamcrest", "hamcrest-library"),
    dependencyOf("org.junit.jupiter", "junit-jupiter-engine"),
    dependencyOf("org.junit.jupiter", "junit-jupiter-params", { scope: "compile" }),
    // A few tests are still written for JUnit 4.
    dependencyOf("org.junit.vintage", "junit-vintage-engine", { version: "5.6.2" }),
    // The version that matches the engine in ZooKeeper's parent POM, which does not name the
    // launcher.
    dependencyOf("org.junit.platform", "junit-platform-launcher", { version: "1.6.2" }),
    dependencyOf("org.mockito", "mockito-core"),
  ];
  return `<project xmlns="http://maven.apache.org/POM/4.0.0">
<modelVersion>4.0.0</modelVersion>
<groupId>ensemble</groupId><artifactId>zookeeper-tests</artifactId><version>1</version>
<packaging>pom</packaging>
<dependencyManagement><dependencies><dependency>
<groupId>org.apache.zookeeper</groupId><artifactId>parent</artifactId>
<version>${version}</version><type>pom</type><scope>import</scope>
</dependency></dependencies></dependencyManagement>
<dependencies>
${dependencies.join("\n")}
</dependencies>
</project>
`;
}

function dependencyOf(
  groupId: string,
  artifactId: string,
  more: Readonly<Record<string, string>> = {},
): string {
  const tags = Object.entries({ groupId, artifactId, ...more });
  return `<dependency>${tags.map(([tag, value]) => `<${tag}>${value}</${tag}>`).join("")}</dependency>`;
}
