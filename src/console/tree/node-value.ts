/** Converts between the bytes of a node and the text of an editor, without changing a byte. */
import { isUtf8 } from "node:buffer";
import type { Value } from "../api/tree.ts";
import { ConsoleError } from "../console-error.ts";

const PREVIEW_LENGTH_MAX = 120;

export function toValue(bytes: Buffer): Value {
  const text = textOf(bytes);
  if (text !== null && !text.includes("\r")) return { encoding: "text", content: text };
  if (text !== null && !/\r(?!\n)|(?<!\r)\n/u.test(text)) {
    return { encoding: "crlf", content: text.replaceAll("\r\n", "\n") };
  }
  return { encoding: "base64", content: bytes.toString("base64") };
}

/** @throws ConsoleError for text that is not Base64. Node.js would skip the wrong characters. */
export function toBytes({ encoding, content }: Value): Buffer {
  if (encoding === "text") return Buffer.from(content);
  if (encoding === "crlf") return Buffer.from(content.replace(/\r?\n/gu, "\r\n"));
  const packed = content.replace(/\s/gu, "");
  const bytes = Buffer.from(packed, "base64");
  if (bytes.toString("base64") === packed) return bytes;
  const expected = "letters, digits, + and /, padded with = to a multiple of four";
  throw new ConsoleError("badInput", `The value is not Base64: expected ${expected}`);
}

/** Returns one short line of a value, from the character `from` on; null if it is not text. */
export function previewOf(bytes: Buffer, from = 0): string | null {
  const part = textOf(bytes)?.slice(from, from + PREVIEW_LENGTH_MAX);
  return part?.replace(/\s+/gu, " ").toWellFormed() ?? null;
}

function textOf(bytes: Buffer): string | null {
  const text = isUtf8(bytes) ? bytes.toString() : null;
  return text === null || /[\0-\x08\v\f\x0e-\x1f\x7f]/u.test(text) ? null : text;
}
