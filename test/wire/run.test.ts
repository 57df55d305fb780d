/** Tests of runs, and of the dialects in which they travel. */
import { expect, test } from "vitest";
import { decodeRecord } from "../../src/storage/index.ts";
import {
  JuteWriter,
  LinkDialect,
  PacketStream,
  PacketType,
  RUN_BYTES_MAX,
  RunWriter,
  WireError,
  cutRun,
  encodeLeaderInfo,
  payloadsOf,
  runOf,
  runPacket,
  writeQuorumPacket,
  type QuorumPacket,
} from "../../src/wire/index.ts";
import { readRun } from "../../src/wire/run.ts";
import { entryOf, learnerInfo, reconfigEntry, runAt, z, zxidsOf } from "../zab/scripted-peer.ts";

const recordsOf = (...payloads: Buffer[]): Buffer =>
  Buffer.concat(payloads.map((payload) => runOf(payload).bytes));
const payloadAt = (zxid: bigint, bytes = 32): Buffer =>
  Buffer.concat([entryOf(zxid).payload], bytes);

test("a run consists of records that the log's reader takes", () => {
  const payloads = [payloadAt(z(1, 1), 40), payloadAt(z(1, 2), 5000), payloadAt(z(1, 3))];
  const writer = new RunWriter();
  for (const payload of payloads) writer.add((out) => out.writeRaw(payload));
  const run = writer.take(z(1, 3));
  expect(run).toEqual({ first: z(1, 1), last: z(1, 3), count: 3, bytes: recordsOf(...payloads) });
  expect(decodeRecord(run.bytes, 53, run.bytes.length)).toMatchObject({ payload: payloads[1] });
  expect(payloadsOf(run)).toEqual(payloads);
  expect(readRun(z(1, 3), run.bytes)).toEqual(run);
});

test.each([z(0, 9), z(1, 2), z(1, 3), z(1, 4), z(1, 5), z(1, 6), z(1, 7), z(2, 1)])(
  "a run that is cut at %s loses nothing, and both parts are runs",
  (zxid) => {
    const run = runAt(z(1, 3), z(1, 6));
    const [upTo, after] = cutRun(run, zxid);
    expect(upTo ? zxidsOf(upTo) : []).toEqual(zxidsOf(run).filter((one) => one <= zxid));
    expect(after ? zxidsOf(after) : []).toEqual(zxidsOf(run).filter((one) => one > zxid));
    for (const part of [upTo ?? run, after ?? run]) {
      expect(readRun(part.last, part.bytes)).toEqual(part);
    }
  },
);

test("a run with any bit changed or any end missing is refused", () => {
  const { bytes, last } = runAt(z(1, 1), z(1, 3));
  for (let bit = 0; bit < bytes.length * 8; bit++) {
    const damaged = Buffer.from(bytes);
    damaged[bit >> 3]! ^= 1 << (bit & 7);
    expect(() => readRun(last, damaged), `bit ${bit}`).toThrow(WireError);
  }
  for (let length = 0; length < bytes.length; length++) {
    expect(() => readRun(last, bytes.subarray(0, length)), `${length} bytes`).toThrow(WireError);
  }
});

test.each([
  ["a gap", [payloadAt(z(1, 1)), payloadAt(z(1, 3))], "0x100000003 is out of sequence"],
  ["a repeat", [payloadAt(z(1, 3)), payloadAt(z(1, 3))], "0x100000003 is out of sequence"],
  ["two epochs", [payloadAt(z(0, 2)), payloadAt(z(1, 3))], "0x2 is out of sequence"],
  ["another end", [payloadAt(z(1, 3)), payloadAt(z(1, 4))], "its last zxid differs"],
  [
    "a reconfiguration",
    [payloadAt(z(1, 2)), reconfigEntry(z(1, 3), "").payload],
    "cannot be batched",
  ],
  ["too many bytes", [payloadAt(z(1, 2), RUN_BYTES_MAX), payloadAt(z(1, 3))], "at most 65536"],
])("a run of several records with %s is refused", (_what, payloads, message) => {
  expect(() => readRun(z(1, 3), recordsOf(...payloads))).toThrow(message);
});

function packetOf(type: PacketType, data: Buffer): QuorumPacket {
  return { type, zxid: 0n, data, authInfo: null };
}

/** Returns both ends of a link after their handshake. */
function linkOf(leaderOffers: boolean, learnerOffers: boolean): [LinkDialect, LinkDialect] {
  const [leader, learner] = [new LinkDialect(leaderOffers), new LinkDialect(learnerOffers)];
  const introduction = packetOf(PacketType.followerInfo, learnerInfo(1));
  for (const packet of learner.spell(introduction)) leader.read(packet);
  const answer = packetOf(PacketType.leaderInfo, encodeLeaderInfo({}));
  for (const packet of leader.spell(answer)) learner.read(packet);
  return [leader, learner];
}

function spelled(dialect: LinkDialect, type: keyof typeof PacketType): string {
  const packets = dialect.spell(runPacket(PacketType[type], runAt(1n, 2n)));
  const nameOf = (one: number) => Object.entries(PacketType).find(([, its]) => its === one)?.[0];
  return packets.map((packet) => `${nameOf(packet.type)} ${packet.zxid}`).join(", ");
}

test("servers that both offer runs send one packet, one ACK and one COMMIT", () => {
  const [leader, learner] = linkOf(true, true);
  expect(spelled(leader, "proposeRun")).toBe("proposeRun 2");
  expect(spelled(learner, "ack")).toBe("ack 2");
  expect(spelled(leader, "commit")).toBe("commit 2");
  const run = runAt(1n, 2n);
  expect(learner.read({ ...packetOf(PacketType.informRun, run.bytes), zxid: 2n }).run).toEqual(run);
});

test.each([
  [true, false],
  [false, true],
])("leader offers runs: %s, learner: %s; both use ZooKeeper's packets", (...offers) => {
  const [leader, learner] = linkOf(...offers);
  expect(spelled(leader, "proposeRun")).toBe("proposal 1, proposal 2");
  expect(spelled(learner, "ack")).toBe("ack 1, ack 2");
  expect(spelled(leader, "commit")).toBe("commit 1, commit 2");
  expect(spelled(leader, "informRun")).toBe("inform 1, inform 2");
  expect(spelled(leader, "diffRun")).toBe("proposal 1, commit 1, proposal 2, commit 2");
  expect(() => learner.read(runPacket(PacketType.proposeRun, runAt(1n)))).toThrow("not negotiated");
});

test("the longest transaction that fits into a PROPOSAL fits into a run, and no longer one", () => {
  const send = (bytes: number): QuorumPacket[] => {
    const writer = new JuteWriter();
    writeQuorumPacket(writer, runPacket(PacketType.proposeRun, runOf(payloadAt(1n, bytes))));
    const packets: QuorumPacket[] = [];
    const snapshot = (): never => expect.unreachable();
    new PacketStream(100, { packet: (one) => packets.push(one), snapshot }).push(writer.take());
    return packets;
  };
  expect(send(100)).toHaveLength(1);
  expect(() => send(101)).toThrow("field length 114");
});
