/**
 * Builds ZooKeeper's C client with Cyrus SASL from Debian's source package, because Debian's own
 * build has no SASL.
 */
import { mkdirSync } from "node:fs";
import path from "node:path";
import { installApacheZooKeeper } from "../../support/installs/apache-zookeeper.ts";
import { installOnce } from "../../support/installs/cache.ts";
import { requireTools } from "../../support/installs/missing-tools.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { unpackZooKeeperSource } from "./zookeeper-source.ts";

const CLIENT = "zookeeper-client/zookeeper-client-c";
const timeoutMs = 300_000;

/** Returns the arguments with which gcc links a program to the client. @throws MissingToolError */
export async function installSaslCClient(): Promise<string[]> {
  requireTools("build the C client with SASL", ["gcc", "cmake", "cyrusSasl"]);
  const folder = await installOnce("c-client-with-sasl", async (building) => {
    await unpackZooKeeperSource(building);
    await build(building);
  });
  return [
    ...["include", "generated"].map((name) => `-I${path.join(folder, CLIENT, name)}`),
    ...["-DTHREADED", "-DHAVE_CYRUS_SASL_H", `-L${path.join(folder, "build")}`],
    ...["-lzookeeper", "-lhashtable", "-lsasl2", "-lm", "-pthread"],
  ];
}

async function build(cwd: string): Promise<void> {
  const { classPath } = await installApacheZooKeeper();
  const generated = path.join(cwd, CLIENT, "generated");
  mkdirSync(generated);
  const records = path.join(cwd, "zookeeper-jute/src/main/resources/zookeeper.jute");
  const compiler = "org.apache.jute.compiler.generated.Rcc";
  await runCommand("java", ["-cp", classPath, compiler, "-l", "c", records], { cwd: generated });
  const cmake = (...args: string[]) => runCommand("cmake", args, { cwd, timeoutMs });
  await cmake("-S", CLIENT, "-B", "build", "-DWANT_CPPUNIT=OFF", "-DWITH_OPENSSL=OFF");
  await cmake("--build", "build", "--target", "zookeeper");
}
