/** Warnings about a client's frames. Clients can cause them at will, so their rate is limited. */
import { formatHex } from "../../wire/index.ts";
import type { WireError } from "../../wire/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { ClientConnection } from "./client-connection.ts";
import type { LongReply } from "./connection-gate.ts";

export function warnOfBadFrame(
  log: RateLimitedLog,
  client: ClientConnection,
  error: WireError,
): void {
  const fields = { ...fieldsOf(client), reason: error.message };
  log.warn("Closing client connection: it sent what cannot be read", fields);
}

export function warnOfLongReply(
  log: RateLimitedLog,
  client: ClientConnection,
  { type, path, bytes }: LongReply,
  limit: number,
): void {
  const fields = { ...fieldsOf(client), request: type, path, bytes, limit };
  log.warn("Reply is longer than jute.maxbuffer: the client may disconnect over it", fields);
}

function fieldsOf(client: ClientConnection): { remote: string; session: string } {
  return { remote: client.remoteAddress, session: formatHex(client.sessionId) };
}
