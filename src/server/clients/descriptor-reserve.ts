/**
 * Reserves file descriptors for the server's own files and peers. Otherwise clients that leak
 * connections would use up all descriptors, and the next snapshot or log file would stop the
 * server.
 */
import type { RateLimitedLog } from "../limits/index.ts";
import type { ClientSocket } from "../net/client-socket.ts";
import { peerAddress } from "../net/socket-address.ts";

/**
 * Reserved descriptors if the process may have more than twice as many; otherwise half are
 * reserved.
 */
const RESERVED_COUNT = 128;

export class DescriptorReserve {
  readonly #clientsMax: number;
  readonly #limitedLog: RateLimitedLog;
  #count = 0;

  /** @param descriptorsMax most descriptors that the process may open; null when unknown. */
  constructor(descriptorsMax: number | null, limitedLog: RateLimitedLog) {
    const max = descriptorsMax === null || descriptorsMax < 0 ? Infinity : descriptorsMax;
    this.#clientsMax = Math.max(max - RESERVED_COUNT, Math.floor(max / 2));
    this.#limitedLog = limitedLog;
  }

  /**
   * Counts a client until its socket is closed. Returns false if too few descriptors would be left.
   */
  admit(socket: ClientSocket): boolean {
    if (this.#count >= this.#clientsMax) {
      this.#limitedLog.warn("Refusing clients: too few file descriptors left; raise ulimit -n", {
        remote: peerAddress(socket),
        clients: this.#count,
      });
      return false;
    }
    this.#count += 1;
    socket.on("close", this.#release);
    return true;
  }

  readonly #release = (): void => {
    this.#count -= 1;
  };
}
