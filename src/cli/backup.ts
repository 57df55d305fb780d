/**
 * The command lines of `ensemble backup` and `ensemble restore`: archives of a running ensemble,
 * and new servers that begin with a moment of the past. The implementation is loaded only when a
 * command runs.
 */
import type { Command } from "commander";
import type { StoreKeys } from "../backup/index.ts";
import { addAccessOptions } from "./access/access-options.ts";
import type { BackupDeps, CreateFlags } from "./backup/backup-deps.ts";
import { withIdentity, withRecipient } from "./backup/key-options.ts";
import type { ArchiveFlags } from "./backup/run-archive.ts";
import type { LogFlags } from "./backup/run-log.ts";
import type { OfferFlags } from "./backup/run-offer.ts";
import type { RestoreFlags } from "./backup/run-restore.ts";
import type { ServeFlags } from "./backup/run-serve.ts";
import type { PruneFlags } from "./backup/run-upkeep.ts";
import type { ProgressFlags } from "./backup/with-progress.ts";

const ARCHIVE = "folder or s3://bucket/prefix; it may hold several ensembles";

const PROGRESS = ["--json", "report the progress as JSON lines on standard error"] as const;

/** Adds the commands. Their actions reject with `BackupError`, `ZkError` or `StorageError`. */
export function registerBackup(program: Command, deps: BackupDeps): void {
  const backup = program
    .command("backup")
    .description("back up a running ensemble, also an Apache ZooKeeper one");
  registerFollowing(backup, deps);
  registerReading(backup, deps);
  registerUpkeep(backup, deps);
  registerServe(backup, deps);
  registerKeygen(backup, deps);
  registerOffer(backup, deps);
  registerRestore(program, deps);
}

/** Adds the commands that connect to an ensemble. */
function registerFollowing(backup: Command, deps: BackupDeps): void {
  const following = (name: string, description: string): Command =>
    addAccessOptions(withRecipient(backup.command(name)))
      .description(description)
      .argument("<archive>", ARCHIVE)
      .option("-s, --server <servers>", "host:port,host:port of members", "127.0.0.1:2181")
      .option(
        "--name <name>",
        "name in the archive of an ensemble without an identity",
        "zookeeper",
      )
      .option("--id <id>", "server id to connect with; no member may have it", "900")
      .option("--observer-port <port>", "the members' observerMasterPort: follow a follower")
      .option("--quorum-tls <file>", "file with ssl.quorum.* lines: follow with TLS");
  following("create", "write a base: all data of one moment")
    .option("--report <file>", "write what was archived into this file, as JSON")
    .option(...PROGRESS)
    .action(async (archive: string, flags: CreateFlags) => {
      const { runCreate } = await import("./backup/run-archive.ts");
      await runCreate(archive, flags, deps);
    });
  const archiving = following("archive", "follow the ensemble and keep every moment, until stopped")
    .option("--schedule <cron>", "when to check the archive and make a base, such as '30 2 * * *'")
    .option("--time-zone <name>", "time zone of the schedule", "UTC")
    .option("--base-after <count>", "make a base also after so many transactions", "10000000")
    .option("--health-port <port>", "port of /healthz, /readyz, /metrics and /status");
  withIdentity(addRetention(archiving)).action(async (archive: string, flags: ArchiveFlags) => {
    const { runArchive } = await import("./backup/run-archive.ts");
    await runArchive(archive, flags, deps);
  });
}

/** Adds the options that say what stays in the archive. */
function addRetention(command: Command): Command {
  return command
    .option("--keep <duration>", "keep every moment of this last time, such as 7d")
    .option("--keep-daily <count>", "keep one base a day, for so many days")
    .option("--keep-weekly <count>", "keep one base a week, for so many weeks")
    .option("--keep-monthly <count>", "keep one base a month, for so many months");
}

/** Adds the commands that only read an archive. */
function registerReading(backup: Command, deps: BackupDeps): void {
  backup
    .command("list")
    .description("print the moments that can be restored")
    .argument("<archive>", ARCHIVE)
    .option("--json", "print one JSON object per line")
    .action(async (archive: string, flags: { json?: boolean }) => {
      const { runList } = await import("./backup/run-list.ts");
      await runList(archive, flags.json === true, deps.print);
    });
  withIdentity(backup.command("verify"))
    .description("restore everything in memory, and check each transaction")
    .argument("<archive>", ARCHIVE)
    .option(...PROGRESS)
    .action(async (archive: string, flags: StoreKeys & ProgressFlags) => {
      const { runVerify } = await import("./backup/run-list.ts");
      await runVerify(archive, flags, deps);
    });
  withIdentity(backup.command("log"))
    .description("print the archived transactions, to find the one to go back to")
    .argument("<archive>", ARCHIVE)
    .option("--path <path>", "only those that change this node or nodes below it")
    .option("--deleted", "only those that delete nodes")
    .option("--json", "print one JSON object per line")
    .option("--ensemble <name>", "which ensemble, if the archive has several")
    .action(async (archive: string, flags: LogFlags) => {
      const { runLog } = await import("./backup/run-log.ts");
      await runLog(archive, flags, deps.print);
    });
}

/** Adds the commands that change an archive. */
function registerUpkeep(backup: Command, deps: BackupDeps): void {
  withRecipient(withIdentity(backup.command("drill")))
    .description("restore the newest moment in memory, and keep it as a new base")
    .argument("<archive>", ARCHIVE)
    .option(...PROGRESS)
    .action(async (archive: string, flags: StoreKeys & ProgressFlags) => {
      const { runDrill } = await import("./backup/run-upkeep.ts");
      await runDrill(archive, flags, deps);
    });
  addRetention(backup.command("prune"))
    .description("remove the moments that need not be kept")
    .argument("<archive>", ARCHIVE)
    .option("--grace <duration>", "how long a restore may still read what can go", "1h")
    .action(async (archive: string, flags: PruneFlags) => {
      const { runPrune } = await import("./backup/run-upkeep.ts");
      await runPrune(archive, flags, deps);
    });
}

function registerKeygen(backup: Command, { print }: BackupDeps): void {
  backup
    .command("keygen")
    .description("write a private key to a new file, and print its public key")
    .argument("<file>", "file for the private key; it must not exist")
    .action(async (file: string) => {
      const { runKeygen } = await import("./backup/run-keygen.ts");
      await runKeygen(file, print);
    });
}

/** Adds the options that choose an archived moment. */
export function addMomentOptions(command: Command): Command {
  return withIdentity(command)
    .option("--time <time>", "the last moment up to this time, such as 2026-12-18T14:00Z")
    .option("--zxid <zxid>", "the moment after this transaction")
    .option("--before <zxid>", "the moment before this transaction")
    .option("--ensemble <name>", "which ensemble, if the archive has several");
}

function registerServe(backup: Command, deps: BackupDeps): void {
  const serve = backup
    .command("serve")
    .description("serve an archived moment to ZooKeeper clients, which can only read it")
    .argument("<archive>", ARCHIVE)
    .option("--host <address>", "address to listen on", "127.0.0.1")
    .option("--port <port>", "port to listen on; 0 takes any free one", "0");
  addMomentOptions(serve).action(async (archive: string, flags: ServeFlags) => {
    const { runServe } = await import("./backup/run-serve.ts");
    await runServe(archive, flags, deps);
  });
}

/** Adds the command with which the operator restores an `Ensemble`. */
function registerOffer(backup: Command, deps: BackupDeps): void {
  const offer = backup
    .command("offer")
    .description("offer restored data to members of an Ensemble (started by the operator)")
    .argument("<archive>", ARCHIVE)
    .argument("<folder>", "folder for the data while the command runs")
    .requiredOption("--token <token>", "the data is at http://<host>:<port>/<token>/")
    .option("--port <port>", "port to listen on", "8080")
    .option("--last-zxid <zxid>", "last transaction of the ensemble that the data replaces");
  addMomentOptions(offer).action(async (archive: string, folder: string, flags: OfferFlags) => {
    const { runOffer } = await import("./backup/run-offer.ts");
    await runOffer(archive, folder, flags, deps);
  });
}

function registerRestore(program: Command, deps: BackupDeps): void {
  const restore = program
    .command("restore")
    .description("write the data folder of a new server from an archive or a server's files")
    .argument("<archive>", `${ARCHIVE}; or the dataDir of a server`)
    .argument("<dataDir>", "dataDir of the new server, as in zoo.cfg; without data")
    .option("--data-log-dir <folder>", "dataLogDir of the server whose files are the source")
    .option("--key-file <file>", "keys that read a server's files, and encrypt the new folder")
    .option(...PROGRESS);
  addMomentOptions(restore).action(
    async (archive: string, dataDir: string, flags: RestoreFlags) => {
      const { runRestore } = await import("./backup/run-restore.ts");
      await runRestore(archive, dataDir, flags, deps);
    },
  );
}
