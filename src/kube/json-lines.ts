/**
 * Parses the body of a watch: one JSON value per line. A line that is not JSON, or that the end of
 * the stream cuts off, is an error. It cannot be skipped: it was an event, and the store would be
 * wrong without it.
 */

import { StringDecoder } from "node:string_decoder";
import { KubeError } from "./kube-error.ts";

/** Far above 1.5 MiB, the largest object that etcd accepts. */
const LINE_LENGTH_MAX = 16 * 1024 * 1024;

/**
 * Yields the values of `body` in order. Calls `onChunk` for all that arrives, whole lines or not.
 *
 * @throws KubeError with BAD_RESPONSE.
 */
export async function* jsonLines(
  body: AsyncIterable<Buffer>,
  onChunk: () => void,
): AsyncGenerator<unknown, void, undefined> {
  const decoder = new StringDecoder("utf8");
  let rest = "";
  for await (const chunk of body) {
    onChunk();
    // Only the new text is searched, so that a long line is not searched for each of its chunks.
    const [first = "", ...others] = decoder.write(chunk).split("\n");
    const lines = [rest + first, ...others];
    rest = lines.pop() ?? "";
    for (const line of lines) if (line !== "") yield parseLine(line);
    if (rest.length > LINE_LENGTH_MAX) {
      throw new KubeError("BAD_RESPONSE", `A watch event exceeds ${LINE_LENGTH_MAX} characters`);
    }
  }
  if (rest !== "") throw new KubeError("BAD_RESPONSE", "A watch event is truncated");
}

function parseLine(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch (error) {
    throw new KubeError("BAD_RESPONSE", "A watch event is not JSON", { cause: error });
  }
}
