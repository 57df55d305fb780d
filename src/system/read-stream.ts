/** Reads a stream as a whole, up to a limit. */
import { formatLimit } from "../base/index.ts";

/** The maximum size of an HTTP response from another Ensemble process. */
export const ANSWER_BYTES_MAX = 32 * 1024 * 1024;

/** Returns the body of such an answer as text. @throws RangeError when it is longer. */
export async function readAnswer(body: AsyncIterable<Uint8Array> | null): Promise<string> {
  return body === null ? "" : (await readStream(body, ANSWER_BYTES_MAX, "The response")).toString();
}

/**
 * Returns all bytes of `stream`. Past the limit, it stops reading and destroys the stream.
 *
 * @param what - begins the message, such as "The response".
 * @throws RangeError when the stream is longer.
 */
export async function readStream(
  stream: AsyncIterable<Uint8Array>,
  bytesMax: number,
  what: string,
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of stream) {
    length += chunk.length;
    if (length > bytesMax) {
      throw new RangeError(`${what} is longer than the limit of ${formatLimit(bytesMax)}`);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, length);
}
