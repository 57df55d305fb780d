/** The input of a quorum link, on a stream that has much waiting. */
import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { QuorumLinks } from "../../../src/server/peers/quorum-links.ts";
import { JuteWriter, PacketType, writeQuorumPacket } from "../../../src/wire/index.ts";

const ignore = (): void => undefined;

test("a link brings about 2 MiB in one pass of the event loop, and loses nothing", async () => {
  const seen: (number | "turn")[] = [];
  const links = new QuorumLinks(
    {
      ...{ accepted: ignore, opened: ignore, closed: ignore, progress: ignore },
      snapshot: () => expect.unreachable(),
      packet: (_, { zxid }) => {
        if (typeof seen.at(-1) !== "number") setImmediate(() => seen.push("turn"));
        seen.push(Number(zxid));
      },
    },
    { dataBytesMax: 2 ** 20, logger: nullLogger },
  );
  const socket = Object.assign(new PassThrough({ objectMode: true }), { setNoDelay: ignore });
  links.accept(socket as unknown as Socket);
  for (let zxid = 1n; zxid <= 10n; zxid++) {
    const [out, data] = [new JuteWriter(), Buffer.alloc(2 ** 19)];
    writeQuorumPacket(out, { type: PacketType.ping, zxid, data, authInfo: null });
    socket.write(out.take());
  }
  await expect.poll(() => seen.join(" ")).toBe("1 2 3 4 turn 5 6 7 8 turn 9 10 turn");
});
