import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { PeerGate } from "../../../src/server/peers/peer-gate.ts";

test("a trial of the quorum port is no link without TLS", async () => {
  const gate = new PeerGate({ quorum: null } as never);
  const { promise: accepted, resolve } = Promise.withResolvers<Socket>();
  const server = createServer(gate.guard("quorum", resolve));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const learner = connect((server.address() as AddressInfo).port, "127.0.0.1");
  onTestFinished(() => {
    learner.destroy();
    server.close();
  });
  const socket = await accepted;
  expect(gate.plainLinks).toEqual([]);
  learner.write("FOLLOWERINFO");
  await once(socket, "data");
  expect(gate.plainLinks).toMatchObject([{ kind: "quorum", isTls: false }]);
  expect(gate.isAuthenticated(socket)).toBe(false);
});
