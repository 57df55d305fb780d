/** Reads lines of text from a stream, such as a script on standard input. */
import { createReadStream } from "node:fs";
import { EnsembleError, TextError, decodeText, errnoOf } from "../../base/index.ts";
import { formatLimit, isUtf16 } from "../../base/index.ts";
import { FileError } from "../../system/files/index.ts";

/** Room for the longest value that a log can hold, in base64. */
const LINE_BYTES_MAX = 192 * 1024 * 1024;

const LINE_FEED = 0x0a;

/** Like `readTextLines`, for a file of any length. @throws FileError */
export async function* readFileLines(file: string): AsyncGenerator<string, void> {
  try {
    yield* readTextLines(createReadStream(file, { highWaterMark: 1024 * 1024 }), file);
  } catch (error) {
    throw errnoOf(error)?.startsWith("E") === true ? FileError.from(error, "read", file) : error;
  }
}

/**
 * Yields the lines of `input`, each as soon as it is complete, without its line ending.
 *
 * @param name - the name of the input, for messages.
 * @throws TextError for a line that is not UTF-8. Other lines that arrived together with it are not
 *     yielded.
 * @throws EnsembleError `usage` for a line that is too long.
 */
export async function* readTextLines(
  input: AsyncIterable<Uint8Array>,
  name: string,
): AsyncGenerator<string, void> {
  let waiting: Uint8Array[] = [];
  let waitingBytes = 0;
  let line = 1;
  const decode = (): string[] => linesOf(decodeText(Buffer.concat(waiting), name, line));
  for await (const chunk of inUtf8(input, (found) => new TextError(name, line, found))) {
    // A null byte ends the reading, so there is no need to wait for the end of its line.
    const end = chunk.includes(0) ? chunk.length : chunk.lastIndexOf(LINE_FEED) + 1;
    if (waitingBytes + (end === 0 ? chunk.length : chunk.indexOf(LINE_FEED)) > LINE_BYTES_MAX) {
      const expected = `expected a line of at most ${formatLimit(LINE_BYTES_MAX)}`;
      throw new EnsembleError("usage", `${name}:${line}: ${expected}`);
    }
    if (end > 0) {
      waiting.push(chunk.subarray(0, end));
      const lines = decode();
      yield* lines;
      line += lines.length;
      [waiting, waitingBytes] = [[], 0];
    }
    waiting.push(chunk.subarray(end));
    waitingBytes += chunk.length - end;
  }
  yield* decode();
}

/** Passes the input on, and converts it if it is marked as UTF-16. */
async function* inUtf8(
  input: AsyncIterable<Uint8Array>,
  failure: (found: string) => Error,
): AsyncGenerator<Uint8Array, void> {
  let head: Buffer | null = Buffer.alloc(0);
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  const convert = (bytes: Uint8Array, stream: boolean): Uint8Array => {
    try {
      return decoder === undefined ? bytes : Buffer.from(decoder.decode(bytes, { stream }));
    } catch {
      throw failure("UTF-16 with an incomplete character");
    }
  };
  for await (let chunk of input) {
    if (head !== null) {
      head = Buffer.concat([head, chunk]);
      // Only these bytes can start a byte order mark, which is up to four bytes (UTF-32).
      if (head.length < 4 && (head[0] ?? 0xff) >= 0xfe) continue;
      if (isUtf16(head)) {
        if (head.readUInt16LE(2) === 0) throw failure("UTF-32");
        decoder = new TextDecoder(head[0] === 0xfe ? "utf-16be" : "utf-16le", { fatal: true });
      }
      [chunk, head] = [head, null];
    }
    yield convert(chunk, true);
  }
  yield head ?? convert(Buffer.alloc(0), false);
}

function linesOf(text: string): string[] {
  const lines = text.split(/\r\n|\r|\n/u);
  if (lines.at(-1) === "") lines.pop();
  return lines;
}
