/** Reads a configuration file as text. */
import { TextError, decodeText } from "../base/index.ts";
import { readUserBytes, readFailureReason } from "../system/files/user-files.ts";
import { ConfigError } from "./config-error.ts";
import { decodeProperties } from "./syntax/decode-properties.ts";

const CONFIG_FILE_BYTES_MAX = 1024 * 1024;

/**
 * The kind of a text file; `properties` is one that ZooKeeper reads with Java's `Properties.load`.
 */
export type TextFileKind = "properties";

/** Reads the files besides the main one. The parser's caller passes it in. */
export type ReadTextFile = typeof readTextFile;

/**
 * Returns the text of a file, or null when the file does not exist.
 *
 * @throws ConfigError when the file cannot be read, is not text, or is too long for a
 * configuration.
 */
export function readTextFile(path: string, kind?: TextFileKind): string | null {
  let bytes: Buffer;
  try {
    bytes = readUserBytes(path, CONFIG_FILE_BYTES_MAX);
  } catch (error) {
    const code = readFailureReason(error);
    if (code === "ENOENT" || code === "ENOTDIR") return null;
    const expected = `a file that can be read (${code})`;
    throw new ConfigError({ file: path, expected }, { cause: error });
  }
  try {
    return kind === "properties" ? decodeProperties(bytes, path) : decodeText(bytes, path);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    const { line, expected } = error;
    throw new ConfigError({ file: path, line, expected }, { cause: error });
  }
}
