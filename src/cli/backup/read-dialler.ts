/**
 * The options `--quorum-tls` and `--quorum-config`: an archiver connects to quorum ports with TLS
 * or SASL, as a server does.
 */
import type { QuorumDialler } from "../../backup/index.ts";
import {
  ConfigError,
  parseGuestSettings,
  parseQuorumTls,
  readLaunch,
  readTextFile,
  type GuestSettings,
} from "../../config/index.ts";
import type { Environment } from "../../system/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import type { Output } from "../shared/output/output.ts";
import { printingLogger } from "../shared/printing-logger.ts";

export interface DiallerFlags {
  readonly quorumTls?: string;
  readonly quorumConfig?: string;
}

/**
 * Returns undefined without these options. With both, the certificate is that of `--quorum-tls`.
 *
 * @throws ConfigError when a file or one of its stores cannot be used.
 */
export async function readDialler(
  { quorumTls, quorumConfig }: DiallerFlags,
  { clock, env }: Pick<CommandDeps, "clock" | "env">,
  output: Pick<Output, "remark">,
): Promise<QuorumDialler | undefined> {
  if ((quorumTls ?? quorumConfig) === undefined) return undefined;
  let settings: GuestSettings = { tls: null, sasl: null };
  if (quorumConfig !== undefined) settings = readConfig(quorumConfig, env);
  if (quorumTls !== undefined) {
    const text = readFile(quorumTls, "a file with ssl.quorum.* lines");
    settings = { ...settings, tls: parseQuorumTls(text, quorumTls) };
  }
  const { openGuestDialler } = await import("../../server/index.ts");
  const dial = await openGuestDialler(settings, clock, printingLogger(output));
  return { hasTls: settings.tls !== null, logsIn: settings.sasl !== null, dial };
}

function readConfig(file: string, env: Environment): GuestSettings {
  const text = readFile(file, "an existing configuration file");
  return parseGuestSettings(text, file, readTextFile, readLaunch(file, env));
}

function readFile(file: string, expected: string): string {
  const text = readTextFile(file, "properties");
  if (text === null) throw new ConfigError({ file, expected });
  return text;
}
