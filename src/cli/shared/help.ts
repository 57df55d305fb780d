/** The layout of `--help`: commands in groups, in the order in which a new user needs them. */
import { Help, type Command, type Option } from "commander";

/** The order of the groups of commands, and of options. Other headings come in between. */
const FIRST = ["Options:", "Run:", "Inspect:", "Data:", "Scripts:", "Backup:"];
const LAST = ["Server:", "Output:", "Access:", "Access (source):", "Access (target):"];

/** Sets the layout for a program, and for the commands that are added to it later. */
export function layOutHelp(program: Command): Command {
  return program.configureHelp({
    // Without arguments, most descriptions fit on one line.
    subcommandTerm: (command) => command.name(),
    groupItems: <Item extends Command | Option>(
      all: Item[],
      visible: Item[],
      headingOf: (item: Item) => string,
    ) => {
      const groups = [...new Help().groupItems(all, visible, headingOf)];
      return new Map(groups.sort(([left], [right]) => rankOf(left) - rankOf(right)));
    },
  });
}

function rankOf(heading: string): number {
  return FIRST.includes(heading)
    ? FIRST.indexOf(heading) - FIRST.length
    : LAST.indexOf(heading) + 1;
}
