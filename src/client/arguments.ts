/**
 * Runtime validation of public arguments, for plain JavaScript and for values from files or the
 * environment. A failure is a `badArguments` error that names the argument.
 */
import { isRecord, nearestName } from "../base/index.ts";
import { pathProblem } from "../wire/index.ts";
import { WARNING_TYPE, ZkError } from "./zk-error.ts";

/** Returns what is wrong with the argument `name`, or undefined if it is valid. */
export type Rule = (value: unknown, name: string) => string | undefined;

/** A rule for each key of `T`, so that the compiler notices a key without one. */
export type Rules<T> = { readonly [Key in keyof T]-?: Rule };

/** The longest delay of Node's timers, and the largest number that the protocol's `int` holds. */
const INT_MAX = 2 ** 31 - 1;
const SHOWN_LENGTH_MAX = 60;
const WARNINGS_MAX = 100;

/** Options of other calls and libraries, in lower case. Ignoring one would hide a bug. */
const foreignOptions: ReadonlySet<string> = new Set(
  [
    "abortsignal chroot container createmode createparents ephemeral flags makepath parents",
    "persistent protected recursive sequence sequential ssl timeout timeoutms version watcher",
  ].flatMap((line) => line.split(" ")),
);

/** Each warning is given once. */
const warnings = new Set<string>();

/**
 * Checks an argument that must be there; see `is.optional`.
 *
 * @param action completes the message "Cannot …".
 * @throws ZkError `badArguments`
 */
export function checkArgument(action: string, name: string, value: unknown, rule: Rule): void {
  const reason = rule(value, name);
  if (reason !== undefined) throw ZkError.because("badArguments", action, { reason });
}

/**
 * Checks an object of options. The object, and each option, may be undefined: that is the default.
 *
 * @throws ZkError `badArguments` for a wrong value or an unknown key; see `isMisspeltOption`.
 */
export function checkOptions<T extends object>(
  action: string,
  options: T | undefined,
  rules: Rules<NoInfer<T>>,
  path?: string,
): void {
  if (options === undefined) return;
  // A bare signal passed instead of `{ signal }` has no own keys, so it needs its own check.
  const reason =
    isRecord(options) && !isSignal(options)
      ? fieldProblem(options, rules, "")
      : mismatch("options", describeType(options), `an object with any of ${keysOf(rules)}`);
  if (reason !== undefined) throw ZkError.because("badArguments", action, { path, reason });
}

/** The rules. Those that are called return a rule. */
export const is = {
  anything: ((): undefined => undefined) as Rule,
  text: where("a string", (value) => typeof value === "string"),
  filledText: where("a non-empty string", (value) => typeof value === "string" && !!value),
  boolean: where("true or false", (value) => typeof value === "boolean"),
  bigint: where("a bigint, such as 1n", (value) => typeof value === "bigint"),
  function: ofKind("a function", (value) => typeof value === "function"),
  object: ofKind("an object", isRecord),
  signal: ofKind("an AbortSignal", isSignal),
  /** A string that never appears in messages. */
  secret: ofKind("a string", (value) => typeof value === "string"),
  bytes: ofKind("a string or a Uint8Array", isBytes),
  /** The data of a node. */
  data: ofKind("a string, a Uint8Array or null", (value) => value === null || isBytes(value)),
  /** The path of a node. */
  path: validText("a path", pathProblem),
  /** One segment of a path. */
  name: validText("a znode name", nameProblem),
  integer,
  milliseconds,
  oneOf,
  listOf,
  fields,
  optional,
  where,
} as const;

/** A whole number from `min` to `max`. */
function integer(min: number, max = Number.MAX_SAFE_INTEGER): Rule {
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  const fits = (value: unknown): boolean => Number.isInteger(value) && isBetween(value, min, max);
  return where(`an integer ${range}`, fits);
}

/** A time that a timer can wait for. It need not be whole. */
function milliseconds(min = 0): Rule {
  const expected = `a number of milliseconds from ${min} to ${INT_MAX}`;
  return where(expected, (value) => isBetween(value, min, INT_MAX));
}

function oneOf(choices: readonly string[]): Rule {
  const expected = `one of ${choices.map((choice) => `"${choice}"`).join(", ")}`;
  return (value, name) => {
    if (typeof value !== "string") return mismatch(name, describeValue(value), expected);
    if (choices.includes(value)) return undefined;
    return mismatch(name, describeValue(value), expected) + hint(value, choices);
  };
}

function listOf(rule: Rule): Rule {
  return (value, name) => {
    if (!Array.isArray(value)) return mismatch(name, describeType(value), "an array");
    for (const [index, item] of value.entries()) {
      const problem = rule(item, `${name}[${index}]`);
      if (problem !== undefined) return problem;
    }
    return undefined;
  };
}

/** An object with these keys. Only those in `required` must be there. */
function fields<T>(rules: Rules<T>, required: readonly (keyof T & string)[] = []): Rule {
  return (value, name) => {
    if (!isRecord(value))
      return mismatch(name, describeType(value), `an object with ${keysOf(rules)}`);
    const problem = fieldProblem(value, rules, `${name}.`);
    const missing = required.find((key) => value[key] === undefined);
    return problem ?? (missing === undefined ? undefined : `'${name}.${missing}' is missing`);
  };
}

function optional(rule: Rule): Rule {
  return (value, name) => (value === undefined ? undefined : rule(value, name));
}

/** Any other rule; `expected` completes "expected …". */
function where(expected: string, accepts: (value: unknown) => boolean): Rule {
  return (value, name) =>
    accepts(value) ? undefined : mismatch(name, describeValue(value), expected);
}

/** As `where`, but does not show the value, which may be a password in the wrong place. */
function ofKind(expected: string, accepts: (value: unknown) => boolean): Rule {
  return (value, name) =>
    accepts(value) ? undefined : mismatch(name, describeType(value), expected);
}

function validText(expected: string, problemOf: (text: string) => string | undefined): Rule {
  return (value, name) => {
    const problem = typeof value === "string" ? problemOf(value) : "it is not a string";
    if (problem === undefined) return undefined;
    return mismatch(name, describeValue(value), `${expected}, but ${problem}`);
  };
}

function nameProblem(name: string): string | undefined {
  if (name === "") return "it is empty";
  if (name.includes("/")) return "it contains '/'";
  if (name === "." || name === "..") return "it is '.' or '..'";
  return pathProblem(`/${name}`) === undefined ? undefined : "it contains a forbidden character";
}

function fieldProblem(
  values: Readonly<Record<string, unknown>>,
  rules: Readonly<Record<string, Rule>>,
  prefix: string,
): string | undefined {
  for (const key in values) {
    const value = values[key];
    if (value === undefined) continue;
    const rule = Object.hasOwn(rules, key) ? rules[key] : undefined;
    const problem =
      rule === undefined ? unknownKey(key, values, rules, prefix) : rule(value, prefix + key);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function unknownKey(
  key: string,
  values: object,
  rules: object,
  prefix: string,
): string | undefined {
  const known = Object.keys(rules);
  const expected = `expected any of ${keysOf(rules)}`;
  if (isMisspeltOption(key, values, known)) {
    return `'${prefix}${key}' is unknown: ${expected}${hint(key, known)}`;
  }
  const warning = `Ignoring unknown option '${key}': ${expected}`;
  if (!warnings.has(warning) && warnings.size < WARNINGS_MAX) {
    warnings.add(warning);
    process.emitWarning(warning, { type: WARNING_TYPE });
  }
  return undefined;
}

/**
 * Whether an unknown key was meant as an option. A program may also pass an object of its own that
 * has options among other things. The compiler allows that, so such a program must keep running.
 */
function isMisspeltOption(key: string, values: object, known: readonly string[]): boolean {
  const lower = key.toLowerCase();
  const lacksUnit = known.some((name) => name.replace(/(?:Ms|Max)$/u, "").toLowerCase() === lower);
  const hasOptions = known.some((name) => name in values);
  return !hasOptions || lacksUnit || foreignOptions.has(lower) || hint(key, known) !== "";
}

function isBetween(value: unknown, min: number, max: number): boolean {
  return typeof value === "number" && value >= min && value <= max;
}

/** `instanceof` would refuse the values of another realm, such as those of a test under Jest. */
function isBytes(value: unknown): boolean {
  return typeof value === "string" || ArrayBuffer.isView(value);
}

function isSignal(value: unknown): boolean {
  return isRecord(value) && "aborted" in value && typeof value["addEventListener"] === "function";
}

function mismatch(name: string, actual: string, expected: string): string {
  return `'${name}' is ${actual}: expected ${expected}`;
}

function hint(wrong: string, known: readonly string[]): string {
  const nearest = nearestName(wrong.slice(0, SHOWN_LENGTH_MAX), known);
  return nearest === null ? "" : ` (did you mean '${nearest}'?)`;
}

function keysOf(rules: object): string {
  return Object.keys(rules).join(", ");
}

function describeValue(value: unknown): string {
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value !== "string") return describeType(value);
  const isLong = value.length > SHOWN_LENGTH_MAX;
  return JSON.stringify(isLong ? `${value.slice(0, SHOWN_LENGTH_MAX)}…` : value);
}

function describeType(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  if (Array.isArray(value)) return "an array";
  if (isSignal(value)) return "an AbortSignal";
  return typeof value === "object" ? "an object" : `a ${typeof value}`;
}
