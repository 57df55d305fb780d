/** What holds for every command of the program. A new command is checked without a new test. */
import { CommanderError, type Command } from "commander";
import { describe, expect, test } from "vitest";
import { createIdleProgram } from "../../src/cli/idle-program.ts";
import { formatExamples } from "../../src/cli/shared/examples.ts";

function allBelow(command: Command): Command[] {
  return command.commands.flatMap((each) => [each, ...allBelow(each)]);
}

function nameOf(command: Command): string {
  return command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`;
}

/** Returns the words of the first command of a line, as a shell passes them. */
function wordsOf(line: string): string[] {
  const words = line.match(/(?:[^\s'"]+|'[^']*'|"[^"]*")+/gu) ?? [];
  const end = words.findIndex((word) => /^(\d?[<>]|[|&;])/u.test(word));
  return words
    .slice(0, end === -1 ? undefined : end)
    .map((word) => word.replace(/'([^']*)'|"([^"]*)"/gu, "$1$2"));
}

/** Parses a command line. Returns the command that would run, or the parser's complaint. */
async function parse(words: readonly string[]): Promise<{ text: string; exitCode?: number }> {
  const program = await createIdleProgram(words);
  let text = "";
  for (const command of [program, ...allBelow(program)]) {
    const write = (more: string): void => void (text += more);
    command.configureOutput({ writeOut: write, writeErr: write });
  }
  const parsed = new Error("The action would run now");
  program.hook("preAction", (_, command) => {
    text = nameOf(command);
    throw parsed;
  });
  const error = await program.parseAsync(words, { from: "user" }).catch((each: unknown) => each);
  if (error instanceof CommanderError) return { text, exitCode: error.exitCode };
  if (error !== parsed) throw error;
  return { text };
}

const commands = allBelow(await createIdleProgram()).filter(
  (each) => !each.name().startsWith("__"),
);

describe.each(commands.map((command) => [nameOf(command), command] as const))(
  "%s",
  (name, command) => {
    const examples = formatExamples(command).filter((line) => !line.startsWith("#"));

    test("has an example (see addExamples), which --help prints", async () => {
      expect(examples).not.toEqual([]);
      const { text, exitCode } = await parse([...name.split(" ").slice(1), "--help"]);
      expect(text).toContain(examples[0]);
      expect(exitCode).toBe(0);
    });

    test.each(examples)("accepts: %s", async (line) => {
      const { text, exitCode } = await parse(wordsOf(line).slice(1));
      expect(text.slice(0, name.length), text).toBe(name);
      expect(exitCode, text).toBeUndefined();
    });
  },
);

test("--help has the commands in groups, without those that only the operator runs", async () => {
  const { text } = await parse(["--help"]);
  const headings = text.match(/^\w+:$/gmu) ?? [];
  const order = [
    "Options:",
    "Run:",
    "Inspect:",
    "Data:",
    "Scripts:",
    "Backup:",
    "Other:",
    "Examples:",
  ];
  expect(headings).toEqual(order.filter((heading) => headings.some((each) => each === heading)));
  expect(text).toMatch(/^Run:\n {2}up /mu);
  expect(text).not.toMatch(/^ {2}(member|operator|__complete)\b/mu);
});

test.each([
  [["bakcup"], 2, "Did you mean backup?"],
  [["stop"], 2, "press Ctrl-C in 'ensemble up'"],
  [["backup", "restore"], 2, "run 'ensemble restore'"],
  [["backup", "list"], 2, "missing required argument 'archive'"],
  [["up", "--client-port-base", "x"], 2, "Expected a port"],
  [["import", "-", "--only-missing", "--delete-extra"], 2, "cannot be used with"],
  [["blame", "/backups", "app"], 2, "Expected a znode path"],
  [["inspect", "log"], 1, "missing required argument 'file'"],
  [["inspect", "log", "x", "--since", "yesterday"], 1, "or a duration such as 2h"],
])("the mistake in %j exits with %i", async (words, exitCode, message) => {
  expect(await parse(words)).toEqual({
    exitCode,
    text: expect.stringContaining(message) as string,
  });
});

test("etcdctl's 'member list' points to status", async () => {
  expect((await parse(["member", "list"])).text).toContain("run 'ensemble status'");
});
