/**
 * Gathers output as UTF-8, for commands that print hundreds of thousands of lines. Joining strings
 * and encoding the result costs twice as much.
 */
import { JuteWriter, viewOf } from "../../../wire/index.ts";
import { dataToJson, formatJsonValue } from "./json-line.ts";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const TEXT_START = encodeOnce('{"text":"');
const TEXT_END = encodeOnce('"}');

/** Returns the form in which `TextBytes` takes a text that is used often. */
export function encodeOnce(text: string): DataView {
  return viewOf(Buffer.from(text));
}

export class TextBytes {
  readonly #out = new JuteWriter();

  get length(): number {
    return this.#out.length;
  }

  encoded(text: DataView): void {
    this.#out.writeBytesOf(text, 0, text.byteLength);
  }

  text(text: string): void {
    if (!this.#plain(text)) this.#out.writeRaw(Buffer.from(text));
  }

  /** Appends the same as `formatJsonLine`. */
  jsonText(text: string): void {
    const start = this.length;
    this.#out.writeByte(QUOTE);
    if (this.#plain(text)) {
      this.#out.writeByte(QUOTE);
    } else {
      this.#out.rewind(start);
      this.text(formatJsonValue(text));
    }
  }

  /** Appends the same as `formatJsonLine`. */
  jsonData(data: Buffer | null): void {
    if (data === null || !isPlainData(data)) {
      this.text(formatJsonValue(data && dataToJson(data)));
      return;
    }
    this.encoded(TEXT_START);
    this.#out.writeRaw(data);
    this.encoded(TEXT_END);
  }

  /** Returns all that was appended since the last call. */
  take(): Buffer {
    const bytes = this.#out.takeCopy();
    this.#out.shrink();
    return bytes;
  }

  /** Appends a text only if all its characters are plain, and returns whether they are. */
  #plain(text: string): boolean {
    const start = this.length;
    const view = this.#out.reserve(text.length);
    for (let at = 0; at < text.length; at++) {
      const unit = text.charCodeAt(at);
      if (!isPlain(unit)) {
        this.#out.rewind(start);
        return false;
      }
      view.setUint8(start + at, unit);
    }
    return true;
  }
}

/** Whether it is printable ASCII that JSON takes as it is. */
function isPlain(unit: number): boolean {
  return unit >= 0x20 && unit <= 0x7e && unit !== QUOTE && unit !== BACKSLASH;
}

function isPlainData(data: Buffer): boolean {
  let at = 0;
  while (at < data.length && isPlain(data[at]!)) at++;
  return at === data.length;
}
