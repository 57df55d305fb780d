/** The command line of `ensemble restore`. The implementation is loaded only when it runs. */
import type { Command } from "commander";
import {
  ARCHIVE,
  SNAPSHOT_ONLY_OPTION,
  addMomentOptions,
  addServerFileOptions,
} from "../backup/archive-options.ts";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import type { RestoreFlags } from "./run.ts";

/** Adds the command. Its action rejects with `BackupError` or `StorageError`. */
export function registerRestore(program: Command, deps: CommandDeps): void {
  const command = program
    .command("restore")
    .description("write the data of a server from an archive or a server's files")
    .helpGroup("Backup:")
    .argument("<archive>", `${ARCHIVE}; or the dataDir of a server`)
    .argument("[dataDir]", "dataDir of a new server, without data; or use --into")
    .option("--into <file>", "zoo.cfg of a stopped server: replace its data, and set the old aside")
    .option("--yes", "with --into, do not ask although other members serve")
    .option(
      "--replaces <folder>",
      "dataDir or dataLogDir whose sequence numbers and epochs must not come again; repeatable",
      (folder: string, earlier?: readonly string[]) => [...(earlier ?? []), folder],
    )
    .action(async (archive: string, dataDir: string | undefined, flags: RestoreFlags) => {
      const { runRestore } = await import("./run.ts");
      await runRestore(archive, dataDir, flags, deps);
    });
  addServerFileOptions(command, "keys that read a server's files, and encrypt the new folder");
  addExamples(
    addOutputOptions(addMomentOptions(command.option(...SNAPSHOT_ONLY_OPTION))),
    ["restore /backups --into zoo.cfg", "Give a stopped server the newest moment"],
    ["restore /backups /tmp/restored --before 0x100000015", "Write an earlier one to a new folder"],
  );
}
