/** Sets the watches that a client has had before it reconnected. */
import type { ReadContext } from "../../tree/index.ts";
import { OpCode, readSetWatches, type JuteReader } from "../../wire/index.ts";
import type { Meter } from "../accounts/index.ts";
import type { ConnectionGate } from "./connection-gate.ts";

/**
 * The zxid of the reply. Clients adopt any positive one. A later one would skip the events of a
 * further chunk that fails, and `relativeZxid` may be older than a reply that the client has seen.
 */
export const RESTORED_ZXID = 0n;

/** Executes `setWatches` or `setWatches2`. Sets none and returns false if they do not all fit. */
export function restoreWatches<Client extends ReadContext & { readonly meter: Meter }>(
  client: Client,
  { room, reads }: Pick<ConnectionGate<Client>, "room" | "reads">,
  type: number,
  body: JuteReader,
): boolean {
  const watches = readSetWatches(body, type === OpCode.setWatches2);
  const paths = Object.values({ ...watches, relativeZxid: [] }).flat();
  if (room?.admitsWatches(paths) === false) return false;
  client.meter.restoring(paths.length);
  reads.setWatches(watches, client);
  return true;
}
