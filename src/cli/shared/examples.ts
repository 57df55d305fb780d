/** Examples of commands. They appear in `--help` and on the generated command reference. */
import type { Command } from "commander";

/** A command line without the program's name, and what it does. */
export type Example = readonly [line: string, meaning: string];

const examples = new WeakMap<Command, readonly Example[]>();

/** Adds examples to the help of a command. */
export function addExamples(command: Command, ...given: readonly Example[]): Command {
  examples.set(command, given);
  return command.addHelpText("after", () =>
    ["\nExamples:", ...formatExamples(command).map((line) => `  ${line}`)].join("\n"),
  );
}

/** Returns the examples of a command as lines of a shell script. */
export function formatExamples(command: Command): string[] {
  let program = command;
  while (program.parent !== null) program = program.parent;
  return (examples.get(command) ?? []).flatMap(([line, meaning]) => [
    `# ${meaning}`,
    `${program.name()} ${line}`,
  ]);
}
