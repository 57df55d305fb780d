/**
 * Finds TCP ports for the configuration files of servers. A port must stay free until its server
 * starts, and while that restarts. So the ports lie above those that Linux gives to outgoing
 * connections, and other test processes see a claim on each: a Unix socket without a file.
 */
import { randomInt } from "node:crypto";
import { createServer } from "node:net";
import type { ListenOptions, Server } from "node:net";

const FIRST_PORT = 61_000;
const PORT_COUNT = 4500;
/** A process gives up its oldest claims beyond this number. */
const CLAIMS_MAX = 600;

const claims: Server[] = [];
let next = randomInt(PORT_COUNT);

/** Returns `count` different ports that nobody listens on at 127.0.0.1. */
export async function findFreePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let tried = 0; ports.length < count; tried++) {
    if (tried === PORT_COUNT) throw new Error(`Cannot find ${count} free ports from ${FIRST_PORT}`);
    const port = FIRST_PORT + (next++ % PORT_COUNT);
    if ((await claim(port)) && (await isFree(port))) ports.push(port);
  }
  return ports;
}

async function claim(port: number): Promise<boolean> {
  if (process.platform !== "linux") return true;
  const socket = await listen({ path: `\0ensemble-test-port-${port}` });
  if (socket !== null && claims.push(socket.unref()) > CLAIMS_MAX) claims.shift()?.close();
  return socket !== null;
}

async function isFree(port: number): Promise<boolean> {
  const listener = await listen({ host: "127.0.0.1", port });
  if (listener !== null) await new Promise((resolve) => listener.close(resolve));
  return listener !== null;
}

/** Returns null when the address is in use. */
function listen(options: ListenOptions): Promise<Server | null> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", () => resolve(null));
    server.listen(options, () => resolve(server));
  });
}
