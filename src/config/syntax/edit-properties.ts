/**
 * Edits a properties file that a user wrote: removes some entries and adds others at the end. All
 * other lines keep their bytes, including comments and line endings, whatever the encoding.
 */
import { markedEncoding } from "../../base/index.ts";
import { findConfigKey } from "../keys/index.ts";
import { parseProperties } from "./properties.ts";

export interface PropertiesEdit {
  /** Name of the file, for messages. */
  readonly file: string;
  /** Documented names of the keys whose entries are removed, such as `server.*`. */
  readonly removed: ReadonlySet<string>;
  /** Keys and values of the added entries. */
  readonly added: Readonly<Record<string, string>>;
}

/** Returns the edited file. @throws ConfigError for bytes that are not a properties file. */
export function editProperties(bytes: Buffer, edit: PropertiesEdit): Buffer {
  const encoding = markedEncoding(bytes) ?? "utf-8";
  if (encoding === "utf-8") {
    // Latin-1 has one character per byte: keys are ASCII, and all other bytes stay unchanged.
    return Buffer.from(editText(bytes.toString("latin1"), edit), "latin1");
  }
  const isBigEndian = encoding === "utf-16be";
  const text = (isBigEndian ? Buffer.from(bytes).swap16() : bytes).toString("utf16le");
  const edited = Buffer.from(editText(text, edit), "utf16le");
  return isBigEndian ? edited.swap16() : edited;
}

/**
 * A byte-order mark. In text that was decoded as Latin-1, the mark of UTF-8 has three characters.
 */
const markPattern = /^(?:\uFEFF|\u00EF\u00BB\u00BF)/u;

function editText(whole: string, { file, removed, added }: PropertiesEdit): string {
  const mark = markPattern.exec(whole)?.[0] ?? "";
  const text = whole.slice(mark.length);
  const lines = text.match(/[^\r\n]+(?:\r\n|\r|\n)?|\r\n|\r|\n/gu) ?? [];
  const gone = new Set<number>();
  for (const { key, line } of parseProperties(text, file)) {
    if (!removed.has(findConfigKey(key)?.name ?? "")) continue;
    let index = line - 1;
    gone.add(index);
    // An entry continues on the next line as long as its lines end in a backslash.
    for (; endsInOddBackslashes(lines[index] ?? ""); index += 1) gone.add(index + 1);
  }
  const lineEnd = /\r\n|\r|\n/u.exec(text)?.[0] ?? "\n";
  const kept = lines.filter((_, index) => !gone.has(index)).join("");
  const isOpen = kept !== "" && !/[\r\n]$/u.test(kept);
  const entries = Object.entries(added).map(([key, value]) => `${key}=${escape(value)}${lineEnd}`);
  return [mark, kept, isOpen ? lineEnd : "", ...entries].join("");
}

function endsInOddBackslashes(line: string): boolean {
  return (/(?<!\\)(\\+)[\r\n]*$/u.exec(line)?.[1]?.length ?? 0) % 2 === 1;
}

/** Escapes a value as ASCII, which means the same in every encoding. */
function escape(value: string): string {
  return value.replaceAll("\\", String.raw`\\`).replaceAll(/[^ -~]/g, (unit) => {
    return String.raw`\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}
