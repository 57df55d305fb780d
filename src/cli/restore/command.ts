/** The command line of `ensemble restore`. The implementation is loaded only when it runs. */
import type { Command } from "commander";
import {
  ARCHIVE,
  SNAPSHOT_ONLY_OPTION,
  addRecoveryTargetOptions,
  addServerFileOptions,
} from "../backup/archive-options.ts";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import { propertyOption } from "../shared/serve.ts";
import type { RestoreFlags } from "./run.ts";

/** Adds the command. Its action rejects with `BackupError` or `StorageError`. */
export function registerRestore(program: Command, deps: CommandDeps): void {
  const command = program
    .command("restore")
    .description("restore a server's data from an archive or a data directory")
    .helpGroup("Backup:")
    .argument("<archive>", `${ARCHIVE}; or the dataDir of a server`)
    .argument("[dataDir]", "empty dataDir of a new server; or use --into")
    .option("--into <file>", "zoo.cfg of a stopped server: restore in place, keeping the old files")
    .option(
      "--yes",
      "with --into, accept serving voters or another ensemble's data, without a prompt",
    )
    .option(
      "--replaces <dir>",
      "dataDir or dataLogDir whose sequence numbers and epochs must not be reused; repeatable",
      (folder: string, earlier?: readonly string[]) => [...(earlier ?? []), folder],
    )
    .addOption(propertyOption())
    .action(async (archive: string, dataDir: string | undefined, flags: RestoreFlags) => {
      const { runRestore } = await import("./run.ts");
      await runRestore(archive, dataDir, flags, deps);
    });
  addServerFileOptions(command, "keys to decrypt the source files and encrypt the restored ones");
  addExamples(
    addOutputOptions(addRecoveryTargetOptions(command.option(...SNAPSHOT_ONLY_OPTION))),
    ["restore /backups --into zoo.cfg", "Restore a stopped server to the latest state"],
    ["restore /backups /tmp/restored --before 0x100000015", "Recover to an earlier point in time"],
  );
}
