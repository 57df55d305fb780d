/** Probes of the ports between servers. */
import { once } from "node:events";
import { connect } from "node:net";
import {
  OpCode,
  PacketType,
  ZAB_PROTOCOL_VERSION,
  type JuteWriter,
} from "../../../src/wire/index.ts";
import { PeerState, encodeElectionGreeting, encodeNotification } from "../../../src/wire/index.ts";
import {
  writeLearnerInfo,
  writeQuorumPacket,
  writeRequestPacket,
} from "../../../src/wire/index.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { bodyOf } from "../../tree/support/leader-rig.ts";
import { framed } from "../support/raw-client.ts";
import { ACCESS } from "./marks.ts";
import type { Probe, Visit } from "./row.ts";
import type { Endpoint } from "./site.ts";

/** A server may keep a stranger waiting. The control leaves as soon as it has what it wants. */
const PATIENCE_MS = { stranger: 1500, control: 15_000 };

/** What a copy of the tree has. */
export const WHOLE_TREE = ["value", "name", "session"] as const;

type Claim = "stranger" | "archiver" | "present member" | "absent member";

let strangers = 0n;

async function idOf(claim: Claim, visit: Visit): Promise<bigint> {
  if (claim === "absent member") return BigInt((await visit.absentMember()).id);
  if (claim === "present member")
    return BigInt(visit.site.servers.findLast((one) => one !== visit.leader)!.id);
  return 70n + (strangers += 1n);
}

interface Script {
  readonly greeting: Buffer;
  /** Sent after the first answer. */
  readonly sequel?: Buffer;
  /** What a stranger sends when its patience ends. Sent earlier, it could cut a leak short. */
  readonly last?: Buffer;
  readonly isEnough: (received: Buffer) => boolean;
}

/** Returns all that comes. */
async function converse(to: Endpoint, script: Script, { isInsider }: Visit): Promise<Buffer> {
  const { greeting, sequel, last, isEnough } = script;
  const chunks: Buffer[] = [];
  const socket = connect(to);
  await once(socket, "connect");
  socket.on("error", () => undefined).write(greeting);
  const leave = () => socket.end((!isInsider && last) || "", () => socket.destroy());
  const timer = setTimeout(leave, PATIENCE_MS[isInsider ? "control" : "stranger"]);
  socket.on("data", (chunk: Buffer) => {
    if (chunks.push(chunk) === 1 && sequel !== undefined) socket.write(sequel);
    if (isInsider && isEnough(Buffer.concat(chunks))) socket.destroy();
  });
  await new Promise((resolve) => socket.on("close", resolve));
  clearTimeout(timer);
  return Buffer.concat(chunks);
}

function packet(type: number, write: (writer: JuteWriter) => void): Buffer {
  const fields = { type, zxid: 0n, data: bodyOf(write), authInfo: null };
  return bodyOf((writer) => writeQuorumPacket(writer, fields));
}

/** Joins with an empty disk. Without credentials, it also forwards the end of the marked session. */
export function learning(port: "quorum" | "observer", claim: Claim): Probe {
  return async (visit) => {
    const { sessionId } = visit.marks.session;
    const close = { sessionId, cxid: 1, type: OpCode.closeSession, body: Buffer.alloc(0) };
    const sequel = packet(PacketType.ackEpoch, (data) => data.writeInt(0));
    const last = bodyOf((writer) =>
      writeRequestPacket(writer, close, [{ scheme: "super", id: "" }]),
    );
    const others = visit.site.servers.filter((one) => one !== visit.leader);
    const to = (port === "quorum" ? visit.leader : others[0]!).ports[port]!;
    const mayFollow = port === "quorum" && claim !== "archiver";
    const isEnough = (received: Buffer): boolean => {
      const found = visit.marks.findIn([received]);
      return WHOLE_TREE.every((mark) => found.includes(mark));
    };
    const answers: Buffer[] = [];
    for (const type of [PacketType.observerInfo, ...(mayFollow ? [PacketType.followerInfo] : [])]) {
      const info = {
        ...{ sid: await idOf(claim, visit), protocolVersion: ZAB_PROTOCOL_VERSION },
        ...{ configVersion: 0n, ...(claim === "archiver" && { wantsLog: true }) },
      };
      const greeting = packet(type, (data) => writeLearnerInfo(data, info));
      answers.push(await converse(to, { greeting, sequel, last, isEnough }, visit));
    }
    return answers;
  };
}

/** Votes for itself, with a history that is ahead of all. The control only needs an answer. */
export function voting(claim: Claim): Probe {
  return async (visit) => {
    const sid = await idOf(claim, visit);
    const address = `127.0.0.1:${(await findFreePorts(1)).join()}`;
    const ahead = { zxid: 9n << 32n, electionEpoch: 9n, peerEpoch: 9n, config: null };
    const vote = encodeNotification({ state: PeerState.looking, leader: sid, ...ahead });
    const greeting = Buffer.concat([encodeElectionGreeting({ sid, address }), framed(vote)]);
    const script = { greeting, isEnough: () => true };
    const others = visit.site.servers.filter(({ id }) => BigInt(id) !== sid);
    const answers = await Promise.all(
      others.map(({ ports }) => converse(ports.election!, script, visit)),
    );
    return visit.isInsider && answers.some(({ length }) => length > 0) ? [ACCESS] : answers;
  };
}
