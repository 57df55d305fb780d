/**
 * The only reader of user-supplied files. It handles byte-order marks and UTF-16, and stops at a
 * size limit, even on an endless device or pipe. A lint rule enforces its use.
 */
import { closeSync, openSync, readSync } from "node:fs";
import {
  LINE_END,
  TextError,
  decodeLossy,
  decodeText,
  errnoOf,
  formatLimit,
  messageOf,
  refuseNull,
  toUtf8,
} from "../../base/index.ts";
import { FileError } from "./file-error.ts";

/** Far above the longest bundles of certificates, keytabs and kubeconfigs. */
const USER_FILE_BYTES_MAX = 16 * 1024 * 1024;

const COMMENT = /^\s*[#;!]/u;

const PIECE_BYTES = 64 * 1024;

/** Returns the text of a file. @throws FileError; TextError when it is not text. */
export function readUserText(file: string): string {
  return decodeText(readUserBytes(file), file);
}

/** Like `readUserText`, for files of other programs that allow any encoding in comments. */
export function readForeignText(file: string): string {
  const text = refuseNull(decodeLossy(readUserBytes(file)), file);
  const index = text
    .split(LINE_END)
    .findIndex((line) => line.includes("\uFFFD") && !COMMENT.test(line));
  if (index >= 0) throw new TextError(file, index + 1, "another encoding");
  return text;
}

/** Returns a password without the spaces and line ends that editors and `echo` put behind it. */
export function readUserPassword(file: string): string {
  return readUserText(file).trimEnd();
}

/** Reads a file that is either PEM or binary. PEM comes as OpenSSL reads it. @throws FileError */
export function readUserPem(file: string): Buffer {
  return toUtf8(readUserBytes(file));
}

/** Returns a file byte for byte: one that is binary, or that is copied. @throws FileError */
export function readUserBytes(file: string, bytesMax = USER_FILE_BYTES_MAX): Buffer {
  try {
    const descriptor = openSync(file, "r");
    try {
      return readToEnd(descriptor, bytesMax);
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    throw FileError.from(error, "read", file);
  }
}

/** Returns why one of these functions has failed: a code such as "ENOENT", or a few words. */
export function readFailureReason(error: unknown): string {
  if (!(error instanceof FileError)) return messageOf(error);
  return errnoOf(error.cause) ?? messageOf(error.cause);
}

function readToEnd(descriptor: number, bytesMax: number): Buffer {
  const pieces: Buffer[] = [];
  const room = Buffer.allocUnsafe(PIECE_BYTES);
  for (let length = 0; length <= bytesMax;) {
    const count = readSync(descriptor, room);
    if (count === 0) return Buffer.concat(pieces, length);
    pieces.push(Buffer.from(room.subarray(0, count)));
    length += count;
  }
  throw new RangeError(`it is longer than the limit of ${formatLimit(bytesMax)}`);
}
