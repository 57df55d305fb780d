import dns from "node:dns";
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { nodeTransport, tlsTransport } from "../../src/client/transport/transport-node.ts";
import { spyOnBuiltin } from "../support/spy-on-builtin.ts";

test("a host with several addresses reports why each has failed", async () => {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = { host: "localhost", port: (server.address() as AddressInfo).port };
  await once(server.close(), "close");
  // As `localhost` resolves on macOS and Windows.
  const found = [
    { address: "::1", family: 6 },
    { address: "127.0.0.1", family: 4 },
  ];
  spyOnBuiltin(vi.spyOn(dns, "lookup")).mockImplementation((...args: unknown[]) => {
    setImmediate(args.at(-1) as (...results: unknown[]) => void, null, found);
  });
  const cause = await new Promise<Error | null>((closed) => {
    nodeTransport.connect(address, { opened: vi.fn(), received: vi.fn(), closed });
  });
  expect(cause?.message).toMatch(/::1.*ECONNREFUSED 127\.0\.0\.1/u);
});

test("a name's last address is used while the DNS is down", async () => {
  const server = createServer((socket) => socket.end());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  let error: Error | null = null;
  spyOnBuiltin(vi.spyOn(dns, "lookup")).mockImplementation((...args: unknown[]) => {
    const found = error ? undefined : [{ address: "127.0.0.1", family: 4 }];
    setImmediate(args.at(-1) as (...results: unknown[]) => void, error, found);
  });
  const opens = async (host: string): Promise<boolean> => {
    const opened = vi.fn();
    await new Promise((closed) => {
      nodeTransport.connect({ host, port }, { opened, received: vi.fn(), closed });
    });
    return opened.mock.calls.length > 0;
  };
  expect(await opens("known.test")).toBe(true);
  error = Object.assign(new Error("getaddrinfo EAI_AGAIN"), { code: "EAI_AGAIN" });
  expect([await opens("known.test"), await opens("unknown.test")]).toEqual([true, false]);
});

test("a failure of TLS is reported by its reason alone", async () => {
  const server = createServer((socket) => {
    socket.on("error", () => socket.destroy()).once("data", () => socket.write("plain text"));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const address = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  const cause = await new Promise<Error | null>((closed) => {
    tlsTransport({}).connect(address, { opened: vi.fn(), received: vi.fn(), closed });
  });
  expect(cause?.message).toMatch(/^TLS failed: [a-z ]+$/u);
});
