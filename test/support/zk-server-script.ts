/** Runs `bin/zkServer.sh` from a folder that is laid out like ZooKeeper's. */
import { copyFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { serverOnFolder } from "../../src/storage/index.ts";
import type { MemberLayout } from "./ensemble/member-layout.ts";
import { writeEnsembleScript } from "./ensemble-script.ts";
import { runCommand } from "./processes/run-command.ts";
import { temporaryFolder } from "./temporary-folder.ts";

/** Call it within a test, whose end kills a server that the script has left. */
export function installZkServer({ zooCfgPath, dataFolder }: MemberLayout) {
  const home = temporaryFolder();
  const file = join(dirname(writeEnsembleScript(join(home, "bin"))), "zkServer.sh");
  copyFileSync("bin/zkServer.sh", file);
  symlinkSync(dirname(zooCfgPath), join(home, "conf"));
  onTestFinished(() => {
    const pid = serverOnFolder(dataFolder);
    if (pid !== null) process.kill(pid, "SIGKILL");
  });
  return {
    file,
    pidFile: join(dataFolder, "zookeeper_server.pid"),
    /** Returns the exit code and the standard output. */
    run: async (...args: readonly string[]): Promise<string> => {
      const options = { allowFailure: true };
      const { exitCode, stdout } = await runCommand(file, args, options);
      return `${exitCode}: ${stdout.trimEnd()}`;
    },
  };
}
