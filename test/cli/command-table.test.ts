/** A command line loads only its own command, which must be the same as among all. */
import type { Command } from "commander";
import { expect, test } from "vitest";
import { createIdleProgram } from "../../src/cli/idle-program.ts";

const whole = await createIdleProgram();

const namesOf = ({ commands }: Command): string[] => commands.map((command) => command.name());

/** Returns the help of a command, and of all below it. */
function helpOf(command: Command): string[] {
  let text = "";
  command.configureOutput({ writeOut: (more) => void (text += more) }).outputHelp();
  return [text, ...command.commands.flatMap(helpOf)];
}

test.each(namesOf(whole).filter((name) => name !== "__complete"))(
  "%s is defined with at most three others, and has its whole help",
  async (name) => {
    const program = await createIdleProgram([name]);
    const helpIn = ({ commands }: Command): string[] =>
      commands.filter((command) => command.name() === name).flatMap(helpOf);
    expect(helpIn(program)).toEqual(helpIn(whole));
    expect(program.commands.length, namesOf(program).join()).toBeLessThanOrEqual(4);
  },
);

test.each(["--version", "-V"])("%s defines no other command", async (flag) => {
  expect(namesOf(await createIdleProgram([flag]))).toEqual(["version"]);
});

test.each(["--help", "help shell", "__complete shell", "shel", "-- shell", "get /shell"])(
  "'%s' gets all commands",
  async (line) => {
    expect(namesOf(await createIdleProgram(line.split(" ")))).toEqual(namesOf(whole));
  },
);
