/**
 * A Java client's properties, from flags and files. It records which entries were read, so that all
 * others can be reported as having no effect.
 */
import { nearestName } from "../base/index.ts";
import { CLIENT_ONLY_VARIABLE, isClientSecurityKey, type ClientEntry } from "./client-entries.ts";
import { ConfigError } from "./config-error.ts";
import type { Property } from "./syntax/properties.ts";

/** Keys are named without this prefix, except for Java's own. */
const PREFIX = "zookeeper.";

/** Anything else may be a piece of a password, so messages leave it out. */
const usualKey = /^(?:zookeeper|javax?|jdk|jute|ssl|sasl|client)\.[\w.]+$/iu;

export class ClientProperties {
  readonly #files: readonly string[];
  readonly #entries: readonly ClientEntry[];
  readonly #flags: readonly Property[];
  readonly #used = new Set<Property>();
  /** The keys that were asked for, each with the reason why it has no effect, if there is one. */
  readonly #known = new Map<string, string | null>();
  #reason: string | null = null;

  /** @param entries - of two entries with the same key, the later one counts. */
  constructor(
    files: readonly string[],
    entries: readonly ClientEntry[],
    flags: readonly Property[],
  ) {
    this.#files = files;
    this.#entries = entries;
    this.#flags = flags;
  }

  /** Returns a Java system property of any name, for a file that refers to it. */
  systemProperty(name: string): string | undefined {
    return this.#flags.findLast(({ key }) => key === name)?.value;
  }

  /** Returns a value; null when it is missing or empty. */
  text(name: string): string | null {
    const entry = this.#entry(name);
    this.#known.set(keyOf(name), this.#reason);
    if (this.#reason !== null || entry === undefined) return null;
    this.#used.add(entry);
    return entry.value === "" ? null : entry.value;
  }

  /** Java takes a misspelt value for false, which would turn TLS off. @throws ConfigError */
  boolean(name: string, fallback: boolean): boolean {
    const text = this.text(name)?.toLowerCase() ?? String(fallback);
    if (text !== "true" && text !== "false") throw this.error(name, "true or false");
    return text === "true";
  }

  /** Marks the keys that `read` asks for as having no effect, for a reason. */
  skip(reason: string, read: () => unknown): null {
    const outer = this.#reason;
    this.#reason ??= reason;
    read();
    this.#reason = outer;
    return null;
  }

  /** Whether a value comes from a variable that servers read too. */
  mayBeOfServer(name: string): boolean {
    const entry = this.#entry(name);
    return entry !== undefined && isShared(entry);
  }

  place(name: string): { readonly file: string; readonly line: number } {
    const entry = this.#entry(name);
    return {
      file: entry?.origin ?? this.#files[0] ?? CLIENT_ONLY_VARIABLE,
      line: entry?.line ?? 0,
    };
  }

  /** Returns the error for a wrong value, which must not be a password. */
  error(name: string, expected: string): ConfigError {
    const { file, line } = this.place(name);
    const { value: found = "", writtenKey: key = keyOf(name) } = this.#entry(name) ?? {};
    return new ConfigError({ file, key, expected, found, ...(line > 0 && { line }) });
  }

  /** Returns a warning for each line of a file, and each security flag, that nobody has read. */
  unused(): string[] {
    const empty = this.#files.filter((file) => !this.#entries.some((one) => one.origin === file));
    const unused = this.#entries.filter((entry) => {
      if (this.#used.has(entry) || isShared(entry)) return false;
      return entry.line > 0 || isClientSecurityKey(entry.key);
    });
    return [
      ...empty.map((file) => `${file}: the file has no entries`),
      ...unused.map(({ key, writtenKey = key, origin, line }) => {
        const subject = usualKey.test(writtenKey) ? writtenKey : "this line";
        const place = line > 0 ? `${origin}:${line}` : origin;
        return `${place}: ${subject} has no effect${this.#explain(key)}`;
      }),
    ];
  }

  #explain(key: string): string {
    if (this.#known.has(key)) return `: ${this.#known.get(key) ?? "a later entry replaces it"}`;
    const keys = [...this.#known.keys()];
    const names = keys.map((known) => known.replace(PREFIX, ""));
    const nearest = nearestName(key.replace(PREFIX, ""), names);
    return nearest === null ? "" : `; did you mean ${keyOf(nearest)}?`;
  }

  #entry(name: string): ClientEntry | undefined {
    return this.#entries.findLast(({ key }) => key === keyOf(name));
  }
}

function isShared({ line, origin }: ClientEntry): boolean {
  return line === 0 && origin !== CLIENT_ONLY_VARIABLE;
}

function keyOf(name: string): string {
  return /^(?:javax?|jdk|com)\./u.test(name) ? name : PREFIX + name;
}
