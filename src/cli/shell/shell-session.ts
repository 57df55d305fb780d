/**
 * The state that the commands of one shell share: the connection, which `close` and `connect` end
 * and replace, the lines typed so far, and whether the events of watches are printed.
 */
import type { EnsembleClient } from "../../client/index.ts";
import { ShellError } from "./shell-error.ts";

/** Connects a client to the servers of a connection string. */
export type Connect = (servers: string) => Promise<EnsembleClient>;

export class ShellSession {
  /** All lines except empty ones; `redo` takes an index of this list. */
  readonly history: string[] = [];
  printsWatches = true;
  /** Whether the shell must end, after `quit` or Ctrl-C. */
  isOver = false;
  /** Resolves when a session ends that nobody closed. */
  readonly lost: Promise<void>;
  readonly #connect: Connect;
  #servers = "";
  #client: EnsembleClient | undefined;
  #reportLoss!: () => void;

  constructor(connect: Connect) {
    this.#connect = connect;
    this.lost = new Promise((resolve) => {
      this.#reportLoss = resolve;
    });
  }

  /** The connection string given last. */
  get servers(): string {
    return this.#servers;
  }

  /** @throws ShellError `notConnected` */
  get client(): EnsembleClient {
    if (this.#client !== undefined) return this.#client;
    throw new ShellError("notConnected", "Not connected: 'connect' opens a session");
  }

  /** "closed" after `close`, else the state of the client. */
  get state(): EnsembleClient["state"] {
    return this.#client?.state ?? "closed";
  }

  /** Whether the session has ended by itself. */
  get isLost(): boolean {
    return this.#client !== undefined && this.#client.hasEnded;
  }

  /** Ends the current session, if any, and opens another on `servers`. @throws ZkError */
  async connect(servers = this.#servers): Promise<void> {
    await this.close();
    this.#servers = servers;
    const client = await this.#connect(servers);
    this.#client = client;
    client.onState(() => {
      if (this.#client === client && client.hasEnded) this.#reportLoss();
    });
  }

  /** Ends the session, if there is one. */
  async close(): Promise<void> {
    const client = this.#client;
    this.#client = undefined;
    await client?.close();
  }
}
