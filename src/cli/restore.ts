/** The command line of `ensemble restore`. The implementation is loaded only when it runs. */
import type { Command } from "commander";
import { ARCHIVE, addMomentOptions, addServerFileOptions } from "./backup/archive-options.ts";
import type { MomentFlags } from "./backup/read-target.ts";
import { addExamples } from "./examples.ts";
import type { CommandDeps } from "./output/command-deps.ts";
import { addOutputOptions } from "./output/output.ts";

/** Adds the command. Its action rejects with `BackupError` or `StorageError`. */
export function registerRestore(program: Command, deps: CommandDeps): void {
  const command = program
    .command("restore")
    .description("write the data folder of a new server from an archive or a server's files")
    .helpGroup("Backup:")
    .argument("<archive>", `${ARCHIVE}; or the dataDir of a server`)
    .argument("<dataDir>", "dataDir of the new server, as in zoo.cfg; without data")
    .action(async (archive: string, dataDir: string, flags: MomentFlags) => {
      const { runRestore } = await import("./backup/run-restore.ts");
      await runRestore(archive, dataDir, flags, deps);
    });
  addServerFileOptions(command, "keys that read a server's files, and encrypt the new folder");
  addExamples(
    addOutputOptions(addMomentOptions(command)),
    ["restore /backups /tmp/restored", "Restore the newest moment"],
    ["restore /backups /tmp/restored --before 0x100000015", "Go back to before a transaction"],
  );
}
