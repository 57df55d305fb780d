/**
 * A port that stays open from the first request until its release. A port that is free in between
 * may be lost, because the system may give it to an outgoing connection of any program. While the
 * port cannot be opened, or its name or interface does not exist yet, this tries again each second.
 */
import { createServer, type Server, type ServerOpts, type Socket } from "node:net";
import type { Logger } from "../../base/index.ts";
import { isSameEndpoint, listen, type Endpoint } from "./endpoint.ts";
import { ListenError } from "./listen-error.ts";

export interface HeldPortOptions {
  /** The kind of peer that connects here, for messages: "learner". */
  readonly what: string;
  readonly sockets: ServerOpts;
  readonly accept: (socket: Socket) => void;
  /** Called after each attempt to listen. */
  readonly attempted?: (problem: ListenError | undefined) => void;
  readonly logger: Logger;
}

const RETRY_MS = 1000;

export class HeldPort {
  readonly #options: HeldPortOptions;
  #endpoint: Endpoint | undefined;
  #server: Server | undefined;
  #retry: NodeJS.Timeout | undefined;
  #problem: ListenError | undefined;

  constructor(options: HeldPortOptions) {
    this.#options = options;
  }

  /** The reason why the port cannot be opened at present. */
  get problem(): ListenError | undefined {
    return this.#problem;
  }

  /** Holds `endpoint` from now on, and no other port. Resolves after the first attempt. */
  async hold(endpoint: Endpoint): Promise<void> {
    if (this.#endpoint !== undefined && isSameEndpoint(this.#endpoint, endpoint)) return;
    this.release();
    this.#endpoint = endpoint;
    await this.#listen(endpoint);
  }

  release(): void {
    clearTimeout(this.#retry);
    this.#server?.close();
    this.#server = undefined;
    this.#endpoint = undefined;
    this.#problem = undefined;
  }

  async #listen(endpoint: Endpoint): Promise<void> {
    const { what, sockets, accept, logger, attempted } = this.#options;
    const server = createServer(sockets, accept);
    this.#server = server;
    const problem = await attempt(server, endpoint, what);
    if (this.#server !== server) {
      server.close();
      return;
    }
    if (problem === undefined) {
      if (this.#problem !== undefined) logger.info("Listening after retry", { what, ...endpoint });
      server.on("error", (error) => {
        logger.error("Listener failed", { what, ...endpoint, reason: error.message });
      });
    } else {
      // Logged once for each reason, because this may last long.
      if (problem.message !== this.#problem?.message) {
        const { reason } = problem;
        logger.error("Cannot listen: retrying every second", { what, ...endpoint, reason });
      }
      this.#retry = setTimeout(() => void this.#listen(endpoint), RETRY_MS);
    }
    this.#problem = problem;
    attempted?.(problem);
  }
}

async function attempt(
  server: Server,
  endpoint: Endpoint,
  what: string,
): Promise<ListenError | undefined> {
  try {
    await listen(server, endpoint, { what });
    return undefined;
  } catch (error) {
    if (error instanceof ListenError) return error;
    throw error;
  }
}
