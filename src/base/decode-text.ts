/**
 * Turns users' bytes into text with the platform's `TextDecoder`. Text is UTF-8, unless its
 * byte-order mark says UTF-16. Nothing is guessed: a wrong guess would corrupt passwords and data.
 */

/** Thrown for bytes that are not text. `code` is always `NOT_TEXT`. */
export class TextError extends Error {
  override readonly name = "TextError";
  readonly code = "NOT_TEXT";
  /** Number of the first line that cannot be decoded, counted from 1. */
  readonly line: number;
  /** The expected encoding, what was found and what to do, as the end of "expected …". */
  readonly expected: string;

  constructor(file: string, line: number, found: string) {
    const expected = `text in UTF-8, not ${found}: save it as UTF-8`;
    super(`${file}:${line}: expected ${expected}`);
    this.line = line;
    this.expected = expected;
  }
}

export const LINE_END = /\r\n|\r|\n/u;

const MARKS = [
  ["efbbbf", "utf-8"],
  ["fffe", "utf-16le"],
  ["feff", "utf-16be"],
] as const;

/** Returns the encoding that the byte-order mark names; undefined if `bytes` begin with none. */
export function markedEncoding(bytes: Buffer): (typeof MARKS)[number][1] | undefined {
  const start = bytes.toString("hex", 0, 3);
  return MARKS.find(([mark]) => start.startsWith(mark))?.[1];
}

/** Returns the text in `bytes`, without its byte-order mark. @throws TextError */
export function decodeText(bytes: Buffer, file: string): string {
  return textDecoderFor(bytes, file)(bytes, { line: 1, stream: false });
}

/**
 * Returns a function that decodes the chunks of one input in order, and throws `TextError`. It
 * takes the number of the line that the chunk begins in, and whether more chunks follow.
 *
 * @param head - at least the first two bytes of the input.
 */
export function textDecoderFor(head: Buffer, file: string) {
  const strict = new TextDecoder(markedEncoding(head), { fatal: true });
  // The strict decoder does not tell where it failed. This one puts U+FFFD there.
  const locator = new TextDecoder(markedEncoding(head));
  return (chunk: Uint8Array, { line, stream }: { line: number; stream: boolean }): string => {
    const located = locator.decode(chunk, { stream });
    refuseNull(located, file, line);
    try {
      return strict.decode(chunk, { stream });
    } catch {
      const found = "another encoding or an incomplete character";
      throw new TextError(file, line + lineEndsBefore("\uFFFD", located), found);
    }
  };
}

/**
 * Like `decodeText`, but invalid bytes become U+FFFD. It is for input whose comments may have any
 * encoding, such as PEM; never for a password or for data.
 */
export function decodeLossy(bytes: Buffer): string {
  return new TextDecoder(markedEncoding(bytes)).decode(bytes);
}

/** Turns text with a byte-order mark into UTF-8 without one. Other bytes may be binary and stay. */
export function toUtf8(bytes: Buffer): Buffer {
  return markedEncoding(bytes) === undefined ? bytes : Buffer.from(decodeLossy(bytes));
}

/** Returns `text`. Null bytes are valid UTF-8, but no text file has them. @throws TextError */
export function refuseNull(text: string, file: string, firstLine = 1): string {
  if (!text.includes("\0")) return text;
  const found = "null bytes (binary data, UTF-32, or UTF-16 without a byte-order mark)";
  throw new TextError(file, firstLine + lineEndsBefore("\0", text), found);
}

function lineEndsBefore(character: string, text: string): number {
  return text.slice(0, text.indexOf(character)).split(LINE_END).length - 1;
}
