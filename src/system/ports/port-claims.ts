/**
 * Ports that this process has reserved for its members, listening or not. Other `ensemble up`
 * processes see a claim as an abstract Unix socket named after the port. It replies with the
 * holder, and disappears when the holder exits. Outside Linux, a claim holds only within this
 * process. Other programs know nothing of claims, so a port is also test-bound first.
 */
import { connect, createServer, type ListenOptions, type Server } from "node:net";
import { CodedError } from "../../base/index.ts";
import { LOCAL_HOST, dialledHost } from "./hosts.ts";
import { findPortUser } from "./port-user.ts";

/** Thrown when ports cannot be claimed. The message has a line for each problem. */
export class PortError extends CodedError<"PORT_TAKEN"> {
  override readonly name = "PortError";
}

/** Why a port cannot be claimed. */
export interface PortProblem {
  readonly port: number;
  /** Such as "in use by java (process 12)". */
  readonly reason: string;
  /** Whether the port becomes free by itself, because nobody listens there. */
  readonly isTransient: boolean;
}

const ASK_TIMEOUT_MS = 1_000;

export class PortClaims {
  readonly host: string;
  readonly #holder: string;
  readonly #claims = new Map<number, Server | null>();

  /** @param holder - describes this process to people. */
  constructor(host: string, holder: string) {
    this.host = host;
    this.#holder = holder;
  }

  /** @throws PortError if no port at all can listen on the host. */
  async checkHost(): Promise<void> {
    const failure = await tryToListen({ host: this.host, port: 0 });
    if (failure === null) return;
    const problem = `Cannot listen on ${this.host} (${failure})`;
    throw new PortError("PORT_TAKEN", `${problem}: --host takes an address of this machine`);
  }

  /**
   * Claims a port. Returns null on success, else why the port cannot be claimed. A port that is
   * already claimed counts as in use.
   */
  async claim(port: number, host = this.host): Promise<PortProblem | null> {
    if (this.#claims.has(port)) return this.#problem(port, "in use by another member");
    const isUsual = dialledHost(host) === LOCAL_HOST;
    const name = `\0ensemble-up-port-${port}${isUsual ? "" : `-${host}`}`;
    const claim = await this.#announce(name);
    if (claim === "taken") {
      const holder = await askHolder(name);
      return this.#problem(port, `in use by ${holder}`);
    }
    const failure = await tryToListen({ host, port, exclusive: true });
    if (failure === null) {
      this.#claims.set(port, claim);
      return null;
    }
    claim?.close();
    if (failure !== "EADDRINUSE") return this.#problem(port, `unavailable (${failure})`);
    const user = isUsual ? findPortUser(port) : null;
    const isTransient = user?.isTransient === true;
    const what = isTransient ? "held by a connection" : "in use";
    const program = user?.program ?? null;
    const by = program === null ? "" : ` ${isTransient ? "of" : "by"} ${program}`;
    return { port, reason: `${what}${by}`, isTransient };
  }

  release(ports: Iterable<number>): void {
    for (const port of ports) {
      this.#claims.get(port)?.close();
      this.#claims.delete(port);
    }
  }

  /** Releases all ports. */
  close(): void {
    this.release([...this.#claims.keys()]);
  }

  #problem(port: number, reason: string): PortProblem {
    return { port, reason, isTransient: false };
  }

  /** Opens the socket of a claim. Returns null where there are no such sockets. */
  async #announce(name: string): Promise<Server | "taken" | null> {
    if (process.platform !== "linux") return null;
    const server = createServer((socket) => {
      socket.on("error", () => undefined);
      socket.end(this.#holder);
    });
    server.unref();
    const failure = await listen(server, { path: name });
    if (failure === null) return server;
    return failure === "EADDRINUSE" ? "taken" : null;
  }
}

/** Any local process can hold a claim, and answer without end. */
const HOLDER_LENGTH_MAX = 4096;

async function askHolder(name: string): Promise<string> {
  return new Promise((resolve) => {
    let text = "";
    const socket = connect({ path: name });
    const finish = (): void => {
      socket.destroy();
      resolve(text === "" ? "another 'ensemble up'" : text);
    };
    socket.setTimeout(ASK_TIMEOUT_MS, finish).setEncoding("utf8");
    socket.on("data", (chunk: string) => {
      text = (text + chunk).slice(0, HOLDER_LENGTH_MAX);
      if (text.length === HOLDER_LENGTH_MAX) finish();
    });
    socket.on("error", finish).on("end", finish);
  });
}

/** Listens for a moment. Returns null on success, else the system's error code. */
async function tryToListen(options: ListenOptions): Promise<string | null> {
  const server = createServer((socket) => socket.destroy());
  const failure = await listen(server, options);
  if (failure === null) await new Promise((resolve) => server.close(resolve));
  return failure;
}

async function listen(server: Server, options: ListenOptions): Promise<string | null> {
  return new Promise((resolve) => {
    server.once("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen(options, () => resolve(null));
  });
}
