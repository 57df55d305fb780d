/**
 * `ensemble inspect`: reads the files of an Ensemble or ZooKeeper server, without a running server
 * and without changing them. Exit code 0: no problem found; 2: a file is damaged; 1: any other
 * error. Each subcommand loads its code only when it runs.
 */
import type { Command } from "commander";
import { InspectError } from "./inspect/inspect-error.ts";
import type { LogFlags } from "./inspect/log.ts";
import type { SnapshotFlags } from "./inspect/snapshot.ts";

/** Dependencies of the commands, which the process provides. */
export interface InspectDeps {
  readonly print: (line: string) => void;
}

interface KeyFlags {
  readonly keyFile?: string;
}

interface CompareFlags extends KeyFlags {
  readonly nodes: string;
  readonly bytes: string;
}

interface VerifyFlags extends KeyFlags {
  readonly trustEmpty?: boolean;
}

const KEY_FILE = ["--key-file <file>", "the keys of encrypted files"] as const;

/** Adds the command to `program`. Its actions reject with `InspectError` or `StorageError`. */
export function registerInspect(program: Command, { print }: InspectDeps): void {
  const inspect = program
    .command("inspect")
    .description("inspect a server's files: logs, snapshots, data folders");
  inspect
    .command("log")
    .description("print the transactions of a log file and verify their checksums")
    .argument("<file>", "log.<zxid>")
    .option("--json", "print one JSON object per line")
    .option("--data", "print data in base64 instead of its length")
    .option("-r, --recover", "describe a repair; with --yes, write <file>.repaired")
    .option("-y, --yes", "keep records whose checksum is wrong")
    .option(...KEY_FILE)
    .action(async (file: string, flags: LogFlags) => {
      const { inspectLog } = await import("./inspect/log.ts");
      await inspectLog(file, flags, print);
    });
  inspect
    .command("snapshot")
    .description("print the nodes and sessions of a snapshot and verify its checksums")
    .argument("<file>", "snapshot.<zxid>, also .gz or .snappy")
    .option("--json", "print one JSON object per line")
    .option("--data", "print data in base64 instead of its length")
    .option("--summary", "print totals only")
    .option(...KEY_FILE)
    .action(async (file: string, flags: SnapshotFlags) => {
      const { inspectSnapshot } = await import("./inspect/snapshot.ts");
      await inspectSnapshot(file, flags, print);
    });
  inspect
    .command("compare")
    .description("compare the nodes and bytes of two snapshots")
    .argument("<left>", "a snapshot")
    .argument("<right>", "another snapshot")
    .option("-n, --nodes <count>", "show subtrees that differ by at least this many nodes", "1")
    .option("-b, --bytes <count>", "or by at least this many bytes", "1")
    .option(...KEY_FILE)
    .action(async (left: string, right: string, flags: CompareFlags) => {
      const { compare } = await import("./inspect/compare.ts");
      const nodes = count(flags.nodes, "--nodes");
      await compare(left, right, { ...flags, nodes, bytes: count(flags.bytes, "--bytes") }, print);
    });
  inspect
    .command("summary")
    .description("count nodes and bytes below each node of a snapshot")
    .argument("<file>", "a snapshot")
    .argument("[path]", "path to start from", "/")
    .argument("[depth]", "levels to show; 0 for all", "1")
    .option(...KEY_FILE)
    .action(async (file: string, root: string, depth: string, flags: KeyFlags) => {
      const { summarise } = await import("./inspect/summary.ts");
      await summarise(file, { ...flags, root, depth: count(depth, "depth") }, print);
    });
  addFolderCommands(inspect, print);
}

function addFolderCommands(inspect: Command, print: InspectDeps["print"]): void {
  inspect
    .command("keys")
    .description("list the key that each log and snapshot needs")
    .argument("<dataDir>", "dataDir, as in zoo.cfg")
    .argument("[dataLogDir]", "dataLogDir, if it is another folder")
    .option(...KEY_FILE)
    .action(async (dataDir: string, other: string | undefined, flags: KeyFlags) => {
      const { inspectKeys } = await import("./inspect/keys.ts");
      await inspectKeys([dataDir, other ?? dataDir], flags.keyFile, print);
    });
  inspect
    .command("verify")
    .description("check that a server can start with these folders, and print its state")
    .argument("<dataDir>", "dataDir, as in zoo.cfg")
    .argument("[dataLogDir]", "dataLogDir, if it is another folder")
    .option("--trust-empty", "accept logs without a snapshot, like snapshot.trust.empty")
    .option(...KEY_FILE)
    .action(async (dataDir: string, other: string | undefined, flags: VerifyFlags) => {
      const { verify } = await import("./inspect/verify.ts");
      const trustEmpty = flags.trustEmpty === true;
      await verify({ ...flags, dataDir, dataLogDir: other ?? dataDir, trustEmpty }, print);
    });
}

function count(text: string, what: string): number {
  if (/^\d{1,15}$/u.test(text)) return Number(text);
  throw new InspectError("usage", `Cannot read ${what} '${text}': expected a whole number`);
}
