/** ZooKeeper's own start scripts, in a directory that is laid out like its release. */
import { cpSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { installApacheZooKeeper } from "../../support/installs/apache-zookeeper.ts";
import { installOnce } from "../../support/installs/cache.ts";
import { unpackZooKeeperSource } from "./zookeeper-source.ts";

/** Returns the directory with `zkServer.sh`, `zkCli.sh` and `zkEnv.sh`. */
export async function installLauncherScripts(): Promise<string> {
  const folder = await installOnce("zookeeper-scripts", async (building) => {
    await unpackZooKeeperSource(building);
    for (const name of readdirSync(building)) {
      if (name !== "bin") rmSync(join(building, name), { recursive: true });
    }
  });
  return join(folder, "bin");
}

/** Gives `home` the scripts in `bin` and the jars in `lib`. */
export async function layOutRelease(home: string): Promise<void> {
  cpSync(await installLauncherScripts(), join(home, "bin"), { recursive: true });
  symlinkSync(join((await installApacheZooKeeper()).folder, "lib"), join(home, "lib"));
}
