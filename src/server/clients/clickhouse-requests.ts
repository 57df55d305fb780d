/**
 * The limits on the size of ClickHouse's requests. It cannot resume a session, so it gets an error
 * where another client would lose its connection. Its reads may exceed `jute.maxbuffer`: those
 * share a memory budget from their first byte to their answer. Of a request that does not fit, only
 * the header is kept.
 */
import { ErrorCode, KEEPER_READ_BYTES_MAX, OpCode, isWriteOp } from "../../wire/index.ts";
import type { ConnectionGate } from "./connection-gate.ts";

/** The xid and the type. */
const HEADER_BYTES = 8;
const BODILESS = new Set<number>([OpCode.ping, OpCode.closeSession, OpCode.whoAmI]);
const SHARED_BYTES_MAX = 3 * KEEPER_READ_BYTES_MAX;

export class ClickHouseRequests<Client extends { readonly frameBytesMax: number }> {
  readonly #client: Client;
  readonly #gate: ConnectionGate<Client>;
  /** This connection's part of the budget. */
  #bytes = 0;

  constructor(client: Client, gate: ConnectionGate<Client>) {
    this.#client = client;
    this.#gate = gate;
  }

  /** Returns how many bytes to keep of a frame above `jute.maxbuffer`, and takes room for them. */
  keep(length: number): number {
    const gate = this.#gate;
    // Uploads that stall always leave room for shorter ones.
    const room = Math.min(KEEPER_READ_BYTES_MAX, (SHARED_BYTES_MAX - gate.limits.longBytes) / 2);
    if (gate.clickHouse && length <= room) {
      this.#add(length);
      return length;
    }
    const limit = gate.clickHouse ? Math.floor(room) : this.#client.frameBytesMax;
    gate.requestTooLong(this.#client, { bytes: length, limit, isReadLimit: gate.clickHouse });
    return HEADER_BYTES;
  }

  /** Returns the error for a request of which so many bytes were kept. */
  check(type: number, bytes: number): number {
    const gate = this.#gate;
    if (bytes === HEADER_BYTES) return BODILESS.has(type) ? ErrorCode.ok : ErrorCode.badArguments;
    const writeBytesMax = isWriteOp(type, true) ? gate.writeBytesMax : undefined;
    const limit = writeBytesMax ?? this.#client.frameBytesMax;
    if (type === OpCode.multiRead || bytes <= limit)
      return gate.limits.admits(bytes) ? ErrorCode.ok : ErrorCode.throttledOp;
    gate.requestTooLong(this.#client, { bytes, limit });
    return ErrorCode.badArguments;
  }

  /** Frees the room of a request, if it has any. */
  release(bytes: number): void {
    if (bytes > this.#client.frameBytesMax) this.#add(-Math.min(bytes, this.#bytes));
  }

  close(): void {
    this.#add(-this.#bytes);
  }

  #add(bytes: number): void {
    this.#bytes += bytes;
    this.#gate.limits.longBytes += bytes;
  }
}
