/**
 * In the image, `zoo.cfg` refers to the file generated from environment variables. It is generated
 * on demand for commands run in a fresh container on a stopped server's volumes.
 */
import { existsSync } from "node:fs";
import { basename } from "node:path";
import type { Command } from "commander";
import type { Environment } from "../../system/index.ts";

/** Commands that take a server configuration: the option name, or null if positional. */
const CONFIG_OPTIONS: Readonly<Record<string, string | null>> = {
  recover: null,
  rejoin: null,
  reload: null,
  doctor: null,
  restore: "into",
  serve: "config",
};

const MUTATING_COMMANDS = ["recover", "rejoin", "restore"];

export async function findOwnConfig(command: Command, env: Environment): Promise<void> {
  const option = CONFIG_OPTIONS[command.name()];
  if (option === undefined || env["ENSEMBLE_IN_IMAGE"] !== "true") return;
  const given: unknown = option === null ? command.processedArgs[0] : command.opts()[option];
  if (typeof given !== "string" || existsSync(given)) return;
  if (!["zoo.cfg", "zookeeper.properties"].includes(basename(given))) return;
  const { isUsualFile, prepareForCommand } = await import("../../container/index.ts");
  if (!isUsualFile(given, env)) return;
  const file = await prepareForCommand(env, MUTATING_COMMANDS.includes(command.name()));
  if (option === null) command.processedArgs[0] = file;
  else command.setOptionValue(option, file);
}
