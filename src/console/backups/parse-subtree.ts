/** Parses an export, yielding to the event loop so that other users are served. */
import { setImmediate as pause } from "node:timers/promises";
import { inflateSync } from "node:zlib";
import { SubtreeParser, type Subtree } from "../../subtree/index.ts";

const LINES_PER_BATCH = 2000;

/** @throws SubtreeError `file`, with `name` and the line. */
export async function parseSubtree(lines: Iterable<string>, name: string): Promise<Subtree> {
  const parser = new SubtreeParser(name);
  let count = 0;
  for (const line of lines) {
    if (count++ % LINES_PER_BATCH === 0) await pause();
    parser.push(line);
  }
  return parser.end();
}

/** Yields the lines of the `export` job's result, and releases its blocks. */
export function* inflateLines(blocks: Uint8Array[]): Generator<string> {
  for (let block = blocks.shift(); block !== undefined; block = blocks.shift()) {
    yield* inflateSync(block).toString().trimEnd().split("\n");
  }
}
