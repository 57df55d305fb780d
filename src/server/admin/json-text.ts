/**
 * Formats JSON as ZooKeeper's admin server does, so that scripts that search its text still work.
 * Whole numbers keep all 64 bits, `NaN` is a string, lists stay on one line, and a colon has spaces
 * around it.
 */
import type { Stream } from "../../base/index.ts";
import { Double } from "./java-text.ts";

/** Returns a small value as JSON, at once. */
export function formatJson(value: unknown): string {
  return [...streamJson(value)].join("");
}

/**
 * Yields `value` as indented JSON, one item or member at a time. A bigint becomes a number with all
 * its digits. A `Map` becomes an object; use one for many keys, because it is not copied.
 */
export function streamJson(value: unknown): Stream<string> {
  return streamAfter("", value, "");
}

function* streamAfter(before: string, value: unknown, indent: string): Stream<string> {
  if (typeof value !== "object" || value === null || value instanceof Double) {
    yield before + formatScalar(value);
  } else if (Array.isArray(value)) {
    yield* streamList(before, value, indent);
  } else {
    yield* streamMembers(before, value instanceof Map ? value : Object.entries(value), indent);
  }
}

function* streamList(before: string, items: readonly unknown[], indent: string): Stream<string> {
  yield `${before}[`;
  let separator = " ";
  for (const item of items) {
    yield* streamAfter(separator, item, indent);
    separator = ", ";
  }
  yield " ]";
}

function* streamMembers(
  before: string,
  members: Iterable<readonly [unknown, unknown]>,
  indent: string,
): Stream<string> {
  const inner = `${indent}  `;
  yield `${before}{`;
  let separator = "";
  for (const [key, part] of members) {
    if (part === undefined) continue;
    yield* streamAfter(`${separator}\n${inner}${JSON.stringify(String(key))} : `, part, inner);
    separator = ",";
  }
  yield separator === "" ? " }" : `\n${indent}}`;
}

function formatScalar(value: unknown): string {
  if (typeof value === "bigint") return value.toString();
  if (!(value instanceof Double)) return JSON.stringify(value) ?? "null";
  return Number.isFinite(value.value) ? value.toString() : `"${value.toString()}"`;
}
