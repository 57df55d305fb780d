/**
 * Decodes a properties file. Java defines the format as Latin-1, so ZooKeeper's files have it; but
 * editors save UTF-8, and people add lines to old files. No other format has two encodings.
 */
import { isUtf8 } from "node:buffer";
import { decodeText, markedEncoding, refuseNull } from "../../base/index.ts";

/** Except in UTF-16, a line that is not UTF-8 means what it does to Java. @throws TextError */
export function decodeProperties(bytes: Buffer, file: string): string {
  const marked = markedEncoding(bytes);
  if (marked !== undefined && marked !== "utf-8") return decodeText(bytes, file);
  const text = bytes.toString("latin1", marked === undefined ? 0 : Buffer.byteLength("\uFEFF"));
  return refuseNull(text, file).replaceAll(/[^\r\n]+/gu, (asInJava) => {
    const line = Buffer.from(asInJava, "latin1");
    return isUtf8(line) ? line.toString() : asInJava;
  });
}
