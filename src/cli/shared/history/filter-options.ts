/** The options that choose transactions: the same for log files, archives and `blame`. */
import { InvalidArgumentError, Option, type Command } from "commander";
import type { ChangeType } from "../../../wire/index.ts";
import { parseTime, type Clock } from "../../../base/index.ts";
import { pathProblem } from "../../../wire/index.ts";

const CHANGE_TYPES = [
  "create",
  "delete",
  "setData",
  "setACL",
  "reconfig",
  "createSession",
  "closeSession",
] as const satisfies readonly ChangeType[];

const HEADING = "Filter:";

/** Adds all options of `TxnFilter`. */
export function addFilterOptions(command: Command, clock: Clock): Command {
  const path = new Option("--path <path>", "only changes to this subtree");
  const type = new Option("--type <types>", "only these changes, separated by commas");
  command
    .addOption(path.argParser(parsePath).helpGroup(HEADING))
    .addOption(type.choices(CHANGE_TYPES).argParser(parseTypes).helpGroup(HEADING));
  return addOriginOptions(command, clock);
}

/** Adds the options that say when and by which session. */
export function addOriginOptions(command: Command, clock: Clock): Command {
  const readTime = (text: string): number => parseTimeArgument(text, clock.wallMs());
  const options = [
    new Option("--since <time>", "start time: 2026-12-18T14:00Z, or 2h for two hours ago"),
    new Option("--until <time>", "end time"),
  ];
  for (const option of options) command.addOption(option.argParser(readTime).helpGroup(HEADING));
  const session = new Option("--session <id>", "only this session's transactions");
  return command.addOption(session.argParser(parseSession).helpGroup(HEADING));
}

export function parsePath(text: string): string {
  const problem = pathProblem(text);
  if (problem === undefined) return text;
  throw new InvalidArgumentError(`Expected a znode path, such as /app: ${problem}.`);
}

function parseTimeArgument(text: string, nowMs: number): number {
  const time = parseTime(text, nowMs);
  if ("timeMs" in time) return time.timeMs;
  throw new InvalidArgumentError(`Expected ${time.expected}.`);
}

function parseTypes(text: string, earlier: readonly ChangeType[] = []): ChangeType[] {
  const types = text.split(",").map((word) => {
    const type = CHANGE_TYPES.find((name) => name.toLowerCase() === word.toLowerCase());
    if (type !== undefined) return type;
    throw new InvalidArgumentError(`Expected one or more of ${CHANGE_TYPES.join(", ")}.`);
  });
  return [...earlier, ...types];
}

/** Logs print a session's id in hexadecimal, and the admin server in decimal. */
function parseSession(text: string): bigint {
  if (/^(0x[0-9a-f]{1,16}|-?\d{1,19})$/iu.test(text)) return BigInt.asIntN(64, BigInt(text));
  throw new InvalidArgumentError("Expected a session id, such as 0x100a3c81f2e0004.");
}
