/** Defines the commands of `kubectl ensemble` that can change an ensemble or its data. */
import { Option, type Command } from "commander";
import { addAccessOptions } from "../shared/access/access-options.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import { listCommands } from "../shell/command-list.ts";
import type { Define } from "./define-command.ts";
import type { RemoteShellFlags } from "./run-shell.ts";

export function defineChanging(define: Define): void {
  defineShell(define);
  const backup = define({
    name: "backup",
    group: "Backup:",
    summary: "take a backup now, and wait until it is complete",
    examples: [["three --name before-upgrade", "Create the EnsembleBackup 'before-upgrade'"]],
    load: async () => (await import("./run-backup.ts")).runBackup,
  });
  addObjectOptions(backup);
  defineRestore(define);
  const transfer = define({
    name: "transfer-leader",
    group: "Run:",
    summary: "let another member lead; clients keep their connections",
    examples: [["three --to three-0", "Move the leader away before work on its node"]],
    load: async () => (await import("./run-transfer-leader.ts")).runTransferLeader,
  }).option("--to <pod>", "the next leader, or its server id (default: one that is in sync)");
  addOutputOptions(transfer);
  const move = define({
    name: "move",
    group: "Run:",
    summary: "give a member a new pod and a new volume, on another node",
    details: "The operator releases the old volume when the new one has all data.",
    examples: [["three --member three-1", "Leave a node that is lost, or has a majority"]],
    load: async () => (await import("./run-move.ts")).runMove,
  })
    .requiredOption("--member <pod>", "the member, or its server id")
    .option("--timeout <duration>", "how long to wait for the new pod", "1h");
  addOutputOptions(move);
}

function defineShell(define: Define): void {
  let words: readonly string[] = [];
  const shell = define<RemoteShellFlags>({
    name: "shell",
    group: "Data:",
    summary: "read and change the nodes",
    details: "A command after '--' runs alone.",
    examples: [
      ["three", "Type commands; Tab completes them"],
      ["three -- ls -R /app", "Run one command"],
    ],
    load: async () => {
      const { runRemoteShell } = await import("./run-shell.ts");
      return (name, flags, deps) =>
        runRemoteShell(name, { words, flags, version: deps.version }, deps);
    },
  })
    .usage("[options] [name] [-- command...]")
    .option("--read-only", "also accept a read-only server without a quorum")
    .option("--stop-on-error", "stop a script at the first failed command")
    .option("--timeout <ms>", "how long to search for a server", "10000")
    .option("--session-timeout <ms>", "how long servers keep a silent session", "30000")
    .showHelpAfterError("A command of the shell follows '--', as in: shell -- ls /")
    .addHelpText("after", () => `\n${listCommands().join("\n")}`);
  addAccessOptions(addOutputOptions(shell));
  // Commander would take the first word after '--' for the name of the Ensemble.
  const parseOptions = shell.parseOptions.bind(shell);
  shell.parseOptions = (all) => {
    const end = all.includes("--") ? all.indexOf("--") : all.length;
    words = all.slice(end + 1);
    return parseOptions(all.slice(0, end));
  };
}

function defineRestore(define: Define): void {
  const restore = define({
    name: "restore",
    group: "Backup:",
    summary: "replace all data with a backup, or with an archived moment",
    details: "It reads the archive first, shows what would come back, and asks for the name.",
    examples: [
      ["three --time 2026-12-18T14:00:00Z", "Go back to this time"],
      ["three --backup before-upgrade --dry-run", "Only print the EnsembleRestore"],
    ],
    load: async () => (await import("./run-restore.ts")).runRestore,
  });
  const moments = [
    new Option("--backup <name>", "this EnsembleBackup").conflicts(["store", "archive"]),
    new Option("--time <time>", "the last moment up to this time (default: the newest moment)"),
    new Option("--zxid <zxid>", "the moment after this transaction"),
    new Option("--before <zxid>", "the moment before this transaction"),
  ];
  for (const moment of moments) {
    const others = moments.filter((other) => other !== moment);
    restore.addOption(moment.conflicts(others.map((other) => other.attributeName())));
  }
  restore
    .option("--archive <id>", "the archive in the store (default: that of the present data)")
    .option("--identity-secret <name>", "the Secret with the key of an encrypted archive")
    .option("-y, --yes", "do not ask");
  addObjectOptions(restore);
}

function addObjectOptions(command: Command): void {
  command
    .option("--store <name>", "the EnsembleBackupStore (default: the schedule's, or the only one)")
    .option("--name <name>", "the name of the new object (default: NAME-TIME)")
    .option("--timeout <duration>", "how long to wait for each step", "1h")
    .option("--dry-run", "print the object as YAML, and create nothing");
  addOutputOptions(command);
}
