/**
 * Typed access to the entries of a configuration file. Each getter finds the entry, and reads its
 * text and checks its range as the table of keys specifies. A getter takes only the keys of its
 * kind, and its result can be null only if the key has no fixed default, except that of `text()`.
 */
import { assertDefined } from "../../base/index.ts";
import { ConfigError } from "../config-error.ts";
import { findConfigKey, type ConfigKey } from "../keys/index.ts";
import type { BooleanKey, ChoiceKey, Choices, FamilyName, IntegerKey } from "../keys/key-types.ts";
import type { KeyName, KeyWithDefault, NumberKey, TextKey } from "../keys/key-types.ts";
import { showEntry } from "../shown-entries.ts";
import type { Property } from "./properties.ts";
import type { WarningCode, ConfigWarning } from "../config-warning.ts";

const INTEGER_MAX = 0x7fffffff;

/** The place where a key is set. */
export interface ConfigPlace {
  readonly file: string;
  /** Absent when the key is not set on a line. */
  readonly line?: number;
  readonly key: string;
}

/** The entries of one file, by their names in the table of keys. */
export class ConfigValues {
  readonly #file: string;
  readonly #entries = new Map<string, Property>();
  readonly #misspelt = new Map<string, Property>();
  readonly #systemProperties: ReadonlyMap<string, string>;
  /** The flags, as `-Dname`, that `systemProperty` was asked for or that have their own warning. */
  readonly insertedFlags = new Set<string>();

  constructor(file: string, systemProperties: readonly Property[] = []) {
    this.#file = file;
    this.#systemProperties = new Map(systemProperties.map(({ key, value }) => [key, value]));
  }

  /** Returns a Java system property of any name, for a file that refers to it. */
  systemProperty(name: string): string | undefined {
    this.insertedFlags.add(`-D${name}`);
    return this.#systemProperties.get(name);
  }

  /** Sets an entry, or removes it if `property` is null. Returns the previous entry, or null. */
  set(name: string, property: Property | null): Property | null {
    const replaced = this.#entries.get(name) ?? null;
    if (property === null) this.#entries.delete(name);
    else this.#entries.set(name, property);
    return replaced;
  }

  /** Returns the entry of a name that is known only at run time. */
  entry(name: string): Property | undefined {
    return this.#entries.get(name);
  }

  has(name: KeyName): boolean {
    return this.#entries.has(name);
  }

  /**
   * Remembers an unknown key that probably misspells `name`, for the error if `name` is missing.
   */
  noteMisspelt(name: string, property: Property): void {
    this.#misspelt.set(name, property);
  }

  /** Checks the value of an entry, even if nothing reads it later. @throws ConfigError */
  check(key: ConfigKey, name: string): void {
    if (!this.#entries.has(name) || key.name !== name) return;
    if (key.kind === "boolean") this.#boolean(key);
    else if (key.kind === "integer") this.#integer(key);
  }

  /** Returns the text of every entry, by name. */
  texts(): ReadonlyMap<string, string> {
    return new Map([...this.#entries].map(([name, { value }]) => [name, value]));
  }

  /** Returns where each entry is set: `file:line`, or the origin of a system property. */
  sources(): ReadonlyMap<string, string> {
    const sourceOf = ({ line, origin }: Property): string => {
      return origin ?? (line === 0 ? "chosen by the server" : `${this.#file}:${line}`);
    };
    return new Map([...this.#entries].map(([name, entry]) => [name, sourceOf(entry)]));
  }

  /** Returns the non-empty entries of a key family, such as `authProvider.*`, in file order. */
  family(name: FamilyName): readonly Property[] {
    const prefix = name.slice(0, -1);
    const prefixes = [prefix, `zookeeper.${prefix}`];
    return [...this.#entries.values()].filter(
      ({ key, value }) => value !== "" && prefixes.some((start) => key.startsWith(start)),
    );
  }

  /** Like `text()`, for a key that must not be set to an empty value. @throws ConfigError */
  nonEmptyText(name: TextKey, expected: string): string | null {
    const value = this.text(name);
    if (value === null && this.has(name)) throw this.error(name, expected);
    return value;
  }

  /** Returns a text, or null when it is missing or empty. The table's default does not count. */
  text(name: TextKey): string | null {
    const value = this.#entries.get(name)?.value ?? "";
    return value === "" ? null : value;
  }

  /** Returns a text, or the table's default when it is missing or empty. */
  textOrDefault(name: TextKey & KeyWithDefault): string {
    return this.text(name) ?? assertDefined(rowOf(name).default, `Key '${name}' has a default`);
  }

  /** Returns one of the key's `choices`. @throws ConfigError for any other text. */
  choice<Name extends ChoiceKey & KeyWithDefault>(name: Name): Choices[Name] {
    const choice = this.findChoice(name);
    if (choice === null) throw this.error(name, listChoices(name));
    return choice;
  }

  /** Returns the choice that the text or else the default names; null if it names none. */
  findChoice<Name extends ChoiceKey>(name: Name): Choices[Name] | null {
    const key = rowOf(name);
    const text = this.text(name) ?? key.default ?? "";
    const word = key.isCaseSensitive === true ? text : text.toLowerCase();
    return key.choices?.includes(word) === true ? (word as Choices[Name]) : null;
  }

  /** Returns an integer; null when the key is not set and has no fixed default. */
  integer(name: IntegerKey & KeyWithDefault): number;
  integer(name: IntegerKey): number | null;
  integer(name: IntegerKey): number | null {
    return this.#integer(rowOf(name));
  }

  #integer(key: ConfigKey): number | null {
    const property = this.#entries.get(key.name);
    if (property === undefined) {
      return /^-?[0-9]+$/u.test(key.default ?? "") ? Number(key.default) : null;
    }
    const min = key.min ?? -INTEGER_MAX;
    const max = key.max ?? INTEGER_MAX;
    const value = /^[+-]?[0-9]+$/u.test(property.value) ? Number(property.value) : Number.NaN;
    if (!(value >= min && value <= max)) {
      throw this.#error(key.name, `a whole number${unitOf(key)}${rangeOf(key)}`);
    }
    return value;
  }

  /** Returns a decimal number. */
  number(name: NumberKey): number {
    const key = rowOf(name);
    const text = this.#entries.get(name)?.value ?? key.default ?? "";
    const value = /^[+-]?[0-9]+(\.[0-9]+)?(e[+-]?[0-9]+)?$/u.test(text) ? Number(text) : Number.NaN;
    if (!(value >= (key.min ?? -INTEGER_MAX) && value <= (key.max ?? INTEGER_MAX))) {
      throw this.error(name, `a number${unitOf(key)}${rangeOf(key)}`);
    }
    return value;
  }

  /** Returns a boolean; null when the key is not set and has no default. */
  boolean(name: BooleanKey & KeyWithDefault): boolean;
  boolean(name: BooleanKey): boolean | null;
  boolean(name: BooleanKey): boolean | null {
    return this.#boolean(rowOf(name));
  }

  #boolean(key: ConfigKey): boolean | null {
    const text = (this.#entries.get(key.name)?.value ?? key.default)?.toLowerCase();
    if (text === undefined) return null;
    const isWord = ["yes", "no"].includes(key.default ?? "");
    if (text === (isWord ? "yes" : "true")) return true;
    if (text === (isWord ? "no" : "false")) return false;
    throw this.#error(key.name, "true or false");
  }

  /** Returns where a key is set, or the file and line 0 when it is not set. */
  place(name: KeyName): { readonly file: string; readonly line: number } {
    const property = this.#entries.get(name);
    return { file: property?.origin ?? this.#file, line: property?.line ?? 0 };
  }

  /** Returns the place of an entry, for errors. */
  placeOf({ key, line, origin }: Property): ConfigPlace {
    if (origin !== undefined) return { file: origin, key: `-D${key}` };
    return line === 0 ? { file: this.#file, key } : { file: this.#file, line, key };
  }

  /** Returns a warning about an entry, or about a key whether it is set or not. */
  warning(code: WarningCode, about: Property | KeyName, remark: string): ConfigWarning {
    const isName = typeof about === "string";
    const entry = isName ? (this.#entries.get(about) ?? { key: about, value: "", line: 0 }) : about;
    const { file, line, key } = this.placeOf(entry);
    const message = `${file}${line === undefined ? "" : `:${line}`}: ${key}: ${remark}`;
    return { code, message, key: entry.key, remark };
  }

  /** Returns a warning about a security setting that has no effect. */
  ignored(name: KeyName, remark: string): ConfigWarning {
    return { ...this.warning("security", name, remark), ignored: true };
  }

  /** Returns a warning about a wrong value that the server can do without. */
  wrongValue(name: KeyName, expected: string, instead: string): ConfigWarning {
    const { detail, key } = this.error(name, expected);
    return this.warning("odd_value", name, `${detail.slice(`${key ?? ""}: `.length)}; ${instead}`);
  }

  /** Creates the error for a key or an entry of a family, with its line and value if it is set. */
  error(about: Property | KeyName, expected: string): ConfigError {
    return this.#error(typeof about === "string" ? about : about.key, expected);
  }

  #error(name: string, expected: string): ConfigError {
    const property = this.#entries.get(name);
    const misspelt = this.#misspelt.get(name);
    if (property !== undefined) {
      // After a reload, the message goes to the caller and into the audit log.
      const found = property.value === "" ? "" : showEntry(property)[1];
      const hint = /\s[#!]/u.test(property.value) ? " (inline comments are not supported)" : "";
      return new ConfigError({ ...this.placeOf(property), expected: expected + hint, found });
    }
    if (misspelt === undefined) return new ConfigError({ file: this.#file, key: name, expected });
    return new ConfigError({
      ...this.placeOf(misspelt),
      expected: `the key to be spelled ${name}`,
    });
  }
}

/** Returns a key's choices for a message, such as "none, want or need". */
export function listChoices(name: ChoiceKey): string {
  const { choices = [] } = rowOf(name);
  return `${choices.slice(0, -1).join(", ")} or ${choices.at(-1) ?? ""}`;
}

function rowOf(name: KeyName): ConfigKey {
  return assertDefined(findConfigKey(name), `Key '${name}' is in the table`);
}

function unitOf(key: ConfigKey): string {
  return key.unit === undefined ? "" : ` of ${key.unit}`;
}

function rangeOf(key: ConfigKey): string {
  if (key.min === undefined) return "";
  if (key.max === undefined) return `, ${key.min} or more`;
  return ` from ${key.min} to ${key.max}`;
}
