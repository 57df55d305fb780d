import { expect, test } from "vitest";
import { BufferLimits } from "../../../src/server/limits/buffer-limits.ts";
import { largestHolders } from "../../../src/server/memory/buffer-holders.ts";

function holder(remoteAddress: string, memoryBytes: number) {
  const buffers = { memoryBytes, claimedBytes: 0, stalledMs: 0 };
  return { remoteAddress, frameBytesMax: 1000, frames: { buffers } };
}

test("a crowd pays before a neighbour that holds more than any one of it", () => {
  const holders = [
    holder("quiet", 1000),
    ...Array.from({ length: 250 }, () => holder("crowd", 100)),
  ];
  const limits = new BufferLimits(1000, () => 0);
  limits.resize(24_000);
  limits.total.memory = 26_000;
  const closed = largestHolders(holders, limits).map(({ remoteAddress }) => remoteAddress);
  expect(closed).toEqual(Array.from({ length: 50 }, () => "crowd"));
});
