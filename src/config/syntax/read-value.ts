/**
 * Interprets the text of a key as ZooKeeper does, and normalises it to a form that `ConfigValues`
 * reads. This is `true` or `false` (`yes` or `no` if the key's default is such a word), decimal
 * digits, or null for the default. Text that ZooKeeper itself refuses stays as it is, so that
 * `ConfigValues` refuses it.
 *
 * ZooKeeper reads most keys with Java's `Boolean.getBoolean` and `Integer.getInteger`, which accept
 * any text. Columns in `config-key.ts` mark the other keys.
 */
import { parseOwnFlag, type ConfigKey } from "../keys/index.ts";

/** The meaning of a text. */
export interface ReadValue {
  /** Null when the key counts as not set. */
  readonly text: string | null;
  /**
   * Explains a meaning that a reader of the file would not expect; null if the meaning is obvious.
   */
  readonly remark: string | null;
}

const OFF_WORDS: readonly string[] = ["", "false", "no", "off", "0"];
const ON_WORDS: readonly string[] = ["true", "yes", "on", "1"];
const INTEGER_MAX = 0x7fffffff;
const HOUR_MS = 3_600_000;
const UNITS_MS = new Map(
  Object.entries({ ms: 1, s: 1000, m: 60_000, h: HOUR_MS, d: 24 * HOUR_MS }),
);

/** Whether ZooKeeper, too, refuses to start with a text that it cannot parse. */
export function isStrict({ isStrict: stated, from }: ConfigKey): boolean {
  return stated ?? from === "line";
}

/** Interprets `text` as ZooKeeper does. */
export function readValue(key: ConfigKey, text: string): ReadValue {
  if (key.takesUnit === true) return { text: inHours(text), remark: null };
  const isVerbatim = isStrict(key) && key.isRangeStrict !== false;
  if (key.kind === "text" || isVerbatim) return { text, remark: null };
  return key.kind === "boolean" ? readFlag(key, text) : readNumber(key, text);
}

/**
 * Interprets `text` as Ensemble's own programs do: for every key, yes means true and no means
 * false.
 */
export function readOwnValue(key: ConfigKey, text: string): ReadValue {
  if (key.takesUnit === true) return readValue(key, text);
  const isOn = key.kind === "boolean" ? parseOwnFlag(text) : null;
  return { text: isOn === null ? text : wordFor(key, isOn), remark: null };
}

/** Turns a time with a unit into whole hours, rounded up. Other texts stay as they are. */
function inHours(text: string): string {
  const [, count, unit = ""] = /^([+-]?[0-9]{1,10})([a-z]+)$/u.exec(text.toLowerCase()) ?? [];
  const unitMs = UNITS_MS.get(unit);
  return unitMs === undefined ? text : String(Math.ceil((Number(count) * unitMs) / HOUR_MS));
}

function readFlag(key: ConfigKey, text: string): ReadValue {
  const word = key.word ?? "true";
  const isWord = key.word === undefined ? text.toLowerCase() === "true" : text === key.word;
  const isOn = isWord === ["true", "yes"].includes(word);
  const isObvious = (isOn ? ON_WORDS : OFF_WORDS).includes(text.toLowerCase());
  const remark = `is ${isOn ? "on" : "off"}, as in ZooKeeper, which recognises only '${word}'`;
  return { text: wordFor(key, isOn), remark: isObvious ? null : remark };
}

/** Returns the word for on or off that the table uses for this key. */
function wordFor(key: ConfigKey, isOn: boolean): string {
  const [on, off] = ["yes", "no"].includes(key.default ?? "") ? ["yes", "no"] : ["true", "false"];
  return isOn ? on : off;
}

function readNumber(key: ConfigKey, text: string): ReadValue {
  const value = parseJavaNumber(key, text);
  const preset = `using the default, as in ZooKeeper (${key.default ?? "none"})`;
  if (value === null && isStrict(key)) return { text, remark: null };
  if (value === null) return { text: null, remark: `is not a valid number: ${preset}` };
  if (value < (key.min ?? -Infinity) && key.below !== undefined) {
    return { text: String(key.below), remark: `is treated as ${key.below}, as in ZooKeeper` };
  }
  const min = Math.max(key.min ?? -Infinity, key.least ?? -Infinity);
  const max = Math.min(key.max ?? Infinity, key.most ?? Infinity);
  if (value >= min && value <= max) return { text: String(value), remark: null };
  if (key.isRangeStrict === true) return { text: String(value), remark: null };
  const limit = value < min ? `below ${min}` : `above ${max}`;
  return { text: null, remark: `is ${limit}: ${preset}` };
}

/**
 * Parses a number like `Integer.decode`, `Integer.parseInt` or `Double.parseDouble`, or returns
 * null.
 */
function parseJavaNumber({ kind, isDecimal }: ConfigKey, text: string): number | null {
  if (kind === "number") {
    return /^[+-]?([0-9]+(\.[0-9]*)?|\.[0-9]+)(e[+-]?[0-9]+)?[df]?$/iu.test(text)
      ? Number.parseFloat(text)
      : null;
  }
  const [, sign = "", digits = ""] = /^([+-]?)(.*)$/u.exec(text) ?? [];
  const value = isDecimal === true ? parseDecimal(digits) : decodeInteger(digits);
  if (value === null || value > INTEGER_MAX) return null;
  return sign === "-" ? 0 - value : value;
}

function parseDecimal(digits: string): number | null {
  return /^[0-9]+$/u.test(digits) ? Number(digits) : null;
}

/** Parses decimal, hexadecimal and octal digits: `0x10`, `#10` and `020` are 16. */
function decodeInteger(digits: string): number | null {
  const hex = /^(?:0x|#)([0-9a-f]+)$/iu.exec(digits)?.[1];
  if (hex !== undefined) return Number.parseInt(hex, 16);
  if (/^0[0-7]+$/u.test(digits)) return Number.parseInt(digits, 8);
  return /^(0|[1-9][0-9]*)$/u.test(digits) ? Number(digits) : null;
}
