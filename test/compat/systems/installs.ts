/** The versions of the systems under test. Each function installs one, and returns its path. */
import { join } from "node:path";
import { installOnce } from "../../support/installs/cache.ts";
import { copyJars } from "../../support/installs/maven.ts";
import { requireTools } from "../../support/installs/missing-tools.ts";
import { runCommand } from "../../support/processes/run-command.ts";

export const SYSTEMS = {
  bookkeeper: () =>
    installJars("org.apache.bookkeeper:bookkeeper-server:4.17.2", "org.slf4j:slf4j-simple:2.0.17"),
  hbase: () => installJars("org.apache.hbase:hbase-server:2.6.4-hadoop3"),
  kafka: () => installJars("org.apache.kafka:kafka_2.13:3.9.1", "org.slf4j:slf4j-reload4j:1.7.36"),
  solr: () => installJars("org.apache.solr:solr-test-framework:9.10.1"),
  patroni: installPatroni,
};

export const TESTCONTAINERS = {
  "1.21.4": () => installJars("org.testcontainers:testcontainers:1.21.4"),
  "2.0.5": () => installJars("org.testcontainers:testcontainers:2.0.5"),
};

/** Returns the class path for artifacts such as `group:name:version`. */
async function installJars(...coordinates: [string, ...string[]]): Promise<string> {
  const artifacts = coordinates.map((text) => {
    const [group = "", name = "", version = ""] = text.split(":");
    return { group, name, version };
  });
  const { name, version } = artifacts[0]!;
  const folder = await installOnce(`${name}-${version}`, async (building) => {
    requireTools(`install ${name}`, ["java", "javac", "mvn"]);
    await copyJars(building, { artifacts });
  });
  return join(folder, "lib", "*");
}

function installPatroni(): Promise<string> {
  requireTools("run Patroni", ["python3", "pip", "postgres"]);
  return installOnce("patroni-4.1.5", async (folder) => {
    const packages = ["patroni[zookeeper]==4.1.5", "psycopg2-binary"];
    const words = ["-m", "pip", "install", "--quiet", "--target", folder, ...packages];
    await runCommand("python3", words);
  });
}
