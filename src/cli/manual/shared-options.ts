/** Finds the options and arguments that several commands have, so that each is described once. */
import type { Command, Option } from "commander";
import { code, row, table } from "./markdown.ts";

/** An argument or an option of a command. */
interface Entry {
  /** The long flag, or the name of the argument. */
  readonly name: string;
  readonly row: string;
  readonly option?: Option;
}

/** The entries under one heading of the help. */
interface Group {
  readonly heading: string;
  readonly entries: readonly Entry[];
}

/** What a command's section says about its arguments and options. */
interface Listing {
  /** The rows of its own table. */
  readonly rows: string[];
  /** Links to the shared groups that it has in full. */
  readonly groups: string[];
  /** Links to single shared entries. */
  readonly singles: string[];
}

const OWN = "Options";
const OTHER = "Other";
/** An entry outside the shared groups is described once if so many commands have it. */
const USES_MIN = 3;

export class SharedOptions {
  /** The usual entries of each shared heading. */
  readonly #shared = new Map<string, readonly Entry[]>();

  constructor(commands: readonly Command[]) {
    const groups = commands.flatMap(groupsOf);
    const named = groups.filter(({ heading }) => heading !== OWN && !prefixOf(heading));
    for (const { heading, entries } of repeated(named, 2, (each) => textOf(each.entries))) {
      if (!this.#shared.has(heading)) this.#shared.set(heading, entries);
    }
    // A name has one shared meaning: that of its group, or else its most frequent one.
    const names = new Set([...this.#shared.values()].flat().map(({ name }) => name));
    const loose = groups.flatMap(({ heading, entries }) => (prefixOf(heading) ? [] : entries));
    const others: Entry[] = [];
    for (const entry of repeated(loose, USES_MIN, (each) => each.row)) {
      if (!names.has(entry.name)) others.push(entry);
      names.add(entry.name);
    }
    others.sort((left, right) => left.name.localeCompare(right.name, "en"));
    this.#shared.set(OTHER, others);
  }

  /** Returns a section for each shared heading. */
  describe(): string {
    return [...this.#shared]
      .map(([heading, entries]) => {
        const rows = entries.map((each) => each.row);
        return `### ${heading} options\n\n${table(["Option", "Meaning"], rows)}`;
      })
      .join("\n\n");
  }

  list(command: Command): Listing {
    const listing: Listing = { rows: [], groups: [], singles: [] };
    for (const { heading, entries } of groupsOf(command)) {
      const prefix = prefixOf(heading);
      const usual = this.#shared.get(heading);
      if (prefix !== undefined) {
        listing.groups.push(`${linkTo(heading)} with the prefix \`--${prefix}-\``);
      } else if (usual?.every((each) => entries.some((own) => isSameOption(own, each))) === true) {
        const known = entries.filter((own) => usual.some((each) => isSameOption(own, each)));
        listing.groups.push(`${linkTo(heading)}${describeDefaults(known, usual)}`);
        this.#add(
          listing,
          entries.filter((own) => !known.includes(own)),
        );
      } else {
        if (heading !== OWN && usual === undefined) listing.rows.push(row(`${heading}:`, ""));
        this.#add(listing, entries);
      }
    }
    return listing;
  }

  #add({ rows, singles }: Listing, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const home = [...this.#shared].find(([, all]) => all.some((each) => each.row === entry.row));
      if (home === undefined) rows.push(entry.row);
      else singles.push(linkTo(home[0], code(entry.name)));
    }
  }
}

/** Returns one of each set of at least `min` equal items, the most frequent first. */
function repeated<Item>(
  items: readonly Item[],
  min: number,
  keyOf: (item: Item) => string,
): Item[] {
  return [...Map.groupBy(items, keyOf).values()]
    .filter(({ length }) => length >= min)
    .sort((left, right) => right.length - left.length)
    .flatMap((alike) => alike.slice(0, 1));
}

function textOf(entries: readonly Entry[]): string {
  return entries.map((each) => each.row).join("\n");
}

/** Whether two options differ at most in their defaults. */
function isSameOption({ option: left }: Entry, { option: right }: Entry): boolean {
  return left?.flags === right?.flags && left?.description === right?.description;
}

/** Names the defaults in which a command differs from a shared group. */
function describeDefaults(own: readonly Entry[], usual: readonly Entry[]): string {
  const defaults = own
    .filter((entry) => !usual.some((each) => each.row === entry.row))
    .map(({ name, option }) => code(`${name} ${String(option?.defaultValue)}`));
  return defaults.length === 0 ? "" : ` (by default ${defaults.join(", ")})`;
}

function linkTo(heading: string, text?: string): string {
  const title = heading.replace(/ \(.*/u, "").toLowerCase();
  return `[${text ?? title}](#${title.replaceAll(" ", "-")}-options)`;
}

/** Returns the arguments, and then the options by their headings. */
function groupsOf(command: Command): Group[] {
  const help = command.createHelp();
  const headingOf = ({ helpGroupHeading = OWN }: Option): string => helpGroupHeading;
  const options = command.options.filter(({ hidden }) => !hidden);
  const operands = command.registeredArguments.map((each) => ({
    name: each.name(),
    row: row(code(each.name()), help.argumentDescription(each)),
  }));
  const groups = [...Map.groupBy(options, headingOf)].map(([heading, members]) => ({
    heading: heading.replace(/:$/u, ""),
    entries: members.map((option) => ({
      name: option.long ?? option.flags.replace(/ .*/u, ""),
      row: row(code(option.flags), help.optionDescription(option)),
      option,
    })),
  }));
  return [{ heading: OWN, entries: operands }, ...groups];
}

/** Returns "source" for the heading "Access (source)". */
function prefixOf(heading: string): string | undefined {
  return /\((\w+)\)$/u.exec(heading)?.[1];
}
