/** The data of nodes as text and as JSON. */
import { isRecord, messageOf } from "../base/index.ts";
import type { Stat } from "../wire/index.ts";
import { ZkError } from "./zk-error.ts";

/** A node's data as text, and its Stat. A node without data has the empty text. */
export interface TextAndStat {
  readonly text: string;
  readonly stat: Stat;
}

/** The value of the JSON in a node, and its Stat. */
export interface ValueAndStat<T> {
  readonly value: T;
  readonly stat: Stat;
}

/**
 * Returns a value as JSON, for the data of a node. A bigint, as in a Stat or a fencing token,
 * becomes a string of its digits, since a number of JSON would lose some of them.
 *
 * @throws ZkError `badArguments` for a value that JSON cannot hold, such as undefined or NaN.
 */
export function toJson(value: unknown): string {
  try {
    const json = JSON.stringify(value, replace) as string | undefined;
    if (json === undefined) throw new TypeError(`its type is ${typeof value}`);
    return json;
  } catch (cause) {
    const reason = `'value' is not JSON-serializable: ${messageOf(cause)}`;
    throw ZkError.because("badArguments", "encode a value", { reason, cause });
  }
}

/** Rejects values that `JSON.stringify` would silently turn into null or `{}`. */
function replace(_key: string, part: unknown): unknown {
  if (typeof part === "bigint") return String(part);
  if (typeof part === "number" && !Number.isFinite(part)) throw new TypeError(`it has ${part}`);
  if (part instanceof Map || part instanceof Set) throw new TypeError("it has a Map or a Set");
  if (isRecord(part) && typeof part["then"] === "function") {
    throw new TypeError("it has a Promise, which must be awaited first");
  }
  return part;
}

/** @throws ZkError `marshallingError` when the data is not UTF-8. */
export function textOf(path: string, data: Buffer | null): string {
  try {
    return data === null ? "" : new TextDecoder("utf-8", { fatal: true }).decode(data);
  } catch (cause) {
    const reason = "its data is not UTF-8";
    throw ZkError.because("marshallingError", "get the text of", { path, reason, cause });
  }
}

/** @throws ZkError `marshallingError` when the text is not JSON. */
export function valueOf(path: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    // The parser's message quotes the data, which may be a secret.
    const reason = text === "" ? "it has no data" : "its data is not JSON";
    throw ZkError.because("marshallingError", "get the JSON of", { path, reason, cause });
  }
}
