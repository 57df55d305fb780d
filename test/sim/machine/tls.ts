/**
 * Replaces the connections of `node:tls` in simulated processes. A handshake takes one round trip,
 * as in TLS 1.3. Nothing is encrypted or verified, and clients show no certificate.
 */
import { EventEmitter } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import tls from "node:tls";
import { createConnection, type Socket } from "./net.ts";
import type { Address } from "./tcp.ts";

/** One byte, so that the network cannot split it. */
const HELLO = Buffer.of(0x16);

/** To be called once, in a process of its own. */
export function installTls(): void {
  Object.assign(tls, { connect, createServer });
  syncBuiltinESMExports();
}

function connect(to: Address): Socket {
  const socket = createConnection(to, () => socket.write(HELLO));
  afterHello(socket, () => socket.emit("secureConnect"));
  return socket;
}

function createServer(_options: unknown, secured: (socket: Socket) => void): EventEmitter {
  return new EventEmitter().on("connection", (socket: Socket) => {
    afterHello(socket, () => {
      socket.write(HELLO);
      secured(Object.assign(socket, { getPeerX509Certificate: () => undefined }));
    });
    socket.on("error", () => undefined).resume();
  });
}

/** Hides the first input from the socket's listeners. */
function afterHello(socket: Socket, then: () => void): void {
  const received = socket.received.bind(socket);
  socket.received = (bytes) => {
    socket.received = received;
    if (bytes.equals(HELLO)) then();
    else socket.destroy();
  };
}
