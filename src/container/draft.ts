/** The settings derived from environment variables, and a record of which variables were used. */
import { ConfigError } from "../config/index.ts";
import { FileError, readUserText, readFailureReason } from "../system/files/index.ts";

/** The variables of the images that are set. */
export type ImageVariables = ReadonlyMap<string, string>;

export interface Line {
  readonly value: string;
  /** Null for a default of the image. */
  readonly variable: string | null;
}

export interface Login {
  readonly user: string;
  readonly password: string;
}

const SUFFIX = "_FILE";

/** Returns the error for a variable. Leave out `found` if it may be a secret. */
export function wrongVariable(name: string, expected: string, found?: string): ConfigError {
  return new ConfigError({ file: name, expected, ...(found !== undefined && { found }) });
}

export class Draft {
  /** The lines of `zoo.cfg`, by key. */
  readonly lines = new Map<string, Line>();
  /** The image's settings that count unless a line or a Java property has another value. */
  readonly fallbacks = new Map<string, string>();
  /** The sections of the JAAS file. */
  readonly logins: string[] = [];
  /** The reason for each variable that is deliberately ignored. */
  readonly ignored = new Map<string, string>();
  /** The users who alone get access to the root of a new ensemble. */
  rootUsers: readonly Login[] = [];
  /** The variable with the server's id, and its value. */
  id: readonly [name: string, value: string | undefined] = ["", undefined];
  logLevel: string | undefined;
  /** Whether `NAME_FILE` may name a file with the value of `NAME`. */
  readsFiles = false;
  readonly variables: ImageVariables;
  readonly #used = new Set<string>();

  constructor(variables: ImageVariables) {
    this.variables = variables;
  }

  /** The variables that nothing has asked for. */
  get unused(): [name: string, value: string][] {
    return [...this.variables].filter(([name]) => !this.#used.has(name));
  }

  /** Returns a variable, which thereby counts as applied. */
  take(name: string): string | undefined {
    this.#used.add(name);
    const file = this.readsFiles ? this.variables.get(name + SUFFIX) : undefined;
    if (file === undefined) return this.variables.get(name);
    this.#used.add(name + SUFFIX);
    try {
      return readUserText(file).replace(/(?<![\r\n])[\r\n]+$/u, "") || undefined;
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      throw wrongVariable(
        name + SUFFIX,
        `a file that can be read (${readFailureReason(error)})`,
        file,
      );
    }
  }

  /** Returns a switch; undefined if it is not set. */
  takeSwitch(name: string): boolean | undefined {
    const value = this.take(name);
    if (value === undefined) return undefined;
    if (/^(?:yes|true|1|no|false|0)$/iu.test(value)) return /^[yt1]/iu.test(value);
    this.ignored.set(name, `expected yes or no, so '${value}' counts as no`);
    return false;
  }

  /** Takes one of the levels of ZooKeeper's log, such as `INFO` or `INFO,CONSOLE`. */
  takeLogLevel(name: string): void {
    const value = this.take(name);
    if (value === undefined) return;
    const level = value.split(",")[0]?.trim().toLowerCase() ?? "";
    const nearest = ["all", "trace"].includes(level) ? "debug" : level;
    if (["off", "fatal"].includes(level)) this.logLevel = "error";
    else if (["debug", "info", "warn", "error"].includes(nearest)) this.logLevel = nearest;
    else this.ignored.set(name, "expected DEBUG, INFO, WARN or ERROR");
  }

  /** Sets a line. A later one replaces an earlier one, as in a file. */
  set(key: string, value: string, variable: string | null = null): void {
    const before = this.lines.get(key);
    if (before !== undefined && before.variable !== null && before.value !== value) {
      if (before.variable === variable && key.startsWith("server.")) {
        throw wrongVariable(variable, "each server id once", key);
      }
      this.ignored.set(`${before.variable}: ${key}`, `${variable ?? "the image"} overrides it`);
    }
    this.lines.set(key, { value, variable });
  }

  /** Sets a line from a variable, or else from the image's default if there is one. */
  map(name: string, key: string, fallback?: string): void {
    const value = this.take(name);
    if (value !== undefined) this.set(key, value, name);
    else if (fallback !== undefined) this.set(key, fallback);
  }

  /** Marks the matching unused variables as ignored, with the reason. */
  markIgnored(names: RegExp, why: string): void {
    for (const [name] of this.unused.filter(([one]) => names.test(one))) {
      this.#used.add(name);
      this.ignored.set(name, why);
    }
  }
}
