/** Describes the commands of a program in Markdown, from the definitions that `--help` prints. */
import type { Command } from "commander";
import { formatExamples } from "../shared/examples.ts";
import { listCommands } from "../shell/command-list.ts";
import { code, escape, row, table } from "./markdown.ts";
import { SharedOptions } from "./shared-options.ts";

/** What several commands have appears only once. */
export class CommandManual {
  /** Every command, except one that repeats another. */
  readonly #commands: readonly Command[];
  readonly #options: SharedOptions;
  /** For each note of the help that the page has elsewhere, the sentence that refers to it. */
  readonly #references = new Map([
    [listCommands().join("\n"), "See the [commands of the shell](#commands-of-the-shell)."],
  ]);

  constructor(program: Command) {
    const all = commandsBelow(program).sort(
      (left, right) => namesOf(left).length - namesOf(right).length,
    );
    this.#commands = all.filter((each) => all.find((one) => isSameCommand(one, each)) === each);
    this.#options = new SharedOptions(this.#commands);
  }

  /** Returns a section for each of the commands, and for each one below them. */
  describe(commands: readonly Command[]): string {
    return commands
      .flatMap((each) => [each, ...commandsBelow(each)])
      .flatMap((each) => [`### ${namesOf(each).join(" ")}`, ...this.#describeCommand(each)])
      .join("\n\n");
  }

  /** Returns a section for each shared group of options. */
  describeShared(): string {
    return this.#options.describe();
  }

  #describeCommand(command: Command): string[] {
    const original = this.#commands.find((each) => isSameCommand(each, command)) ?? command;
    if (original !== command) return [`The same as ${linkTo(original)}.`];
    const { rows, groups, singles } = this.#options.list(command);
    const links = [...singles, ...groups];
    const description = command.description().replace(/^./u, (first) => first.toUpperCase());
    return [
      escape(description.endsWith(".") ? description : `${description}.`),
      code(`${namesOf(command).join(" ")} ${command.usage()}`),
      ...(rows.length === 0 ? [] : [table(["Parameter", "Meaning"], rows)]),
      ...(links.length === 0 ? [] : [`Shared options: ${links.join(", ")}.`]),
      ...this.#describeNotes(command),
      ["```sh", ...formatExamples(command), "```"].join("\n"),
    ];
  }

  #describeNotes(command: Command): string[] {
    const notes = notesOf(command);
    if (notes === "") return [];
    const reference = this.#references.get(notes);
    if (reference !== undefined) return [reference];
    const [title = ""] = notes.split("\n");
    this.#references.set(notes, `${title} as for ${linkTo(command)}.`);
    return [["```text", notes, "```"].join("\n")];
  }
}

/** Returns the commands that the help lists, in its order. */
export function listedCommands(parent: Command): Command[] {
  const help = parent.createHelp();
  const listed = help.visibleCommands(parent).filter((each) => parent.commands.includes(each));
  return [...help.groupItems(listed, listed, (each) => each.helpGroup()).values()].flat();
}

/** Returns a link for each command that the help lists. */
export function linkCommands(parent: Command): string[] {
  return listedCommands(parent).map((each) => linkTo(each, each.name()));
}

/** Returns a table with a line and a link for each command that the help lists. */
export function describeOverview(parent: Command): string {
  const rows = listedCommands(parent).map((each) => {
    const link = linkTo(each, each.name());
    return row(each.helpGroup().replace(":", ""), link, each.summary() || each.description());
  });
  return table(["Group", "Command", "Purpose"], rows);
}

function commandsBelow(command: Command): Command[] {
  return command.commands.flatMap((each) => [each, ...commandsBelow(each)]);
}

function namesOf(command: Command): string[] {
  return [...(command.parent === null ? [] : namesOf(command.parent)), command.name()];
}

function linkTo(command: Command, text = code(namesOf(command).join(" "))): string {
  return `[${text}](#${namesOf(command).join("-")})`;
}

/** Whether one command is offered under two parents. */
function isSameCommand(left: Command, right: Command): boolean {
  const helpOf = (each: Command): string => each.helpInformation().replace(/^Usage: .*/u, "");
  return left.name() === right.name() && helpOf(left) === helpOf(right);
}

/** Returns the text that the help has between the options and the examples. */
function notesOf(command: Command): string {
  let text = "";
  command.configureOutput({ writeOut: (more) => (text += more) }).outputHelp();
  const examples = ["Examples:", ...formatExamples(command)].join("\n  ");
  return text.slice(command.helpInformation().length).replace(examples, "").trim();
}
