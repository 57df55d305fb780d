/** Limits request bodies on servers that need no large ones. Node would drain any length. */
import type { IncomingMessage, RequestListener } from "node:http";
import { formatLimit } from "../../base/index.ts";

/** Clients send a small body unasked, such as `{}` with a POST. */
const BODY_BYTES_MAX = 64 * 1024;
/** A client that sends before it reads would miss the refusal if the connection ended at once. */
const DROPPED_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Returns a listener that drops the body of each request. One that announces a long body gets the
 * status 413, with the `reason`. One that goes on sending loses its connection.
 */
export function withoutBody(
  listener: RequestListener,
  reason = "this port ignores request bodies",
): RequestListener {
  return (request, response) => {
    let bytes = 0;
    request.on("data", ({ length }: Buffer) => {
      bytes += length;
      if (bytes > DROPPED_BYTES_MAX) request.socket.destroy();
    });
    if (Number(request.headers["content-length"] ?? 0) <= BODY_BYTES_MAX) {
      listener(request, response);
      return;
    }
    const error = `Expected a body of at most ${formatLimit(BODY_BYTES_MAX)}: ${reason}`;
    response.writeHead(413, { "Content-Type": "application/json" });
    response.end(`${JSON.stringify({ error })}\n`);
  };
}

/** Resolves to the body; to "" if it is too long or cut off. Call it when the request arrives. */
export function readShortBody(request: IncomingMessage): Promise<string> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    request.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes <= BODY_BYTES_MAX) chunks.push(chunk);
      else resolve("");
    });
    request.on("end", () => resolve(Buffer.concat(chunks).toString()));
    request.on("close", () => resolve(""));
  });
}
