/**
 * The command lines of `ensemble export` and `ensemble import`: a part of a tree as text, and back
 * into a running ensemble. The implementation is loaded only when a command runs.
 */
import { Option, type Command } from "commander";
import {
  ARCHIVE,
  SNAPSHOT_ONLY_OPTION,
  addRecoveryTargetOptions,
  addServerFileOptions,
  withQuorumAccess,
} from "../backup/archive-options.ts";
import { addServerOptions } from "../shared/access/server-options.ts";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import type { ArchiveExportFlags, ExportFlags } from "./run-export.ts";
import type { ImportFlags } from "./run-import.ts";

/**
 * Adds the commands, and `export` to the group `backup`. Their actions reject with `SubtreeError`,
 * `BackupError` or `ZkError`.
 */
export function registerSubtree(program: Command, deps: CommandDeps): void {
  const live = program
    .command("export")
    .description("export a subtree as text, live or from a point in time")
    .helpGroup("Data:")
    .argument("<path>", "the znode")
    .option("--allow-inconsistent", "accept znodes from different times, as from a busy ZooKeeper")
    .option("--exact", "on ZooKeeper: read all data like a backup, for one zxid and znode types")
    .option("--id <id>", "with --exact: server id for a quorum port (default: a free one)")
    .option("--archive <archive>", "read an archive or a server's dataDir, not running servers")
    .action(async (root: string, flags: ExportFlags) => {
      const { runExport } = await import("./run-export.ts");
      await runExport(root, flags, deps);
    });
  addExamples(
    addServerOptions(withExportOptions(withQuorumAccess(live))),
    ["export /app -s zk1:2181 -o app.jsonl", "Save a subtree"],
    ["export /app --archive /backups --time 2026-12-18T14:00Z", "Print it as it was then"],
  );
  const backup = program.commands.find((command) => command.name() === "backup");
  if (backup !== undefined) registerArchiveExport(backup, deps);
  registerImport(program, deps);
}

function registerArchiveExport(backup: Command, deps: CommandDeps): void {
  const command = backup
    .command("export")
    .description("export a subtree from an archive as text")
    .argument("<archive>", `${ARCHIVE}; or the dataDir of a server`)
    .argument("<path>", "the znode")
    .action(async (archive: string, root: string, flags: ArchiveExportFlags) => {
      const { runArchiveExport } = await import("./run-export.ts");
      await runArchiveExport(archive, root, flags, deps);
    });
  addExamples(withExportOptions(command), [
    "backup export /backups /app --before 0x100000015 -o app.jsonl",
    "Save a subtree as it was before a transaction",
  ]);
}

function registerImport(program: Command, deps: CommandDeps): void {
  const onlyMissing = new Option("--only-missing", "leave existing znodes unchanged");
  const command = program
    .command("import")
    .description("import an exported subtree into a running ensemble")
    .helpGroup("Data:")
    .argument("<file>", "the file; - for standard input")
    .option("--to <path>", "import at this path instead of the original one")
    .option("--dry-run", "print the changes, and change nothing")
    .addOption(onlyMissing.conflicts(["deleteExtra", "allowOpen"]))
    .option("--delete-extra", "delete znodes that are not in the file")
    .option("--allow-inconsistent", "accept a file that is not a consistent snapshot")
    .option("--allow-open", "copy open ACLs even to znodes that ensemble.acl.inherit protects")
    .option("--raise-max <count>", "maximum sequence numbers to skip per parent znode", "1000000")
    .option("--no-counters", "do not advance sequence counters")
    .action(async (file: string, flags: ImportFlags) => {
      const { runImport } = await import("./run-import.ts");
      await runImport(file, flags, deps);
    });
  addExamples(
    addServerOptions(addOutputOptions(command)),
    ["import app.jsonl -s zk1:2181 --dry-run", "See what would change"],
    ["import app.jsonl -s zk1:2181 --only-missing", "Recover deleted znodes"],
  );
}

function withExportOptions(command: Command): Command {
  command.option("-o, --output <file>", "write to this file instead of standard output");
  addServerFileOptions(command).option(...SNAPSHOT_ONLY_OPTION);
  const deletion = new Option(
    "--deletion <zxids>",
    "only the znodes of this deletion, each as it was when deleted; see blame",
  );
  deletion.conflicts(["time", "zxid", "before", "snapshotOnly"]).helpGroup("Recovery target:");
  return addOutputOptions(addRecoveryTargetOptions(command).addOption(deletion));
}
