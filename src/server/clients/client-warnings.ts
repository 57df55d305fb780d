/** Warnings about a client's frames. Clients can cause them at will, so their rate is limited. */
import { formatHex, type WireError } from "../../wire/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { ClientConnection } from "./client-connection.ts";
import type { LongOutput, LongRequest, OutputRefusal } from "./connection-gate.ts";

export function warnOfBadFrame(
  log: RateLimitedLog,
  client: ClientConnection,
  error: WireError,
): void {
  const fields = { ...fieldsOf(client), reason: error.message };
  log.warn("Closing client connection: invalid request", fields);
}

export function warnOfLongRequest(
  log: RateLimitedLog,
  client: ClientConnection,
  request: LongRequest,
): void {
  const { bytes, limit, isReadLimit = false } = request;
  const also = isReadLimit ? ", and the room for large reads" : "";
  log.warn(`Request refused: it exceeds jute.maxbuffer${also}`, {
    ...fieldsOf(client),
    bytes,
    limit,
  });
}

const refusals: Readonly<Record<OutputRefusal, string>> = {
  reply: "Read refused: the response would exceed ensemble.replyMaxInBytes",
  search: "Read refused: it would search too many znodes",
  backlog: "Read refused: client output buffers are full",
  events: "Closing client connection: its output buffer is full",
};

/** @param limit - the server's `jute.maxbuffer`. */
export function warnOfLongOutput(
  log: RateLimitedLog,
  client: ClientConnection,
  output: LongOutput,
  limit: number,
): void {
  if (typeof output === "string") {
    const { replyBytesMax, frames } = client;
    const fields = { ...fieldsOf(client), replyBytesMax, unreadBytes: frames.buffers.heldBytes };
    log.warn(refusals[output], fields);
    return;
  }
  const { type, path, bytes } = output;
  const fields = { ...fieldsOf(client), request: type, path, bytes, limit };
  log.warn("Response exceeds jute.maxbuffer: the client may disconnect", fields);
}

function fieldsOf(client: ClientConnection): { remote: string; session: string } {
  return { remote: client.remoteAddress, session: formatHex(client.sessionId) };
}
