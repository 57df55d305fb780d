/**
 * The program of a worker. It adopts sockets that the main thread has accepted, does their TLS, and
 * relays their bytes. It knows nothing of sessions or nodes, and reads no files. It imports single
 * files, because each worker holds its own copy of the code.
 */
import type { Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { assert } from "../../base/index.ts";
import { routeClient, type PortKind } from "../net/route-client.ts";
import { prepareAccepting, type Accepting } from "../tls/handshakes.ts";
import { TlsAcceptor, acceptedSocketOf, type AcceptorCredentials } from "../tls/tls-acceptor.ts";
import { BatchWriter, Signal, readBatch } from "./batch.ts";
import type { FromWorker, ToWorker, WorkerSettings } from "./messages.ts";
import { SocketRelay } from "./socket-relay.ts";

const settings = workerData as WorkerSettings;
assert(parentPort !== null, "This program runs as a thread");
const port = parentPort;
const batch = new BatchWriter(post, setImmediate);
/** The ids of the sockets that are not closed. */
const ids = new Map<Socket, number>();
const relays = new Map<number, SocketRelay>();

/** It arrives before the first socket that needs it. */
let accepting: Accepting;
const credentials: AcceptorCredentials | null = settings.tls && {
  use: "client",
  settings: settings.tls,
  refresh: () => ({ accepting }),
};

const acceptor = new TlsAcceptor(
  { warn: (...line) => post({ type: "warning", line }) },
  {
    secured: (socket, certificate) => {
      const id = ids.get(acceptedSocketOf(socket));
      // The client may have left while its name was looked up.
      if (id !== undefined) open(socket, { type: "secured", id, certificate });
    },
    refused: (...failure) => post({ type: "refused", failure }),
  },
);

function beginTls(socket: Socket): void {
  assert(credentials !== null, "A port with TLS has credentials");
  acceptor.accept(socket, credentials);
}

function post(message: FromWorker): void {
  port.postMessage(message);
}

function adopt(id: number, socket: Socket, kind: PortKind): void {
  ids.set(socket, id);
  socket.on("error", () => undefined);
  socket.once("close", () => {
    ids.delete(socket);
    relays.delete(id);
    batch.signal(id, Signal.close);
  });
  routeClient(socket, kind, {
    silenceTimeoutMs: settings.silenceTimeoutMs,
    plain: () => open(socket, { type: "plain", id }),
    tls: beginTls,
  });
}

function open(socket: Socket, report: Extract<FromWorker, { id: number }>): void {
  post(report);
  relays.set(report.id, new SocketRelay(report.id, batch, socket));
}

async function catchUp(): Promise<void> {
  // The rest of this turn, one that reads a socket's last bytes, and one that reads its end.
  for (let turn = 0; turn < 3; turn++) await nextTurn();
  batch.flush();
  post({ type: "caught-up" });
}

port.on("message", (message: ToWorker) => {
  if (message instanceof ArrayBuffer) readBatch(message, relays);
  else if (message.type === "adopt") adopt(message.id, message.socket, message.kind);
  else if (message.type === "credentials") accepting = prepareAccepting(message.plan);
  else void catchUp();
});
// A message that is lost would leave a gap in a stream. The worker ends instead.
port.on("messageerror", (error) => {
  throw error;
});
post({ type: "ready" });
