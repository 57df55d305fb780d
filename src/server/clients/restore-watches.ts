/** Sets the watches that a client has had before it reconnected. */
import type { ReadContext } from "../../tree/index.ts";
import { OpCode, readSetWatches, type JuteReader } from "../../wire/index.ts";
import type { Meter } from "../accounts/index.ts";
import type { ConnectionGate } from "./connection-gate.ts";
import type { ReplyWriter } from "./reply-writer.ts";

interface Restorer extends ReadContext {
  readonly meter: Meter;
  readonly replies: Pick<ReplyWriter, "hasAnswered">;
}

/**
 * Executes `setWatches` or `setWatches2`, and returns the zxid for the reply. Sets no watch and
 * returns undefined if they do not all fit.
 *
 * Clients adopt that zxid, so it must leave theirs as it is: a later one would skip the events of a
 * further chunk that fails. After other replies, `relativeZxid` is too old, and it is 0. Most
 * clients ignore 0, and those that do not, restore their watches first.
 */
export function restoreWatches(
  client: Restorer,
  { room, reads, lastZxid }: Pick<ConnectionGate<Restorer>, "room" | "reads" | "lastZxid">,
  type: number,
  body: JuteReader,
): bigint | undefined {
  const watches = readSetWatches(body, type === OpCode.setWatches2);
  const { relativeZxid, ...lists } = watches;
  const paths = Object.values(lists).flat();
  if (room?.admitsWatches(paths, client.meter.rule) === false) return undefined;
  client.meter.restoring(paths.length);
  reads.setWatches(watches, client);
  return client.replies.hasAnswered || relativeZxid > lastZxid ? 0n : relativeZxid;
}
