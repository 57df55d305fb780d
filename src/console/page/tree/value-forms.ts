/** Turns the bytes of a value into the forms in which the page shows it. */
import type { Value } from "../../api/tree.ts";

/** A browser needs seconds to lay out more. The editor has the whole value. */
export const SHOWN_LENGTH_MAX = 50_000;
export const HEX_BYTES_MAX = 16_000;
/** A megabyte of gzip can hold a gigabyte. */
export const DECOMPRESSED_BYTES_MAX = 4_000_000;

const HEX_ROW_BYTES = 16;
/** The browser unpacks all that it is given at once, which is at most a thousand times this. */
const GZIP_CHUNK_BYTES = 512;
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"?|[[{]\s*[\]}]|[[\]{},:]|[^\s[\]{},:"]+/uy;

export type Bytes = Uint8Array<ArrayBuffer>;

export interface Decoded {
  readonly text: string;
  /** Whether the bytes are not UTF-8. */
  readonly isLatin1: boolean;
  readonly isBinary: boolean;
}

export interface Decompressed {
  readonly bytes: Bytes;
  readonly end: "whole" | "limit" | "damaged";
}

export interface JsonPiece {
  readonly kind: "key" | "string" | "literal" | "sign";
  readonly text: string;
}

export function bytesOf({ encoding, content }: Value): Bytes {
  if (encoding === "base64") return Uint8Array.from(atob(content), (sign) => sign.charCodeAt(0));
  return new TextEncoder().encode(encoding === "crlf" ? content.replaceAll("\n", "\r\n") : content);
}

/** @param isCut - whether the bytes may end inside a character. */
export function decode(bytes: Bytes, isCut = false): Decoded {
  const read = (encoding: string, isLatin1: boolean): Decoded => {
    const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
    const text = decoder.decode(bytes, { stream: isCut });
    return { text, isLatin1, isBinary: /[\0-\x08\v\f\x0e-\x1f\x7f]/u.test(text) };
  };
  try {
    return read("utf-8", false);
  } catch {
    return read("latin1", true);
  }
}

/** Returns the first bytes in rows: the offset, the digits, and the ASCII characters. */
export function formatHexRows(bytes: Bytes): string {
  const rows: string[] = [];
  for (let at = 0; at < Math.min(bytes.length, HEX_BYTES_MAX); at += HEX_ROW_BYTES) {
    const row = [...bytes.subarray(at, at + HEX_ROW_BYTES)];
    const digits = row.map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
    const signs = String.fromCharCode(...row).replace(/[^ -~]/gu, ".");
    rows.push(`${at.toString(16).padStart(6, "0")}  ${digits.padEnd(3 * HEX_ROW_BYTES)} ${signs}`);
  }
  return rows.join("\n");
}

/** Returns why a text is not a JSON object or array; null if it is one. */
export function jsonError(text: string): string | null {
  try {
    return typeof JSON.parse(text) === "object" ? null : "expected an object or an array";
  } catch (error) {
    return error instanceof Error ? error.message : "";
  }
}

/**
 * Indents valid JSON, up to the length that is shown. Each token stays as it is written, because a
 * parser would round large numbers and drop repeated keys.
 */
export function layOutJson(json: string): { pieces: JsonPiece[]; isCut: boolean } {
  const pieces: JsonPiece[] = [];
  let room = SHOWN_LENGTH_MAX;
  let depth = 0;
  const lineAt = (level: number): string => `\n${"  ".repeat((depth = level))}`;
  const tokens = tokensOf(json);
  for (let next = tokens.next(); next.done !== true;) {
    const token = next.value;
    next = tokens.next();
    let text = token;
    if (token === "{" || token === "[") text += lineAt(depth + 1);
    else if (token === "}" || token === "]") text = lineAt(depth - 1) + token;
    else if (token === ",") text += lineAt(depth);
    else if (token === ":") text += " ";
    pieces.push({ kind: next.value === ":" ? "key" : kindOf(token), text: text.slice(0, room) });
    room -= text.length;
    if (room < 0) break;
  }
  return { pieces, isCut: room < 0 };
}

function* tokensOf(json: string): Generator<string, undefined> {
  for (let at = 0; at < json.length;) {
    JSON_TOKEN.lastIndex = at;
    const [token = ""] = JSON_TOKEN.exec(json) ?? [];
    at += Math.max(1, token.length);
    if (token !== "") yield /^[[{]/u.test(token) ? token.replace(/\s/gu, "") : token;
  }
}

function kindOf(token: string): JsonPiece["kind"] {
  if (token.startsWith('"')) return "string";
  return /^[\w-]/u.test(token) ? "literal" : "sign";
}

export function isGzip(bytes: Bytes): boolean {
  return bytes[0] === 0x1f && bytes[1] === 0x8b;
}

/** Decompresses gzip up to the limit. For corrupt data, returns the readable prefix. */
export async function decompress(packed: Bytes): Promise<Decompressed> {
  let from = 0;
  const source = new ReadableStream<BufferSource>({
    pull(controller) {
      if (from >= packed.length) controller.close();
      else controller.enqueue(packed.subarray(from, (from += GZIP_CHUNK_BYTES)));
    },
  });
  const reader = source.pipeThrough(new DecompressionStream("gzip")).getReader();
  const bytes = new Uint8Array(DECOMPRESSED_BYTES_MAX);
  let length = 0;
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      bytes.set(part.value.subarray(0, bytes.length - length), length);
      length += part.value.length;
      if (length <= bytes.length) continue;
      await reader.cancel();
      return { bytes, end: "limit" };
    }
    return { bytes: bytes.slice(0, length), end: "whole" };
  } catch {
    return { bytes: bytes.slice(0, length), end: "damaged" };
  }
}
