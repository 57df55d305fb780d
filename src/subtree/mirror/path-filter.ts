/**
 * Chooses the nodes to copy. A pattern is a path below the root. It stands for the nodes that match
 * it and for everything below them. A star matches a part of one name, and two stars match any
 * number of levels.
 */
import { MirrorError } from "./mirror-error.ts";

const ANY_LEVELS = "**";

type Pattern = readonly string[];

export class PathFilter {
  readonly #includes: readonly Pattern[];
  readonly #excludes: readonly Pattern[];

  /** @throws MirrorError `usage` for a malformed pattern. */
  constructor(includes: readonly string[], excludes: readonly string[]) {
    this.#includes = includes.map((text) => parsePattern("--include", text));
    this.#excludes = excludes.map((text) => parsePattern("--exclude", text));
  }

  get hasAll(): boolean {
    return this.#includes.length + this.#excludes.length === 0;
  }

  /** Whether the node is copied. The nodes on the way to an included one are copied, too. */
  has(subpath: string): boolean {
    if (subpath === "") return true;
    const names = subpath.split("/").slice(1);
    if (this.#excludes.some((pattern) => covers(pattern, names))) return false;
    if (this.#includes.length === 0) return true;
    return this.#includes.some((pattern) => covers(pattern.slice(0, names.length), names));
  }
}

function parsePattern(option: string, text: string): Pattern {
  const refuse = (expected: string): never => {
    throw new MirrorError("usage", `${option} is '${text}': expected ${expected}`);
  };
  if (!/^(\/[^/]+)+$/u.test(text)) refuse("a path below the source's root, such as /jobs/*/log");
  const pattern = text.split("/").slice(1);
  if (option === "--include" && pattern.includes(ANY_LEVELS)) {
    refuse("a pattern without '**', which would make every znode a possible ancestor of a match");
  }
  return pattern;
}

/** Whether the pattern matches the first of these names. */
function covers([first, ...rest]: Pattern, names: readonly string[]): boolean {
  if (first === undefined) return true;
  if (first === ANY_LEVELS) return names.some((_, at) => covers(rest, names.slice(at)));
  return names[0] !== undefined && matches(first, names[0]) && covers(rest, names.slice(1));
}

function matches(pattern: string, name: string): boolean {
  const [head = "", ...parts] = pattern.split("*");
  const tail = parts.pop();
  if (tail === undefined) return name === head;
  let end = head.length;
  for (const part of parts) {
    const at = name.indexOf(part, end);
    if (at < 0) return false;
    end = at + part.length;
  }
  return name.startsWith(head) && name.slice(end).endsWith(tail);
}
