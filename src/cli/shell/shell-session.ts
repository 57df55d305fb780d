/**
 * The state that the commands of one shell share: the connection, which `close` and `connect` end
 * and replace, the current node, the lines typed so far, and whether events are printed.
 */
import { posix } from "node:path";
import { EnsembleError } from "../../base/index.ts";
import { parseConnectString, type EnsembleClient } from "../../client/index.ts";
import { unmarkPath } from "./typed-path.ts";

/** Connects a client to the servers of a connection string. */
export type Connect = (servers: string) => Promise<EnsembleClient>;

export class ShellSession {
  /** All lines except empty ones; `redo` takes an index of this list. */
  readonly history: string[] = [];
  printsWatches = true;
  /** Whether the shell must end, after `quit` or Ctrl-C. */
  isOver = false;
  /**
   * The node at which relative paths begin. Null in a script until its first `cd`: zkCli refuses
   * relative paths, and its scripts must not change other nodes here.
   */
  currentPath: string | null = null;
  /** Whether a mark such as `\u{202e}` in a path stands for its character, as `ls` shows it. */
  readsMarks = false;
  /** Ends the running command gracefully, if that command handles Ctrl-C itself. */
  stopCommand: (() => void) | undefined;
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

  /** @throws EnsembleError `notServing` */
  get client(): EnsembleClient {
    if (this.#client !== undefined) return this.#client;
    throw new EnsembleError("notServing", "Not connected: 'connect' opens a session");
  }

  /** "closed" after `close`, else the state of the client. */
  get state(): EnsembleClient["state"] {
    return this.#client?.state ?? "closed";
  }

  /** Whether the session has ended by itself. */
  get isLost(): boolean {
    return this.#client !== undefined && this.#client.hasEnded;
  }

  /**
   * Returns the absolute path for a word. An empty word stays invalid, because it often comes from
   * a variable that is not set.
   *
   * @param fallback - where relative paths begin if there is no current node.
   */
  resolve(word: string, fallback?: "/"): string {
    const from = this.currentPath ?? fallback;
    const path = this.readsMarks ? unmarkPath(word) : word;
    return from === undefined || path === "" ? path : posix.resolve(from, path);
  }

  /** Opens another session, which the caller closes. @throws ZkError */
  openExtraSession(servers: string): Promise<EnsembleClient> {
    return this.#connect(servers);
  }

  /** Ends the current session, if any, and opens another on `servers`. @throws ZkError */
  async connect(servers = this.#servers): Promise<void> {
    // A connection string that is refused must not cost the session and its ephemeral nodes.
    if (this.#client !== undefined) parseConnectString(servers);
    await this.close();
    if (servers !== this.#servers && this.currentPath !== null) this.currentPath = "/";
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
