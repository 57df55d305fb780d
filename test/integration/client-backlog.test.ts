/** A client with more unread output than the server's soft limit. It never pings. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect as dial } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as dialTls } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.ts";
import { CreateMode, OpCode } from "../../src/wire/index.ts";
import { TestAuthority } from "../support/certificates.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { startLeader } from "./support/in-process-server.ts";
import { body, connectRequest, request } from "./support/raw-client.ts";

const host = "127.0.0.1";
const TIMEOUT_MS = 4000;
const BYTES_PER_MS = 1500;

test.each([
  ["TCP", 0],
  ["TLS", 0],
  ["TLS", 1],
])("keeps its session while it reads, and no longer (%s, %i workers)", async (kind, workers) => {
  const authority = new TestAuthority();
  const own = authority.issue({ subject: { CN: "server" }, addresses: [host] });
  const keyStore = `${temporaryFolder()}/own.pem`;
  writeFileSync(keyStore, own.key + own.cert);
  const port = await startLeader(
    `ensemble.clientWorkers=${workers}\nadmin.enableServer=false\nclient.portUnification=true\n` +
      `ssl.clientAuth=none\nssl.keyStore.location=${keyStore}`,
  );
  await using other = await connect(`${host}:${port}`);
  await other.create("/big", Buffer.alloc(1e6));
  const ca = authority.credentials.cert;
  const socket = kind === "TLS" ? dialTls({ host, port, ca }) : dial(port, host);
  onTestFinished(() => void socket.destroy());
  socket.on("error", () => undefined).write(connectRequest({ timeoutMs: TIMEOUT_MS }));
  await once(socket, "data");
  socket.write(request(1, OpCode.create, body.create("/member", "", CreateMode.ephemeral)));
  await once(socket, "data");
  const read = (_: unknown, at: number) => request(2 + at, OpCode.getData, body.read("/big"));
  socket.pause().write(Buffer.concat(Array.from({ length: 60 }, read)));

  const startMs = performance.now();
  let bytes = 0;
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    bytes += (chunk as Buffer).length;
    if (bytes > 2 * TIMEOUT_MS * BYTES_PER_MS) break;
    await sleep(Math.max(0, startMs + bytes / BYTES_PER_MS - performance.now()));
  }
  expect(await other.exists("/member")).not.toBeNull();
  await expect.poll(() => other.exists("/member")).toBeNull();
});
