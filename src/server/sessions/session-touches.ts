/**
 * The sessions with heartbeats since the last check: those whose clients are connected here, and
 * those that observers behind this server report. Each session counts once between two checks.
 */
import { JuteWriter, JuteReader } from "../../wire/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";

/** Bytes of a session id and a timeout. */
const ENTRY_BYTES = 12;

export class SessionTouches {
  #global: ClientConnection[] = [];
  #local: ClientConnection[] = [];
  /** Sessions that wait for the next report, each with its latest timeout. */
  readonly #unreported = new Map<bigint, number>();

  /** Adds a connection that is not `isTouched` yet. */
  add(connection: ClientConnection): void {
    connection.isTouched = true;
    (connection.isLocal ? this.#local : this.#global).push(connection);
  }

  /** Adds the report of a server behind this one. */
  relay(report: Buffer): void {
    const reader = new JuteReader(report);
    while (reader.remaining >= ENTRY_BYTES)
      this.#unreported.set(reader.readLong(), reader.readInt());
  }

  /** Returns the connections of global sessions, and starts again with none. */
  takeGlobal(): readonly ClientConnection[] {
    return take(this.#global);
  }

  /** Returns the connections of local sessions, and starts again with none. */
  takeLocal(): readonly ClientConnection[] {
    return take(this.#local);
  }

  /**
   * Returns the report for the leader, which has the global sessions and their timeouts. Those that
   * do not fit into `bytesMax` come first in the next one.
   */
  takeReport(bytesMax: number): Buffer {
    for (const { sessionId, timeoutMs } of this.takeGlobal())
      this.#unreported.set(sessionId, timeoutMs);
    const data = new JuteWriter(ENTRY_BYTES * this.#unreported.size + 16);
    for (const [sessionId, timeoutMs] of this.#unreported) {
      if (data.length + ENTRY_BYTES > bytesMax) break;
      this.#unreported.delete(sessionId);
      data.writeLong(sessionId);
      data.writeInt(timeoutMs);
    }
    return data.take();
  }

  /** Drops what other servers have reported. */
  clearRelayed(): void {
    this.#unreported.clear();
  }

  /** Drops everything, after all clients were disconnected. */
  clear(): void {
    this.#global = [];
    this.#local = [];
    this.#unreported.clear();
  }
}

function take(list: ClientConnection[]): readonly ClientConnection[] {
  const touched = list.splice(0);
  for (const connection of touched) connection.isTouched = false;
  return touched;
}
