import { Socket } from "node:net";
import { expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { DescriptorReserve } from "../../../src/server/clients/descriptor-reserve.ts";
import { RateLimitedLog } from "../../../src/server/limits/index.ts";

const limitedLog = new RateLimitedLog(nullLogger, { monotonicMs: () => 0, wallMs: () => 0 });

test.each([
  [1024, 896],
  [100, 50],
])("with %i file descriptors, clients may use %i", async (descriptorsMax, clientsMax) => {
  const reserve = new DescriptorReserve(descriptorsMax, limitedLog);
  const sockets = Array.from({ length: clientsMax }, () => new Socket());
  expect(sockets.every((socket) => reserve.admit(socket))).toBe(true);
  expect(reserve.admit(new Socket())).toBe(false);
  const [first] = sockets;
  await new Promise<void>((resolve) => first!.once("close", () => resolve()).destroy());
  expect(reserve.admit(new Socket())).toBe(true);
});

test("clients are not limited when the number of file descriptors is unknown", () => {
  const reserve = new DescriptorReserve(null, limitedLog);
  expect(reserve.admit(new Socket())).toBe(true);
});
