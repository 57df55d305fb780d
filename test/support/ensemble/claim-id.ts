/** Connects to a port between servers under some id, as a server with a wrong `myid` does. */
import { connect, type Socket } from "node:net";
import {
  JuteWriter,
  PacketType,
  PeerState,
  ZAB_PROTOCOL_VERSION,
  encodeElectionGreeting,
  encodeNotification,
  writeLearnerInfo,
  writeQuorumPacket,
  type Notification,
} from "../../../src/wire/index.ts";

/** Returns a learner's first packet. */
export function introductionOf(
  sid: bigint,
  token?: string,
  type: PacketType = PacketType.observerInfo,
): Buffer {
  const [info, packet] = [new JuteWriter(), new JuteWriter()];
  writeLearnerInfo(info, { sid, protocolVersion: ZAB_PROTOCOL_VERSION, configVersion: 0n, token });
  const data = info.takeCopy();
  writeQuorumPacket(packet, { type, zxid: 0n, data, authInfo: null });
  return packet.takeCopy();
}

/** Returns the greeting and the first vote of a server that looks for a leader. */
export function greetingOf(sid: bigint, more: Partial<Notification> = {}): Buffer {
  const vote = { leader: sid, zxid: 0n, electionEpoch: 1n, peerEpoch: 0n, config: null };
  const frame = new JuteWriter();
  frame.writeBuffer(encodeNotification({ ...vote, state: PeerState.looking, ...more }));
  return Buffer.concat([encodeElectionGreeting({ sid, address: "127.0.0.1:1" }), frame.takeCopy()]);
}

/** Sends `opening`, and returns whether anything comes back before the connection ends. */
export function getsAnswer(port: number, opening: Buffer, host = "127.0.0.1"): Promise<boolean> {
  return getsAnswerOn(connect(port, host), opening);
}

export function getsAnswerOn(socket: Socket, opening: Buffer): Promise<boolean> {
  socket.on("error", () => undefined).write(opening);
  return new Promise<boolean>((resolve) => {
    socket.once("data", () => resolve(true)).once("close", () => resolve(false));
  }).finally(() => socket.destroy());
}
