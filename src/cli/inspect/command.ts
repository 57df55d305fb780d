/**
 * `ensemble inspect`: reads the files of an Ensemble or ZooKeeper server, without a running server
 * and without changing them. Exit code 0: no problem found; 2: a file is corrupt; 1: any other
 * error, also a usage error. Each subcommand loads its code only when it runs.
 */
import type { Command } from "commander";
import { addExamples } from "../shared/examples.ts";
import { addFilterOptions } from "../shared/history/filter-options.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { setUsageExitCode } from "../exit-code.ts";
import { Output, addOutputOptions, type OutputFlags } from "../shared/output/output.ts";
import { InspectError } from "./inspect-error.ts";
import type { LogFlags } from "./log.ts";
import type { SnapshotFlags } from "./snapshot.ts";

interface FileFlags extends OutputFlags {
  readonly keyFile?: string;
}

interface CompareFlags extends FileFlags {
  readonly nodes: string;
  readonly bytes: string;
}

interface VerifyFlags extends FileFlags {
  readonly trustEmpty?: boolean;
}

/** Adds the command to `program`. Its actions reject with `InspectError` or `StorageError`. */
export function registerInspect(program: Command, deps: CommandDeps): void {
  const inspect = program
    .command("inspect")
    .description("read transaction logs, snapshots and data directories")
    .helpGroup("Inspect:");
  setUsageExitCode(inspect, 1);
  addExamples(inspect, ["inspect verify /var/lib/zookeeper", "Verify a data directory"]);
  registerLog(inspect, deps);
  registerSnapshotCommands(inspect, deps);
  registerFolderCommands(inspect, deps);
  for (const command of inspect.commands) {
    addOutputOptions(command.option("--key-file <file>", "file with the decryption keys"));
  }
}

function registerLog(inspect: Command, deps: CommandDeps): void {
  const log = inspect
    .command("log")
    .description("print the transactions of logs and verify their checksums")
    .argument("<file>", "log.<zxid>; or a dataDir or dataLogDir, for all its logs")
    .option("--data", "print data in base64 instead of its length")
    .option("-r, --recover", "describe a repair; with --yes, write <file>.repaired")
    .option("-y, --yes", "keep records with a bad checksum")
    .action(async (file: string, flags: LogFlags) => {
      const { inspectLog } = await import("./log.ts");
      await inspectLog(file, flags, new Output(flags, deps));
    });
  addExamples(
    addFilterOptions(log, deps.clock),
    ["inspect log version-2/log.100000001", "Print a whole log"],
    ["inspect log /var/lib/zookeeper --path /app --type delete --since 2h", "Find deletions"],
    ["inspect log /var/lib/zookeeper --session 0x100a3c81f2e0004", "Filter by session"],
  );
}

function registerSnapshotCommands(inspect: Command, deps: CommandDeps): void {
  const snapshot = inspect
    .command("snapshot")
    .description("print the znodes and sessions of a snapshot and verify its checksums")
    .argument("<file>", "snapshot.<zxid>, also .gz or .snappy")
    .option("--data", "print data in base64 instead of its length")
    .option("--summary", "print totals only")
    .action(async (file: string, flags: SnapshotFlags) => {
      const { inspectSnapshot } = await import("./snapshot.ts");
      await inspectSnapshot(file, flags, new Output(flags, deps));
    });
  addExamples(snapshot, ["inspect snapshot snapshot.200000010 --summary", "Print the totals"]);
  const compare = inspect
    .command("compare")
    .description("compare the znodes and bytes of two snapshots")
    .argument("<left>", "a snapshot")
    .argument("<right>", "another snapshot")
    .option("-n, --nodes <count>", "show subtrees that differ by at least this many znodes", "1")
    .option("-b, --bytes <count>", "or by at least this many bytes", "1")
    .action(async (left: string, right: string, flags: CompareFlags) => {
      const { compareSnapshots } = await import("./compare.ts");
      const limits = { nodes: count(flags.nodes, "--nodes"), bytes: count(flags.bytes, "--bytes") };
      await compareSnapshots(left, right, { ...flags, ...limits }, new Output(flags, deps));
    });
  addExamples(compare, [
    "inspect compare snapshot.100000017 snapshot.200000010 -n 1000 -b 1000000",
    "Find the subtrees that have grown or shrunk a lot",
  ]);
  const summary = inspect
    .command("summary")
    .description("count znodes and bytes below each znode of a snapshot")
    .argument("<file>", "a snapshot")
    .argument("[path]", "path to start from", "/")
    .argument("[depth]", "levels to show; 0 for all", "1")
    .action(async (file: string, root: string, depth: string, flags: FileFlags) => {
      const { summarise } = await import("./summary.ts");
      const options = { ...flags, root, depth: count(depth, "depth") };
      await summarise(file, options, new Output(flags, deps));
    });
  addExamples(summary, ["inspect summary snapshot.200000010 /kafka 2", "What is large in /kafka?"]);
}

function registerFolderCommands(inspect: Command, deps: CommandDeps): void {
  const onFolders = (name: string, description: string): Command =>
    inspect
      .command(name)
      .description(description)
      .argument("<dataDir>", "dataDir, as in zoo.cfg")
      .argument("[dataLogDir]", "dataLogDir, if separate");
  const keys = onFolders("keys", "list the key that each log and snapshot needs").action(
    async (dataDir: string, other: string | undefined, flags: FileFlags) => {
      const { inspectKeys } = await import("./keys.ts");
      await inspectKeys([dataDir, other ?? dataDir], flags.keyFile, new Output(flags, deps));
    },
  );
  addExamples(keys, ["inspect keys /var/lib/zookeeper --key-file keys", "Find unused keys"]);
  const verify = onFolders("verify", "check that a server can start from these directories")
    .option("--trust-empty", "accept logs without a snapshot, like snapshot.trust.empty")
    .action(async (dataDir: string, other: string | undefined, flags: VerifyFlags) => {
      const { verifyData } = await import("./verify.ts");
      const trustEmpty = flags.trustEmpty === true;
      const folders = { ...flags, dataDir, dataLogDir: other ?? dataDir, trustEmpty };
      await verifyData(folders, new Output(flags, deps));
    });
  addExamples(verify, ["inspect verify /data /datalog", "Print the last zxid and the digest"]);
}

function count(text: string, what: string): number {
  if (/^\d{1,15}$/u.test(text)) return Number(text);
  throw new InspectError("usage", `Cannot read ${what} '${text}': expected a whole number`);
}
