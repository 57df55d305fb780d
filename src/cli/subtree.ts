/**
 * The command lines of `ensemble export` and `ensemble import`: a part of a tree as text, and back
 * into a running ensemble. The implementation is loaded only when a command runs.
 */
import type { Command } from "commander";
import { addServerOptions } from "./access/server-options.ts";
import { addMomentOptions } from "./backup.ts";
import type { ExportFlags, OutputFlags } from "./subtree/run-export.ts";
import type { ImportFlags } from "./subtree/run-import.ts";
import type { RestoreFlags } from "./backup/run-restore.ts";
import type { SubtreeDeps } from "./subtree/subtree-deps.ts";

/**
 * Adds the commands, and `export` to the group `backup`. Their actions reject with `SubtreeError`,
 * `BackupError` or `ZkError`.
 */
export function registerSubtree(program: Command, deps: SubtreeDeps): void {
  const live = program
    .command("export")
    .description("write a node and everything below it as text, from now or from the past")
    .argument("<path>", "the node");
  withOutput(addMomentOptions(withConnection(live)))
    .option("--exact", "one moment, with containers and TTL nodes, over the leader's quorum port")
    .option("--id <id>", "with --exact: server id to connect with; no member may have it", "900")
    .option("--archive <archive>", "read an archive of 'ensemble backup' instead of the servers")
    .action(async (root: string, flags: ExportFlags) => {
      const { runExport } = await import("./subtree/run-export.ts");
      await runExport(root, flags, deps);
    });
  const past = program.commands
    .find((command) => command.name() === "backup")
    ?.command("export")
    .description("write a node and everything below it as text")
    .argument("<archive>", "folder of the archive")
    .argument("<path>", "the node");
  if (past !== undefined) {
    withOutput(addMomentOptions(past)).action(
      async (archive: string, root: string, flags: RestoreFlags & OutputFlags) => {
        const { runArchiveExport } = await import("./subtree/run-export.ts");
        await runArchiveExport(archive, root, flags, deps);
      },
    );
  }
  registerImport(program, deps);
}

function registerImport(program: Command, deps: SubtreeDeps): void {
  const command = program
    .command("import")
    .description("bring back what 'ensemble export' has written, into running servers")
    .argument("<file>", "the file; - for standard input");
  withConnection(command)
    .option("--to <path>", "import it as this node, instead of where it was")
    .option("--dry-run", "print the changes, and change nothing")
    .option("--delete-extra", "delete nodes that the file does not have")
    .option("--raise-max <count>", "the most sequence numbers to skip below one node", "1000000")
    .option("--no-counters", "leave the counters of sequential nodes")
    .option("--json", "print one JSON object per line")
    .action(async (file: string, flags: ImportFlags) => {
      const { runImport } = await import("./subtree/run-import.ts");
      await runImport(file, flags, deps);
    });
}

function withConnection(command: Command): Command {
  const collect = (text: string, texts: readonly string[] = []): string[] => [...texts, text];
  return addServerOptions(command).option(
    "--auth <identity>",
    "scheme:credentials; may be given several times",
    collect,
  );
}

function withOutput(command: Command): Command {
  return command
    .option("-o, --output <file>", "write to this file instead of standard output")
    .option("--json", "with -o: print what the file has as a JSON object");
}
