/**
 * Installs the things that ZooKeeper's tests of TLS and Kerberos need and their jar lacks: Apache
 * Kerby, which is their KDC, and two stores under the names that ZooKeeper's sources give them.
 */
import { mkdir } from "node:fs/promises";
import path from "node:path";
import { installApacheZooKeeper } from "../../support/installs/apache-zookeeper.ts";
import { installOnce } from "../../support/installs/cache.ts";
import { copyJars } from "../../support/installs/maven.ts";
import { requireTools } from "../../support/installs/missing-tools.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import type { TestExtras } from "./zookeeper-test-run.ts";

/** @throws MissingToolError */
export async function installSecurityExtras(): Promise<TestExtras> {
  const { version } = await installApacheZooKeeper();
  const folder = await installOnce(`zookeeper-security-tests-${version}`, async (building) => {
    requireTools("run ZooKeeper's tests of TLS and Kerberos", ["mvn", "keytool"]);
    await copyJars(building, {
      artifacts: [{ group: "org.apache.kerby", name: "kerb-simplekdc", without: ["org.slf4j"] }],
      managedBy: { group: "org.apache.zookeeper", name: "parent", version },
    });
    await createStores(path.join(building, "ssl"));
  });
  // The tests create RSA keys of 4096 bits, which takes minutes without the optimising compiler.
  const flags = ["-XX:TieredStopAtLevel=4", `-Dtest.data.dir=${folder}`];
  return { jars: [path.join(folder, "lib", "*")], flags };
}

/** Servers and clients share one certificate, which has signed itself. */
async function createStores(folder: string): Promise<void> {
  await mkdir(folder);
  const names = "-dname CN=localhost -ext san=dns:localhost,ip:127.0.0.1";
  for (const command of [
    `-genkeypair -keystore testKeyStore.jks -keyalg RSA -validity 3650 -keypass testpass ${names}`,
    "-exportcert -keystore testKeyStore.jks -file certificate",
    "-importcert -keystore testTrustStore.jks -file certificate -noprompt",
  ]) {
    const args = `${command} -alias test -storetype JKS -storepass testpass`.split(" ");
    await runCommand("keytool", args, { cwd: folder });
  }
}
