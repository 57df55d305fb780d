/** Facts are what a version is seen to do, by name. This file makes and compares them. */
import { isDeepStrictEqual } from "node:util";

/** The value `null` means that the version declines the thing. That is no promise. */
export type Facts = Record<string, unknown>;

/** Whether the value that a later version shows keeps the promise of the recorded value. */
export type Keeps = (recorded: unknown, later: unknown) => boolean;

/** The value of a fact that only has to exist. */
export const THERE = "there";

/** A field that is null at one moment may have a value at another. */
const UNKNOWN_TYPE = "(null)";

export const isSame: Keeps = (recorded, later) =>
  isDeepStrictEqual(recorded, later) || recorded === UNKNOWN_TYPE || later === UNKNOWN_TYPE;

/** Returns a line for each recorded fact that the later version has lost or changed. */
export function findBreaks(recorded: Facts, later: Facts, keeps: Keeps = isSame): string[] {
  return Object.entries(recorded).flatMap(([name, value]) => {
    if (value === null) return [];
    if (!Object.hasOwn(later, name)) return `${name} is gone`;
    if (keeps(value, later[name])) return [];
    return `${name} was ${JSON.stringify(value)}, and is ${JSON.stringify(later[name])}`;
  });
}

/** Returns the type of each field of a JSON value. The items of a list share their facts. */
export function typesOf(name: string, value: unknown, facts: Facts = {}): Facts {
  if (value === null) {
    facts[name] ??= UNKNOWN_TYPE;
  } else if (Array.isArray(value)) {
    facts[name] = "(list)";
    for (const item of value) typesOf(`${name}[]`, item, facts);
  } else {
    facts[name] = `(${typeof value})`;
    if (typeof value !== "object") return facts;
    // Some objects have session ids or paths as keys.
    for (const [key, item] of Object.entries(value)) {
      typesOf(`${name}.${/^(?:[-\d/]|0x)/u.test(key) ? "*" : key}`, item, facts);
    }
  }
  return facts;
}

/** Fields whose values differ between runs. */
const VARYING = /[zZ]xid|[tT]ime|[sS]ession|[oO]wner|token|digest|Ms$|[sS]econds$|^source$/u;

/** Returns the value of each field of a result, or only its type if the value varies. */
export function valuesOf(name: string, value: unknown, facts: Facts = {}): Facts {
  if (value instanceof Uint8Array) {
    facts[name] = `(bytes) ${Buffer.from(value).toString("latin1")}`;
  } else if (typeof value === "function") {
    facts[name] = "function";
  } else if (typeof value !== "object" || value === null) {
    const isJson = ["string", "number", "boolean"].includes(typeof value);
    facts[name] = isJson ? value : `(${typeof value}) ${String(value)}`;
  } else {
    if (Array.isArray(value)) facts[`${name}.length`] = value.length;
    for (const [key, item] of Object.entries(value)) {
      (VARYING.test(key) ? typesOf : valuesOf)(`${name}.${key}`, item, facts);
    }
  }
  return facts;
}

/** Parses the lines of a command's output with `--json`. */
export function parseLines(text: string): unknown[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as unknown);
}
