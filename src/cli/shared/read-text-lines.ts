/** Reads lines of text from a stream, such as a script on standard input. */
import { createReadStream } from "node:fs";
import { EnsembleError, LINE_END, decodeText, errnoOf } from "../../base/index.ts";
import { formatLimit, textDecoderFor } from "../../base/index.ts";
import { FileError } from "../../system/files/index.ts";

/** Room for the longest value that a log can hold, in base64. */
const LINE_BYTES_MAX = 192 * 1024 * 1024;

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
 * @throws TextError for a line that is not text. Other lines that arrived together with it are not
 *     yielded.
 * @throws EnsembleError `usage` for a line that is too long.
 */
export async function* readTextLines(
  input: AsyncIterable<Uint8Array>,
  name: string,
): AsyncGenerator<string, void> {
  let decode: ReturnType<typeof textDecoderFor> | undefined;
  let head = Buffer.alloc(0);
  let line = 1;
  // The text after the last line feed. A carriage return in it may be half of a line ending.
  let waiting = "";
  let waitingBytes = 0;
  for await (let chunk of input) {
    if (decode === undefined) {
      chunk = head = Buffer.concat([head, chunk]);
      if (head.length < 2) continue;
      decode = textDecoderFor(head, name);
    }
    const text = decode(chunk, { line, stream: true });
    const end = text.lastIndexOf("\n") + 1;
    waitingBytes += Buffer.byteLength(end === 0 ? text : text.slice(0, text.indexOf("\n")));
    if (waitingBytes > LINE_BYTES_MAX) {
      const expected = `expected a line of at most ${formatLimit(LINE_BYTES_MAX)}`;
      throw new EnsembleError("usage", `${name}:${line}: ${expected}`);
    }
    if (end === 0) {
      waiting += text;
      continue;
    }
    const lines = linesOf(waiting + text.slice(0, end));
    yield* lines;
    line += lines.length;
    waiting = text.slice(end);
    waitingBytes = Buffer.byteLength(waiting);
  }
  const rest = decode?.(Buffer.alloc(0), { line, stream: false }) ?? decodeText(head, name);
  yield* linesOf(waiting + rest);
}

function linesOf(text: string): string[] {
  const lines = text.split(LINE_END);
  if (lines.at(-1) === "") lines.pop();
  return lines;
}
