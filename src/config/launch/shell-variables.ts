/**
 * Works out the variables that a shell script sets, without running it. It follows assignments,
 * quotes and references to variables. What only a shell could tell, such as the output of a command
 * or an assignment under a condition, stays in the value as text with the mark `UNKNOWN`.
 */
import { dirname, resolve } from "node:path";
import { ConfigError } from "../config-error.ts";
import { generalWarning, type ConfigWarning } from "../config-warning.ts";
import type { ReadTextFile } from "../read-text-file.ts";
import { findCarriageReturn, findMisplacedSpace } from "./script-mistakes.ts";

/** Marks a word whose value is not known. No real value has this character. */
export const UNKNOWN = "\0";

/** Marks a part whose text is not even in the script, such as the output of a command. */
export const COMPUTED_PART = `${UNKNOWN}\uffff`;

/** Stands for white space in a value that is not known, which so stays one word. */
export const GAP = `${UNKNOWN}\ufffe`;

const VALUE_LENGTH_MAX = 65_536;
const INCLUDES_MAX = 64;

/** Text in parentheses, which nest up to three deep, as in `$(($(nproc) * 2))`. */
export const PARENTHESES = String.raw`\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)`;
const COMPUTED = String.raw`\x60[^\x60]*\x60|[$]${PARENTHESES}|\$\{[^{}]*\}`;
/** A computed part has quotes of its own, as in `"$(dirname "$0")"`. */
const QUOTED = String.raw`'[^']*'|"(?:\\.|${COMPUTED}|(?!${COMPUTED})[^"\\])*"`;
const TOKEN = new RegExp(
  String.raw`\\\n|#[^\n]*|(&&|\|\||[;&|()\n])|((?:${QUOTED}|${COMPUTED}|\\.|[^\s;&|()])+)`,
  "gsu",
);
const IN_QUOTES = new RegExp(String.raw`\\[$\x60"\\\n]|${COMPUTED}|\$\w*`, "gsu");
const IN_WORD = new RegExp(String.raw`${QUOTED}|\\.|${COMPUTED}|\$\w*|["'\x60]`, "gsu");
const ASSIGNMENT = /^([A-Za-z_]\w*)(\+?)=(.*)$/su;
const DEFAULT_ASSIGNMENT = /^"?\$\{([A-Za-z_]\w*):?=(.*)\}"?$/su;
const REFERENCE = /^\$\{?([A-Za-z_]\w*)(?::?-([^'}]*))?\}?$/su;

const OPENERS: readonly string[] = ["if", "case", "for", "while", "until", "{"];
const CLOSERS: readonly string[] = ["fi", "esac", "done", "}"];
const BEFORE_COMMAND =
  /^(?:if|elif|while|until|!|then|else|do|\{|export|local|readonly|declare|typeset|-\w+)$/u;
const READS_VARIABLES = /^(?:read|mapfile|readarray)$/u;
const SETS_NOTHING = /^(?:echo|printf|test|\[\[?)$/u;
/** Not the output of a command, as in `. <(command)` and `command | . /dev/stdin`. */
const PLAIN_PATH = /^(?![<~]|\/dev\/(?:stdin|fd\/))[^\0]+$/u;

/** After these, a line may be no command, may never run, or may have other rules for quotes. */
const ENDS_CERTAINTY = /<<|\$'|^(?:return|exit)$/u;

interface Statement {
  /** The offset of its first word. */
  readonly at: number;
  /** What follows its last word, such as `||`. */
  readonly separator: string;
  readonly words: readonly string[];
  readonly isConditional: boolean;
}

export class ShellVariables {
  /** The variables that scripts have set, each with the last script that did. */
  readonly assigned = new Map<string, { readonly value: string; readonly file: string }>();
  /** The other commands of the scripts. They may set variables too, as `eval` does. */
  readonly commands: { readonly text: string; readonly file: string }[] = [];
  /** The files that scripts include. Their assignments count as conditional. */
  readonly includes: { readonly path: string; readonly file: string }[] = [];
  /** The commands that may set any variable, to a value that no script shows. */
  readonly unclear: { readonly command: string; readonly file: string }[] = [];
  /** The lines at which a shell would fail. */
  readonly errors: ConfigError[] = [];
  readonly warnings: ConfigWarning[] = [];
  readonly #inherited: (name: string) => string | undefined;
  readonly #readFile: ReadTextFile;

  constructor(inherited: (name: string) => string | undefined, readFile: ReadTextFile) {
    this.#inherited = inherited;
    this.#readFile = readFile;
  }

  /** Follows a script, if it exists. */
  follow(file: string, isIncluded = false): void {
    const text = this.#readFile(file) ?? "";
    for (const { message } of findCarriageReturn(file, text)) {
      this.warnings.push(generalWarning("launcher", `${message}: zkServer.sh refuses this script`));
    }
    let isCertain = true;
    for (const statement of splitStatements(text)) {
      const { words } = statement;
      const isConditional = isIncluded || statement.isConditional;
      isCertain &&= !words.some((word) => ENDS_CERTAINTY.test(word));
      const expected = isCertain && !isConditional ? this.#findMistake(statement) : null;
      if (expected !== null) {
        const line = text.slice(0, statement.at).split("\n").length;
        this.errors.push(new ConfigError({ file, line, expected }));
      }
      const start = words.findIndex((word) => !BEFORE_COMMAND.test(word));
      const command = start < 0 ? [] : words.slice(start);
      const [first = "", ...rest] = command;
      if (first === "." || first === "source") this.#include(rest[0] ?? "", file);
      if (first === "unset" && !isConditional) for (const name of rest) this.assigned.delete(name);
      if (first === "eval" || words.includes("export")) this.#checkEvaluated(words, file);
      if (ASSIGNMENT.test(first) || words.includes("export")) {
        for (const word of words) this.#assign(word, file, isConditional);
      } else if (!SETS_NOTHING.test(first)) {
        this.commands.push({ text: words.join(" "), file });
      }
      for (const word of assignmentsOf(command)) this.#assign(word, file, true);
      for (const name of namesFilledBy(command)) this.#assignComputed(name, file);
    }
  }

  /** Returns what a shell would expect instead, if it certainly fails at a statement. */
  #findMistake({ words, separator }: Statement): string | null {
    const parts = words.flatMap((word) => word.match(IN_WORD) ?? []);
    if (parts.includes('"') || parts.includes("'")) return "a closing quote";
    const [first, word = ""] = words;
    if (first !== "." && first !== "source") return findMisplacedSpace(words);
    const path = this.#expand(word, IN_WORD);
    const isGuarded = words.length > 2 || separator === "||" || separator === "&&";
    const isNeeded = !isGuarded && path.startsWith("/") && PLAIN_PATH.test(path);
    return isNeeded && this.#readFile(path) === null ? "the included file to exist" : null;
  }

  #include(word: string, file: string): void {
    const path = this.#expand(word.replace(/^~(?=\/)/u, "$HOME"), IN_WORD);
    if (!PLAIN_PATH.test(path) || this.includes.length >= INCLUDES_MAX) {
      this.unclear.push({ command: `. ${word}`, file });
      return;
    }
    this.includes.push({ path, file });
    this.follow(resolve(dirname(file), path), true);
  }

  /** Notes the likes of `eval "$(command)"` and `export $(command)`. */
  #checkEvaluated(words: readonly string[], file: string): void {
    const command = words.includes("eval") ? "eval" : "export";
    const evaluated = words.filter((word) => command === "eval" || !ASSIGNMENT.test(word));
    const isComputed = (word: string): boolean =>
      this.#expand(word, IN_WORD).includes(COMPUTED_PART);
    if (evaluated.some(isComputed)) this.unclear.push({ command, file });
  }

  #assignComputed(name: string, file: string): void {
    if (/^\w+$/u.test(name)) this.assigned.set(name, { value: COMPUTED_PART, file });
  }

  #assign(word: string, file: string, isConditional: boolean): void {
    const [, name, plus, text = ""] = ASSIGNMENT.exec(word) ?? [];
    if (name === undefined) return;
    const before = this.#valueOf(name) ?? "";
    let value = (plus === "+" ? before : "") + this.#expand(text, IN_WORD);
    if (isConditional) {
      // Flags that were certain before stay words of their own.
      const isList = /^\s*-/u.test(before);
      value = isList
        ? `${before} ${unknown(value)}`
        : unknown(before === "" ? value : `${before} ${value}`);
    }
    if (value.length > VALUE_LENGTH_MAX) value = COMPUTED_PART;
    this.assigned.set(name, { value, file });
  }

  #valueOf(name: string): string | undefined {
    return this.assigned.get(name)?.value ?? this.#inherited(name);
  }

  #expand(text: string, parts: RegExp): string {
    let room = VALUE_LENGTH_MAX;
    return text.replaceAll(parts, (part) => {
      const value = room < 0 ? COMPUTED_PART : this.#expandPart(part);
      room -= value.length;
      return value;
    });
  }

  #expandPart(part: string): string {
    if (part.length === 1) return COMPUTED_PART;
    if (part.startsWith("'")) return part.slice(1, -1);
    if (part.startsWith('"')) return this.#expand(part.slice(1, -1), IN_QUOTES);
    if (part.startsWith("\\")) return part === "\\\n" ? "" : part.slice(1);
    const [, name, fallback] = REFERENCE.exec(part) ?? [];
    const value = name === undefined ? undefined : this.#valueOf(name);
    if (fallback !== undefined && (value ?? "") === "") {
      return this.#expand(fallback, fallback.includes('"') ? IN_WORD : IN_QUOTES);
    }
    // A launcher may set further variables before it reads the script, but none with flags.
    return value ?? (name === undefined ? COMPUTED_PART : "") + unknown(part);
  }
}

function unknown(text: string): string {
  return UNKNOWN + text.replaceAll(/\s/gu, GAP);
}

/** Returns what `for NAME in WORDS` and `: ${NAME:=TEXT}` may do, as assignments. */
function assignmentsOf([first, ...rest]: readonly string[]): string[] {
  if (first === "for") return [`${rest[0] ?? ""}=${rest.slice(2).join("\\ ")}`];
  const defaults = first === ":" ? rest.filter((word) => DEFAULT_ASSIGNMENT.test(word)) : [];
  return defaults.map((word) => word.replace(DEFAULT_ASSIGNMENT, "$1=$2"));
}

/** Returns the words that may name a variable which `read` or `printf -v` fills. */
function namesFilledBy(command: readonly string[]): string[] {
  const [first = "", ...rest] = command.filter((word) => !ASSIGNMENT.test(word));
  if (READS_VARIABLES.test(first)) return [...rest, "REPLY", "MAPFILE"];
  return first === "printf" && rest[0] === "-v" ? rest.slice(1, 2) : [];
}

function* splitStatements(text: string): Generator<Statement> {
  let words: string[] = [];
  let depth = 0;
  let isChained = false;
  let at = 0;
  for (const { 1: separator, 2: word, index } of `${text}\n`.matchAll(TOKEN)) {
    if (words.length === 0) at = index;
    if (word !== undefined) words.push(word);
    if (separator === undefined) continue;
    const [first = "", second = ""] = words;
    const keyword = ["then", "else", "do"].includes(first) ? second : first;
    if (OPENERS.includes(keyword) || (first === "function" && words.includes("{"))) depth += 1;
    else if (CLOSERS.includes(keyword)) depth = Math.max(0, depth - 1);
    if (words.length > 0) {
      yield { at, separator, words, isConditional: depth > 0 || isChained };
      isChained = false;
    }
    isChained ||= separator === "&&" || separator === "||";
    words = [];
  }
}
