/** Finds out what a partly typed command line expects next. */
import type { Argument, Command, Option } from "commander";

export interface CompletionContext {
  /** The innermost command that the words name. Its options have the values of the words. */
  readonly command: Command;
  /** The words that are no options of the command. */
  readonly operands: readonly string[];
  /** The option whose value comes next. */
  readonly option: Option | undefined;
  /** The argument that comes next otherwise. */
  readonly argument: Argument | undefined;
}

/**
 * @param words the complete words, without the program's name.
 * @throws CommanderError when the parser refuses one of them.
 */
export function findContext(program: Command, words: readonly string[]): CompletionContext {
  // The parser refuses an option whose value is still missing.
  const flag = words.at(-1)?.startsWith("-") === true ? words.slice(-1) : [];
  let command = program;
  let operands = words.slice(0, words.length - flag.length);
  for (;;) {
    const parsed = command.parseOptions(operands);
    operands = [...parsed.operands, ...parsed.unknown];
    const below = command.commands.find((each) => each.name() === operands[0]);
    if (below === undefined) break;
    [command, operands] = [below, operands.slice(1)];
  }
  const { registeredArguments: all } = command;
  const argument = all[operands.length] ?? all.find(({ variadic }) => variadic);
  const option = commandOptions(command).find(
    ({ short, long, required }) => required && [short, long].includes(flag[0] ?? ""),
  );
  return { command, operands: operands.length > 0 ? [...operands, ...flag] : [], option, argument };
}

/** Returns the options that the help of a command lists. */
export function commandOptions(command: Command): Option[] {
  return command.createHelp().visibleOptions(command);
}
