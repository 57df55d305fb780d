/**
 * An archive of the classes that a ZooKeeper server loads. A JVM that maps it need not read and
 * verify them again, which halves the processor time of a server's start.
 */
import { rm } from "node:fs/promises";
import path from "node:path";
import { layOutEnsemble } from "../ensemble/member-layout.ts";
import { runCommand } from "../processes/run-command.ts";
import { startServerProcess, waitUntilServing } from "../processes/server-process.ts";
import type { ApacheZooKeeper } from "./apache-zookeeper.ts";
import { installOnce } from "./cache.ts";

export const SERVER_CLASS = "org.apache.zookeeper.server.quorum.QuorumPeerMain";

/** Returns the flags that use the archive. A JVM ignores in silence one that does not fit it. */
export async function classArchiveFlags(apache: ApacheZooKeeper): Promise<string[]> {
  const folder = await installOnce(`apache-zookeeper-${apache.version}-classes`, async (into) => {
    const list = path.join(into, "classes.txt");
    await listClasses(apache, path.join(into, "trial"), list);
    const files = [`-XX:SharedClassListFile=${list}`, `-XX:SharedArchiveFile=${into}/classes.jsa`];
    const jars = path.join(apache.folder, "lib", "*");
    await runCommand("java", ["-Xshare:dump", ...files, "-cp", jars]);
  });
  return [`-XX:SharedArchiveFile=${folder}/classes.jsa`, "-Xlog:cds*=off"];
}

/** Runs a server until it serves, and lets it write the names of its classes into `list`. */
async function listClasses({ classPath }: ApacheZooKeeper, baseFolder: string, list: string) {
  const config = { "admin.enableServer": false };
  const [member] = await layOutEnsemble(1, { baseFolder, config });
  const { folder, zooCfgPath, ports } = member!;
  const args = [`-XX:DumpLoadedClassList=${list}`, "-cp", classPath, SERVER_CLASS, zooCfgPath];
  const command = { name: "trial", file: "java", args, folder, clientPort: ports.client };
  const server = await startServerProcess(command);
  await waitUntilServing([server]).finally(() => server.stop());
  await rm(baseFolder, { recursive: true });
}
