/** Both peer ports ask the transport whether a connection may use the server id that it claims. */
import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { nullLogger as logger } from "../../../src/base/index.ts";
import { ElectionNetwork } from "../../../src/server/peers/election-network.ts";
import { PeerReachability } from "../../../src/server/peers/peer-reachability.ts";
import { plainTransport } from "../../../src/server/peers/peer-transport.ts";
import { QuorumLinks } from "../../../src/server/peers/quorum-links.ts";
import { systemTimers as clock } from "../../../src/system/index.ts";
import { PacketType, writeQuorumPacket } from "../../../src/wire/index.ts";
import { bodyOf } from "../../tree/support/leader-rig.ts";

const data = bodyOf((out) => out.writeLong(2n));

function transportOf(isConfirmed: boolean) {
  const inner = {
    ...plainTransport,
    guard: vi.fn(plainTransport.guard.bind(plainTransport)),
    confirm: () => isConfirmed,
    admitted: vi.fn(),
  };
  const view = { onChange: vi.fn() } as never;
  return {
    inner,
    transport: new PeerReachability(inner, { sid: 1n, view, clock, logger }).transport,
  };
}

function socketWith(bytes: Buffer): Socket {
  const options = { setNoDelay: vi.fn(), setTimeout: vi.fn(), setKeepAlive: vi.fn() };
  const socket = Object.assign(new PassThrough(), options);
  socket.write(bytes);
  return socket as unknown as Socket;
}

test.for([true, false])("the quorum port (confirmed: %s)", async (isConfirmed) => {
  const [packet, ignore] = [vi.fn(), vi.fn()];
  const links = new QuorumLinks(
    {
      accepted: ignore,
      opened: ignore,
      closed: ignore,
      progress: ignore,
      snapshot: ignore,
      packet,
    },
    { dataBytesMax: 1024, logger, transport: transportOf(isConfirmed).transport },
  );
  for (const type of [PacketType.followerInfo, PacketType.observerInfo]) {
    links.accept(
      socketWith(bodyOf((out) => writeQuorumPacket(out, { type, zxid: 0n, data, authInfo: null }))),
    );
  }
  await new Promise(setImmediate);
  expect(packet).toHaveBeenCalledTimes(isConfirmed ? 2 : 0);
});

test.for([
  { isConfirmed: true, member: 2n, admitted: 1 },
  { isConfirmed: false, member: 2n, admitted: 0 },
  { isConfirmed: true, member: 3n, admitted: 0 },
])(
  "the election port (confirmed: $isConfirmed, member: $member)",
  async ({ isConfirmed, member, admitted }) => {
    const { inner, transport } = transportOf(isConfirmed);
    const bind = { host: "127.0.0.1", port: 0 };
    const network = new ElectionNetwork({
      ...{
        sid: 1n,
        currentEpoch: () => 0,
        bind,
        address: "127.0.0.1:0",
        peers: new Map([[member, bind]]),
        transport,
        logger,
      },
      ...{ takesJoiners: false, connectTimeoutMs: 5000, tcpKeepAlive: false, listenTriesMax: 1 },
      ...{ anomalies: { note: vi.fn() } as never, received: vi.fn(), failed: vi.fn() },
    });
    onTestFinished(() => network.close());
    await network.listen();
    inner.guard.mock.lastCall?.[1](socketWith(data));
    await new Promise(setImmediate);
    expect(inner.admitted).toHaveBeenCalledTimes(admitted);
  },
);
