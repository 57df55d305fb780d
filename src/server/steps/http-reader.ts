/** Lets an HTTP response take an answer that is made in steps. */
import type { ServerResponse } from "node:http";
import type { Reader } from "./answer-sender.ts";

/** How long an answer over HTTP waits for its reader, in all. */
export const HTTP_READER_MS_MAX = 30_000;

/** A short answer states its length, also for HEAD. A long one is chunked. */
export function readerOf(response: ServerResponse): Reader {
  return {
    get destroyed() {
      return response.destroyed;
    },
    write: (text) => response.write(text),
    end: (text) => {
      if (!response.headersSent) response.setHeader("Content-Length", Buffer.byteLength(text));
      response.end(text);
    },
    destroy: () => response.destroy(),
    once: (event, listener) => response.once(event, listener),
    off: (event, listener) => response.off(event, listener),
  };
}
