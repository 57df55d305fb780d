/** A TCP proxy on loopback that drops a server's replies, and with them the connection. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { onTestFinished } from "vitest";

/** Returns its address. After a chunk of requests that `isDoomed`, no reply gets through. */
export async function lossyProxy(
  port: number,
  isDoomed: (requests: Buffer) => boolean,
): Promise<string> {
  const sockets = new Set<Socket>();
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: "127.0.0.1", port, noDelay: true });
    let drops = false;
    sockets.add(client);
    client.on("data", (chunk: Buffer) => {
      drops ||= isDoomed(chunk);
      server.write(chunk);
    });
    server.on("data", (chunk: Buffer) => (drops ? client.destroy() : client.write(chunk)));
    client.on("error", () => undefined).on("close", () => server.end());
    server.on("error", () => undefined).on("close", () => client.end());
  });
  onTestFinished(() => {
    proxy.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}
