/**
 * The dialect of one quorum link. The replication core knows only runs. Two servers that both
 * announce it in their handshake send a run as one packet, with one ACK and one COMMIT. For all
 * others, such as ZooKeeper, a run is expanded into separate packets for each transaction.
 *
 * Packets of single transactions are understood in both dialects, and become runs of one.
 */
import { JuteReader } from "./jute-reader.ts";
import { JuteWriter } from "./jute-writer.ts";
import { PacketType } from "./protocol.ts";
import {
  decodeLeaderInfo,
  encodeLeaderInfo,
  isIntroduction,
  isRunPacket,
  readLearnerInfo,
  writeLearnerInfo,
  type QuorumPacket,
} from "./quorum-packet.ts";
import { payloadsOf, readRun, runOf, type Run } from "./run.ts";
import { WireError } from "./wire-error.ts";
import { formatHex } from "./zxid.ts";

/** A packet as the core knows it. */
export interface LinkPacket extends QuorumPacket {
  /** The run that the packet carries. On an ACK or COMMIT to be sent: the run that it is about. */
  readonly run?: Run;
}

export class LinkDialect {
  readonly #offersRuns: boolean;
  readonly #token: string | undefined;
  #speaksRuns = false;
  #isArchiver = false;

  /** @param token what a learner presents with its id. */
  constructor(offersRuns = true, token?: string) {
    this.#offersRuns = offersRuns;
    this.#token = token;
  }

  get speaksRuns(): boolean {
    return this.#speaksRuns;
  }

  get isArchiver(): boolean {
    return this.#isArchiver;
  }

  /** Returns the packets that go on the link for `packet`. */
  spell(packet: LinkPacket): QuorumPacket[] {
    const { run, data } = packet;
    if (run !== undefined) return this.#speaksRuns ? [packet] : expandRun(packet.type, run);
    if (data !== null && isIntroduction(packet)) {
      const writer = new JuteWriter();
      const own = { takesRuns: this.#offersRuns, token: this.#token };
      writeLearnerInfo(writer, { ...readLearnerInfo(new JuteReader(data)), ...own });
      return [{ ...packet, data: writer.takeCopy() }];
    }
    if (packet.type === PacketType.leaderInfo && this.#speaksRuns) {
      return [
        { ...packet, data: encodeLeaderInfo({ ...decodeLeaderInfo(data), takesRuns: true }) },
      ];
    }
    return [packet];
  }

  /**
   * Returns what a packet from the link is for the core.
   * @throws WireError when its transactions or its handshake are malformed.
   */
  read(packet: QuorumPacket): LinkPacket {
    const { type, zxid, data } = packet;
    if (type === PacketType.proposal) return runPacket(PacketType.proposeRun, runIn(zxid, data));
    if (type === PacketType.inform) return runPacket(PacketType.informRun, runIn(zxid, data));
    if (isRunPacket(type)) {
      if (this.#speaksRuns) return runPacket(type, readRun(zxid, data ?? Buffer.alloc(0)));
      throw new WireError(
        "unknown-type",
        "Cannot accept a transaction batch: batching was not negotiated",
      );
    }
    if (type === PacketType.leaderInfo) this.#agree(decodeLeaderInfo(data).takesRuns);
    else if (data !== null && isIntroduction(packet)) {
      const { takesRuns, wantsLog = false } = readLearnerInfo(new JuteReader(data));
      this.#agree(takesRuns);
      this.#isArchiver = wantsLog;
    }
    return packet;
  }

  #agree(takesRuns = false): void {
    this.#speaksRuns = this.#offersRuns && takesRuns;
  }
}

/** Returns the packet that carries, acknowledges or commits a run. */
export function runPacket(type: PacketType, run: Run): LinkPacket {
  return { type, zxid: run.last, data: isRunPacket(type) ? run.bytes : null, authInfo: null, run };
}

/** Returns the run of a packet's one transaction. @throws WireError unless it has `zxid`. */
export function runIn(zxid: bigint, payload: Buffer | null): Run {
  const run = runOf(payload ?? Buffer.alloc(0));
  if (run.last === zxid) return run;
  const problem = `its payload has zxid ${formatHex(run.last)}`;
  throw new WireError("bad-value", `Invalid transaction ${formatHex(zxid)}: ${problem}`);
}

function expandRun(type: PacketType, run: Run): QuorumPacket[] {
  const packets: QuorumPacket[] = [];
  const payloads = isRunPacket(type) ? payloadsOf(run) : [];
  for (let index = 0, zxid = run.first; index < run.count; index++, zxid++) {
    packets.push({ type: singleType(type), zxid, data: payloads[index] ?? null, authInfo: null });
    if (type !== PacketType.diffRun) continue;
    packets.push({ type: PacketType.commit, zxid, data: null, authInfo: null });
  }
  return packets;
}

function singleType(type: PacketType): PacketType {
  if (type === PacketType.informRun) return PacketType.inform;
  return isRunPacket(type) ? PacketType.proposal : type;
}
