/**
 * Handles the packets of a leadership transfer on a learner in service. Only Ensemble leaders send
 * them (see `hand-over.ts`).
 */
import {
  JuteReader,
  PacketType,
  WireError,
  decodeHandOver,
  encodeHoldAnswer,
  type QuorumPacket,
} from "../../wire/index.ts";
import type { PeerContext, Successor } from "../peer-context.ts";

/** Whether a packet belongs to a leadership transfer. */
export function isHandOverPacket({ type }: QuorumPacket): boolean {
  return type >= PacketType.hold && type <= PacketType.sessionMoved;
}

/**
 * Handles a packet of a leadership transfer. Returns the next leader if the packet ends the
 * leadership.
 *
 * @param newestZxid the newest transaction that the leader has sent.
 * @throws WireError when the packet is invalid.
 */
export function receiveHandOver(
  { type, zxid, data }: QuorumPacket,
  { history, currentEpoch, isReachable, findIneligibility, outbox }: PeerContext,
  newestZxid: bigint,
): Successor | undefined {
  const { events } = outbox.pending;
  if (type === PacketType.handOver) {
    const { target, voters } = decodeHandOver(data);
    // A vote for the target claims its history: this server must have the same, all of it decided.
    if (zxid !== history.last || zxid !== newestZxid) {
      throw new WireError("bad-value", "HANDOVER zxid does not match the local history");
    }
    return { leader: target, zxid, peerEpoch: BigInt(currentEpoch), voters };
  }
  if (type === PacketType.hold) {
    const ineligibility = findIneligibility() ?? (isReachable ? undefined : "unreachable");
    events.push({ kind: "hold", answer: encodeHoldAnswer(ineligibility) });
  } else if (type === PacketType.release) events.push({ kind: "release" });
  else if (data !== null) {
    events.push({ kind: "session-moved", sessionId: new JuteReader(data).readLong() });
  }
  return undefined;
}
