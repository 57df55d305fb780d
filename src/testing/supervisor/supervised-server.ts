/** One server of a test's ensemble: its process over kills and restarts, and the relays to it. */
import { askServer, type ServerReport } from "../../admin/index.ts";
import { messageOf } from "../../base/index.ts";
import { commandOf } from "../../system/installation.ts";
import { LOCAL_HOST } from "../../system/ports/index.ts";
import { RpcProcess } from "../rpc-process.ts";
import type { ServerCalls, ServerFiles } from "../calls.ts";
import { Relay } from "./relay.ts";

export class SupervisedServer {
  readonly id: number;
  readonly port: number;
  readonly #files: ServerFiles;
  readonly #relays: Relay[] = [];
  #process: RpcProcess<ServerCalls> | null = null;
  #state: "down" | "starting" | "up" = "down";
  #failure: string | null = null;

  constructor(id: number, port: number, files: ServerFiles) {
    this.id = id;
    this.port = port;
    this.#files = files;
  }

  get isRunning(): boolean {
    return this.#state !== "down";
  }

  /** Why the server is down, unless the test has killed it. */
  get failure(): string | null {
    return this.#failure;
  }

  get log(): string {
    return this.#process?.output ?? "";
  }

  get lastLines(): string {
    return this.#process?.lastLines ?? "";
  }

  /** Starts the process unless it runs, and returns at once. An earlier one must be gone. */
  start(): void {
    if (this.isRunning) return;
    const command = commandOf("testing-server", ["--max-semi-space-size=8"]);
    const started = new RpcProcess<ServerCalls>(`server ${this.id}`, command);
    this.#process = started;
    this.#state = "starting";
    this.#failure = null;
    void this.#follow(started);
  }

  async kill(): Promise<void> {
    this.#failure = null;
    await this.#end();
  }

  /** Returns null while the server does not answer, or its relays do not listen yet. */
  async report(): Promise<ServerReport | null> {
    if (this.#state !== "up") return null;
    const answer = await askServer({ host: LOCAL_HOST, port: this.port });
    return answer.ok ? answer.value : null;
  }

  async endSession(session: string): Promise<void> {
    await this.#process?.call("endSession", session);
  }

  async addRelay(port: number): Promise<Relay> {
    const relay = new Relay(port, this.port);
    this.#relays.push(relay);
    if (this.#state === "up") await relay.listen();
    return relay;
  }

  async #follow(started: RpcProcess<ServerCalls>): Promise<void> {
    const isWanted = (): boolean => this.#process === started && this.isRunning;
    let failure: string | null;
    try {
      await started.call("start", this.#files);
      for (const relay of this.#relays) if (isWanted()) await relay.listen();
      if (isWanted()) this.#state = "up";
      await started.ended;
      failure = started.end;
    } catch (error) {
      failure = started.end ?? `server ${this.id} did not start: ${messageOf(error)}`;
    }
    if (!isWanted()) return;
    this.#failure = failure;
    await this.#end();
  }

  async #end(): Promise<void> {
    this.#state = "down";
    for (const relay of this.#relays) relay.refuse();
    await this.#process?.kill("SIGKILL");
  }
}
