/** Observes the commands with their flags, and those of the shell. */
import type * as Idle from "../../../src/cli/idle-program.ts";
import { THERE, isSame, typesOf, type Facts, type Keeps } from "../support/facts.ts";
import { start } from "../support/running.ts";
import { load, outputOf, type Version } from "../support/version.ts";
import { describeCommand } from "./describe-command.ts";
import type { Site } from "./site.ts";

interface Words {
  readonly wordsMin: number;
  readonly wordsMax: number;
  readonly mandatory?: readonly string[];
}

export async function observeCommands(site: Site): Promise<Facts> {
  const facts = await readDefinitions(site.version);
  for (const [name, flags] of await readShellHelp(site)) {
    facts[`shell command ${name}`] = THERE;
    for (const flag of flags) facts[`shell command ${name} ${flag}`] = THERE;
  }
  typesOf("ensemble up --json: output", await readUpLine(site), facts);
  return facts;
}

/** Returns the line that tells a program that the ensemble serves. */
async function readUpLine({ version, folder }: Site): Promise<unknown> {
  const ports = ["client", "peer", "admin"].flatMap((kind) => [`--${kind}-port-base`, "0"]);
  const args = ["up", "--json", "--no-console", "--data-dir", "up", ...ports];
  await using up = await start(version, folder, args);
  return JSON.parse(await up.until(() => /^\{.*"connectionString".*\n/mu.exec(up.output())?.[0]));
}

/** A command may take more words than before, and may not demand more. */
export const keepsWord: Keeps = (recorded, later) => {
  if (typeof recorded !== "object") return isSame(recorded, later);
  const [was, is] = [recorded, later] as [Words, Words];
  const demandsMore = is.mandatory?.some((flag) => was.mandatory?.includes(flag) !== true) ?? false;
  return is.wordsMin <= was.wordsMin && is.wordsMax >= was.wordsMax && !demandsMore;
};

async function readDefinitions(version: Version): Promise<Facts> {
  const { createIdleProgram } = await load<typeof Idle>(version, "src/cli/idle-program.ts");
  return describeCommand(await createIdleProgram(), "ensemble");
}

async function readShellHelp({ version, server }: Site): Promise<[string, string[]][]> {
  const help = await outputOf(version, "shell", "-s", server.address, "--json", "help");
  const { commands } = JSON.parse(help) as {
    commands: { name: string; flags: { name: string }[] }[];
  };
  return commands.map(({ name, flags }) => [name, flags.map((flag) => flag.name)]);
}
