/**
 * Counts the connections of one client port, in total and by address, up to the limits. As in
 * ZooKeeper, both limits apply to each port separately.
 */
import type { ClientSocket } from "../net/client-socket.ts";
import { peerAddress } from "../net/socket-address.ts";

/** The limits. They may change at any time; existing connections stay. */
export interface ConnectionLimits {
  /** Most connections from one address; 0 means unlimited. */
  readonly maxClientCnxns: number;
  /** Most connections in total; 0 means unlimited. */
  readonly maxCnxns: number;
}

export class ConnectionCount {
  readonly #limits: ConnectionLimits;
  readonly #byAddress = new Map<string, number>();
  #count = 0;

  constructor(limits: ConnectionLimits) {
    this.#limits = limits;
  }

  /** Returns the limit that one more connection from this address would exceed, or null. */
  exceededBy(address: string): keyof ConnectionLimits | null {
    const { maxClientCnxns, maxCnxns } = this.#limits;
    if (maxCnxns > 0 && this.#count >= maxCnxns) return "maxCnxns";
    const fromAddress = this.#byAddress.get(address) ?? 0;
    return maxClientCnxns > 0 && fromAddress >= maxClientCnxns ? "maxClientCnxns" : null;
  }

  /** Counts a connection until its client is gone. Returns the limit that it exceeds, or null. */
  admit(socket: ClientSocket): keyof ConnectionLimits | null {
    const address = peerAddress(socket);
    const exceeded = this.exceededBy(address);
    if (exceeded !== null) return exceeded;
    this.#count += 1;
    this.#byAddress.set(address, (this.#byAddress.get(address) ?? 0) + 1);
    let isCounted = true;
    const release = (): void => {
      if (!isCounted) return;
      isCounted = false;
      this.#count -= 1;
      const left = (this.#byAddress.get(address) ?? 1) - 1;
      if (left === 0) this.#byAddress.delete(address);
      else this.#byAddress.set(address, left);
    };
    socket.on("close", release);
    // "close" comes only after new connections are accepted, perhaps from the same client. So "end"
    // releases the connection earlier, unless the socket stays open for pending output.
    socket.on("end", () => {
      if (socket.writableLength === 0) release();
    });
    return null;
  }
}
