/** The client that records histories must not take a malformed answer for a lost connection. */
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { seededRandom } from "../../src/base/index.ts";
import { RecordingClient } from "../integration/faults/recording-client.ts";
import { Workload } from "../integration/faults/workload.ts";
import { framed } from "../integration/support/raw-client.ts";

test("it retries after a lost connection, and fails with the bytes of a wrong ConnectResponse", async () => {
  const reply = "00000003000000010000000200000000";
  const answers = [Buffer.alloc(0), framed(Buffer.from(reply, "hex"))];
  const server = createServer((socket) => {
    socket.once("data", () => {
      socket.end(answers.shift()!);
      if (answers.length === 0) client.end();
    });
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { address, port } = server.address() as AddressInfo;
  const random = seededRandom(1);
  const history = { operations: [], events: [], ends: [] };
  const workload = new Workload(random, history, 1000);
  const client = new RecordingClient({ random, history, workload, hosts: [address], port });

  await expect(client.run()).rejects.toThrow(
    `Expected a ConnectResponse from 127.0.0.1, but got the frame ${reply} among 20 bytes`,
  );
});
