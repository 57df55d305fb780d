/**
 * A recursive watch on an extra session. ZooKeeper 3.6 to 3.8 keep one watch mode for each path and
 * session, so on the client's own session it would replace the application's watch of that path.
 *
 * Its events have no order relative to the client's replies, and may come from another server.
 */
import { OpCode } from "../wire/index.ts";
import { addWatch } from "./add-watch.ts";
import type { Caller } from "./caller.ts";
import { readNothing } from "./replies.ts";
import type { Watcher } from "./session/watch-table.ts";

const SESSION_TIMEOUT_MS = 10_000;
/** How long `flush` waits for a server that may be silent. */
const FLUSH_MS_MAX = 1000;

/** It ends for good with its first failure, and its watcher then gets `watchLost`. */
export class SideWatch {
  readonly #owner: Caller;
  readonly #credentialCount: number;
  readonly #caller: Caller;
  readonly #path: string;
  readonly #serverPath: string;
  readonly #watcher: Watcher;
  readonly #release: () => void;
  #state: "opening" | "set" | "closed" = "opening";

  constructor(owner: Caller, server: string, path: string, watcher: Watcher) {
    const { caller, release } = owner.borrow(server, SESSION_TIMEOUT_MS);
    const stopListening = caller.events.onState((state) => {
      if (state !== "connected" && this.isSet) this.close();
    });
    this.#owner = owner;
    this.#credentialCount = owner.session.credentials.all.length;
    this.#caller = caller;
    this.#path = path;
    this.#serverPath = caller.chroot.toServer(path);
    this.#watcher = watcher;
    this.#release = () => {
      stopListening();
      release();
    };
    this.#open().catch(() => this.close());
  }

  get isSet(): boolean {
    return this.#state === "set";
  }

  /** Whether the client has logged in since. Servers drop the events of unreadable nodes. */
  get lacksCredentials(): boolean {
    return this.#owner.session.credentials.all.length > this.#credentialCount;
  }

  /** Resolves when the events that the server has sent so far have arrived, or the watch ends. */
  async flush(): Promise<void> {
    const parts = { op: OpCode.sync, action: "sync", path: this.#path, read: readNothing };
    await this.#caller
      .call(parts, { signal: AbortSignal.timeout(FLUSH_MS_MAX) }, (writer) => {
        writer.writeString(this.#serverPath);
      })
      .catch(() => this.close());
  }

  close(): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    this.#caller.sweeper.removeWatcher(this.#serverPath, this.#watcher);
    this.#release();
    this.#watcher({ type: "watchLost", path: this.#path });
  }

  async #open(): Promise<void> {
    const options = { recursive: true, signal: AbortSignal.timeout(SESSION_TIMEOUT_MS) };
    await addWatch(this.#caller, this.#path, this.#watcher, options);
    if (this.#state === "opening") this.#state = "set";
  }
}
