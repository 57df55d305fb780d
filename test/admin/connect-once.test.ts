/** What a tool says about a server that has not accepted its session. */
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { explainNoServer } from "../../src/admin/connect-once.ts";
import { ZkError } from "../../src/client/index.ts";

test("a follower that lags too far is not said to serve", async () => {
  const report = "Zxid: 0x1\nMode: follower\nServer id: 1\nCause: behind: It lags\n";
  await using server = createServer((socket) => socket.resume().end(report));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const error = await explainNoServer(new ZkError("connectionLoss", "No server"), address);
  expect((error as Error).message).toContain(`${address} is running but not serving. It lags`);
});
