/** Keeps ZooKeeper from starting by binding its ports, since it does not lock its directories. */
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { errnoOf, EnsembleError } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";

export class PortHold {
  readonly #servers: Server[] = [];

  /** Listens at the server's ports. @throws EnsembleError `refused` when one is in use. */
  async take(config: ServerConfig): Promise<void> {
    const own = config.myId === null ? undefined : config.servers.get(config.myId);
    const members = config.replicated ? (own?.addresses ?? []) : [];
    await this.#hold(config, config.clientPortAddress, config.clientPort);
    await this.#hold(config, config.secureClientPortAddress, config.secureClientPort);
    const clientPorts = this.#servers.length;
    for (const { host, electionPort } of members) await this.#hold(config, host, electionPort);
    // The restore of another voter would take an open election port for a running server.
    if (clientPorts > 0) this.release(clientPorts);
  }

  release(from = 0): void {
    for (const server of this.#servers.splice(from)) server.close();
  }

  async #hold({ file }: ServerConfig, host: string | null, port: number | null): Promise<void> {
    if (port === null || port === 0 || (await this.#listen(host, port))) return;
    throw new EnsembleError(
      "refused",
      `Port ${port} of ${file} is in use, so its server appears to be running: stop it first`,
    );
  }

  /** Returns false if another process has the port. */
  async #listen(host: string | null, port: number): Promise<boolean> {
    const server = createServer((socket) => socket.destroy());
    try {
      await once(server.listen({ port, ...(host === null ? {} : { host }) }), "listening");
      this.#servers.push(server);
      return true;
    } catch (error) {
      // No server runs at an address that this machine does not have.
      return errnoOf(error) !== "EADDRINUSE";
    }
  }
}
