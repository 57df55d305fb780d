/** The leader's packets that a learner only passes on to the layer of sessions. */
import type { Fifo } from "../../base/index.ts";
import { PacketType, type QuorumPacket } from "../../wire/index.ts";
import { answerSync, type SyncOrigin } from "../leading/sync-queue.ts";
import { receivePingBody, type PeerContext } from "../peer-context.ts";

/**
 * Passes PING, SYNC or REVALIDATE on; returns false for any other packet.
 *
 * @param syncs those that were sent to the leader, in order.
 * @throws WireError if the body of a PING is malformed.
 */
export function passOn(
  packet: QuorumPacket,
  context: PeerContext,
  syncs: Fifo<SyncOrigin>,
): boolean {
  const { outbox } = context;
  const { events } = outbox.pending;
  if (packet.type === PacketType.ping) {
    receivePingBody(context, packet.data);
    events.push({ kind: "ping", zxid: packet.zxid });
  } else if (packet.type === PacketType.revalidate) events.push({ kind: "revalidated", packet });
  else if (packet.type === PacketType.sync) {
    const asked = syncs.shift();
    if (asked !== undefined) answerSync(outbox, asked);
  } else return false;
  return true;
}
