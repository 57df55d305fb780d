/** The options that several commands on archives share. */
import type { Command } from "commander";

export const ARCHIVE = "directory, or s3://, gs:// or azblob:// URL";

export const ENSEMBLE_OPTION = [
  "--ensemble <name>",
  "history to use, if the archive has several",
] as const;

export const SNAPSHOT_ONLY_OPTION = [
  "--snapshot-only",
  "use a server's latest snapshot even if no transaction log follows it",
] as const;

/** Adds the options with the credentials for a quorum port. */
export function withQuorumAccess(command: Command): Command {
  return command
    .option("--quorum-tls <file>", "file with ssl.quorum.* lines: TLS for a quorum port")
    .option("--quorum-config <file>", "zoo.cfg with the TLS and SASL settings for a quorum port");
}

/** Default archive name for an ensemble without an identity. */
export const UNNAMED = "zookeeper";

/** Adds the recovery target options. */
export function addRecoveryTargetOptions(command: Command): Command {
  return withIdentity(command)
    .option(...ENSEMBLE_OPTION)
    .optionsGroup("Recovery target:")
    .option("--time <time>", "recover to this point in time, such as 2026-12-18T14:00Z or 2h")
    .option("--zxid <zxid>", "recover up to and including this transaction")
    .option("--before <zxid>", "recover to just before this transaction")
    .option("--force", "continue past corruption and digest mismatches; report possible data loss")
    .optionsGroup("");
}

/** Adds the retention policy options. */
export function addRetentionOptions(command: Command): Command {
  return command
    .optionsGroup("Retention:")
    .option("--keep <duration>", "point-in-time recovery window, such as 90min, 7d or 6mo")
    .option("--keep-daily <count>", "number of daily base backups to retain")
    .option("--keep-weekly <count>", "number of weekly base backups to retain")
    .option("--keep-monthly <count>", "number of monthly base backups to retain")
    .option("--former <name>", "allow this retired history to expire; repeatable", collect)
    .option("--pin-file <file>", "list of base backups that never expire; read at each run")
    .optionsGroup("");
}

/** Adds the options of a command that takes the `dataDir` of a server in place of an archive. */
export function addServerFileOptions(
  command: Command,
  keys = "key file for a server's encrypted files",
): Command {
  return command
    .option("--data-log-dir <dir>", "dataLogDir of the source server")
    .option("--key-file <file>", keys);
}

/** Adds `--identity`, for commands that read the data. */
export function withIdentity(command: Command): Command {
  const description = "private key file for an encrypted archive; repeatable";
  return command.option("--identity <file>", description, collect);
}

/** Adds `--recipient`, for commands that write data. */
export function withRecipient(command: Command): Command {
  const description = "encrypt for this public key, or for those in this file; repeatable";
  return command.option("--recipient <key>", description, collect);
}

/** Adds `--recipient` and its alternative, for commands that archive a server's data. */
export function withEncryption(command: Command): Command {
  const description = "do not encrypt, although the servers are encrypted at rest";
  return withRecipient(command).option("--allow-plaintext", description);
}

function collect(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value];
}
