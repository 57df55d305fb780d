/** Runs `bin/zkServer.sh` from a folder that is laid out like ZooKeeper's. */
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { serverOnFolder } from "../../src/storage/index.ts";
import type { MemberLayout } from "./ensemble/member-layout.ts";
import { writeEnsembleScript } from "./ensemble-script.ts";
import { runCommand, type CommandOptions } from "./processes/run-command.ts";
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

/** Writes files below `home`, which their texts name as `@HOME`. */
export function writeFiles(home: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(home, name)), { recursive: true });
    writeFileSync(join(home, name), `${text.replaceAll("@HOME", home)}\n`, { mode: 0o755 });
  }
}

/** A stand-in for `java` or `ensemble`, whose call `recordLaunch` returns. */
export const RECORDER = `#!/bin/sh
printf '%s\\0' "$@" >'@HOME/arguments'
env -0 >'@HOME/variables'`;

/** Runs the `bin/zkServer.sh` in `home`, which ends in a `RECORDER`. */
export async function recordLaunch(
  home: string,
  words: readonly string[],
  options: CommandOptions = {},
) {
  await runCommand(join(home, "bin/zkServer.sh"), words, { cwd: home, ...options });
  const read = (name: string): string[] =>
    readFileSync(join(home, name), "utf8").split("\0").slice(0, -1);
  const entries = read("variables").map((entry) => entry.split(/=(.*)/su, 2) as [string, string]);
  return { args: read("arguments"), env: Object.fromEntries(entries) };
}
