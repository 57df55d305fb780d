/**
 * A recursive watch that exists only while it is used, because it takes an extra session.
 *
 * Its timer and session outlive a `Queue` that the program has dropped. So it holds its watcher
 * weakly: a program that makes a `Queue` for each item would otherwise pile up their listings.
 */
import type { EnsembleClient, SideWatch, Watcher } from "../../client/index.ts";
import { POLL_INTERVAL_MS } from "../wake-up.ts";

/** An unused watch ends after this time, and one that has failed may then be set again. */
const IDLE_MS = 2 * POLL_INTERVAL_MS;

export class OnDemandWatch {
  readonly #client: EnsembleClient;
  readonly #path: string;
  readonly #watcher: WeakRef<Watcher>;
  #watch: SideWatch | null = null;
  #idleTimer: NodeJS.Timeout | undefined;

  /** @param watcher gets events only while the caller keeps it. */
  constructor(client: EnsembleClient, path: string, watcher: Watcher) {
    this.#client = client;
    this.#path = path;
    this.#watcher = new WeakRef(watcher);
  }

  /** Returns the watch if it is set, and otherwise sets it at the second call within `IDLE_MS`. */
  use(): SideWatch | null {
    if (this.#watch?.lacksCredentials === true) this.#stop();
    if (this.#watch?.isSet === true) {
      this.keep();
      return this.#watch;
    }
    if (this.#idleTimer === undefined) this.#idleTimer = setTimeout(this.#stop, IDLE_MS).unref();
    else this.#watch ??= this.#client.watchAside(this.#path, this.#onEvent);
    return null;
  }

  /** Notes that the watch has been useful. */
  keep(): void {
    this.#idleTimer?.refresh();
  }

  readonly #onEvent: Watcher = (event) => this.#watcher.deref()?.(event);

  readonly #stop = (): void => {
    this.#watch?.close();
    this.#watch = null;
    clearTimeout(this.#idleTimer);
    this.#idleTimer = undefined;
  };
}
