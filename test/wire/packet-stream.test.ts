/** Tests of splitting the bytes of a quorum link into packets. */
import { expect, test } from "vitest";
import { JuteWriter, PacketStream, PacketType, writeQuorumPacket } from "../../src/wire/index.ts";
import type { QuorumPacket } from "../../src/wire/index.ts";

const packets: QuorumPacket[] = [null, 0, 3, 700].flatMap((bytes) =>
  [null, [], [{ scheme: "ip", id: "127.0.0.1" }]].map((authInfo) => {
    const data = bytes === null ? null : Buffer.alloc(bytes, 7);
    return { type: PacketType.request, zxid: -1n, data, authInfo };
  }),
);

test.each([1, 3, 16, 19, 21, 500])("a packet comes with its last byte, in chunks of %i", (size) => {
  const writer = new JuteWriter();
  const ends = packets.map((packet) => {
    writeQuorumPacket(writer, packet);
    return writer.length;
  });
  const bytes = writer.take();
  const received: QuorumPacket[] = [];
  const stream = new PacketStream(1000, {
    packet: (packet) => received.push(packet),
    snapshot: () => expect.unreachable(),
  });
  for (let at = 0; at < bytes.length; at += size) {
    stream.push(bytes.subarray(at, at + size));
    expect(received).toHaveLength(ends.filter((end) => end <= at + size).length);
  }
  expect(received).toEqual(packets);
});
