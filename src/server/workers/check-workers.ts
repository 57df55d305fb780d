/** Refuses workers on a Node.js that cannot pass a socket to a thread. */
import { Socket } from "node:net";
import { ConfigError, type ServerConfig } from "../../config/index.ts";
import { asTransferList } from "./messages.ts";

/** @throws ConfigError when the configuration asks for workers, and they cannot run. */
export function checkWorkers({ file, clientWorkers }: ServerConfig): void {
  if (clientWorkers === 0 || canTransferSockets()) return;
  throw new ConfigError({
    file,
    key: "ensemble.clientWorkers",
    expected: `0, as Node.js ${process.versions.node} cannot pass sockets to threads (24.20 can)`,
    found: String(clientWorkers),
  });
}

/** Versions with support throw a specific error code for an unconnected socket. */
function canTransferSockets(): boolean {
  const socket = new Socket();
  try {
    structuredClone(socket, { transfer: asTransferList(socket) });
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ERR_WORKER_HANDLE_NOT_TRANSFERABLE";
  }
}
