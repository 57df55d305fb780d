/** The archiver's side of the quorum protocol, packet by packet. */
import { describe, expect, test } from "vitest";
import { Tail } from "../../src/backup/archiver/tail.ts";
import { PacketType, encodeLeaderInfo, formatHex } from "../../src/wire/index.ts";
import { ArchivedHistory } from "./support/archived-history.ts";

const typeNames = new Map<number, string>(
  Object.entries(PacketType).map(([name, type]) => [type, name]),
);

/** A tail whose packets and reports a test reads as lines. */
function script() {
  const lines: string[] = [];
  const tail = new Tail({
    send: ({ type, zxid }) => lines.push(`send ${typeNames.get(type)} ${formatHex(zxid)}`),
    found: ({ ensembleId }) => lines.push(`found ${ensembleId}`),
    offered: () => undefined,
    started: (start, zxid) => lines.push(`${start} ${formatHex(zxid)}`),
    committed: (zxid) => lines.push(`committed ${formatHex(zxid)}`),
    reached: (zxid) => lines.push(`reached ${formatHex(zxid)}`),
  });
  const receive = (type: PacketType, zxid: bigint, data: Buffer | null = null): string[] => {
    lines.length = 0;
    tail.receive({ type, zxid, data, authInfo: null });
    return [...lines];
  };
  return { tail, receive, lines };
}

const history = new ArchivedHistory();
const payloads = [1, 2, 3, 4].map((count) => history.create(`/n${count}`, count));
const [first, second, third] = payloads;

describe("Tail", () => {
  test("reports nothing before a new leader's UPTODATE", () => {
    const { tail, receive, lines } = script();
    tail.introduce(900n, 1000);
    expect(lines).toEqual(["send observerInfo 0x0"]);
    const info = encodeLeaderInfo({ ensembleId: "an-id" });
    expect(receive(PacketType.leaderInfo, 0x200000000n, info)).toEqual(["found an-id"]);
    lines.length = 0;
    tail.follow(0x100000001n);
    expect(lines).toEqual(["send ackEpoch 0x100000001"]);
    expect(receive(PacketType.diff, 0x100000002n)).toEqual(["continues 0x100000002"]);
    expect(receive(PacketType.proposal, 0x100000002n, second)).toEqual([]);
    expect(receive(PacketType.commit, 0x100000002n)).toEqual([]);
    expect(receive(PacketType.newLeader, 0x200000000n)).toEqual(["send ack 0x200000000"]);
    expect(receive(PacketType.upToDate, -1n)).toEqual([
      "send ack 0x200000000",
      "committed 0x100000002",
    ]);
    expect(receive(PacketType.inform, 0x100000003n, third)).toEqual(["committed 0x100000003"]);
    expect(receive(PacketType.ping, 0x100000003n)).toEqual([
      "send ping 0x100000003",
      "reached 0x100000003",
    ]);
  });

  test("streams a catch-up if the leader has committed in its own epoch", () => {
    const { tail, receive } = script();
    receive(PacketType.leaderInfo, 0x100000000n);
    tail.follow(0x100000001n);
    receive(PacketType.diff, 0x100000003n);
    expect(receive(PacketType.proposal, 0x100000002n, second)).toEqual([]);
    expect(receive(PacketType.commit, 0x100000002n)).toEqual(["committed 0x100000002"]);
    expect(receive(PacketType.ping, 0x100000003n)).toEqual(["send ping 0x100000002"]);
  });

  test("keeps only the start of a large unconfirmed catch-up, and then disconnects", () => {
    const { receive, lines } = script();
    receive(PacketType.leaderInfo, 0x200000000n);
    receive(PacketType.diff, 0x200000000n);
    for (const payload of payloads) {
      expect(receive(PacketType.inform, 0n, Buffer.concat([payload], 30_000_000))).toEqual([]);
    }
    expect(() => receive(PacketType.upToDate, -1n)).toThrow("in batches");
    expect(lines.slice(1)).toEqual(["committed 0x100000001", "committed 0x100000002"]);
  });

  test("asks for all data with a zxid of an unknown epoch, and skips what the snapshot has", () => {
    const { tail, receive, lines } = script();
    receive(PacketType.leaderInfo, 0x100000000n, null);
    lines.length = 0;
    tail.follow(null);
    expect(lines).toEqual(["send ackEpoch 0x200000000"]);
    expect(receive(PacketType.snap, 0x100000001n)).toEqual(["snapshot 0x100000001"]);
    expect(receive(PacketType.inform, 0x100000001n, first)).toEqual([]);
    expect(receive(PacketType.inform, 0x100000002n, second)).toEqual(["committed 0x100000002"]);
  });

  test("ends with an error when a commit does not belong to the oldest proposal", () => {
    const { receive } = script();
    receive(PacketType.proposal, 0x100000001n, first);
    expect(() => receive(PacketType.commit, 0x100000002n)).toThrow("commit 0x100000002");
  });
});
