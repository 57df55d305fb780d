/**
 * Writes a result as one line of JSON. Zxids and session ids become text such as "0x1a", because
 * JavaScript and jq round large numbers. Data becomes `{"text": …}`, or `{"base64": …}` if it is
 * not UTF-8.
 */
import { isUtf8 } from "node:buffer";
import { escapeJson } from "../../../base/index.ts";
import { formatHex } from "../../../wire/index.ts";

/** Returns the JSON of `result`, without a line end. Control and hidden characters are escaped. */
export function formatJsonLine(result: unknown): string {
  return escapeJson(JSON.stringify(result, replace));
}

/** Gives the same several times faster, for a value without bigints and buffers. */
export function formatJsonValue(value: object | string | null): string {
  return escapeJson(JSON.stringify(value));
}

/** Yields the line in pieces, with its end. The JSON `items` fill the last empty list of `head`. */
export function* jsonLinePieces(head: object, items: Iterable<string>): Generator<string> {
  const line = formatJsonLine(head);
  const at = line.lastIndexOf("[]") + 1;
  yield line.slice(0, at);
  yield* Iterator.from(items).map((item, index) => (index > 0 ? "," : "") + item);
  yield `${line.slice(at)}\n`;
}

function replace(this: Record<string, unknown>, key: string, value: unknown): unknown {
  if (typeof value === "bigint") return formatHex(value);
  // `value` is what a buffer's own `toJSON` has made of it.
  const original = this[key];
  return Buffer.isBuffer(original) ? dataToJson(original) : value;
}

/** Call it on bulk data beforehand: `JSON.stringify` first turns a buffer into an array. */
export function dataToJson(data: Buffer): { text: string } | { base64: string } {
  return isUtf8(data) ? { text: data.toString() } : { base64: data.toString("base64") };
}
