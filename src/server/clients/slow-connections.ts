/**
 * Keeps both ends from taking a slow connection for a dead one. A client is alive while its request
 * arrives or waits for its share, or its backlog drains, although the server reads no request. And
 * the client of a keyed session, which leaves a silent server within seconds, gets keepalives while
 * its request waits. The same round finds the clients that really have stalled.
 */
import { KEYED_HEARTBEAT_MS, Keepalive, PING_FRACTION_MIN } from "../../wire/index.ts";
import { outputProgressOf } from "../net/client-socket.ts";
import type { ClientConnection } from "./client-connection.ts";
import { PauseReason } from "./framed-socket.ts";

const CHECK_EVERY_MS = 250;
/** Keepalives end after this fraction of the session timeout without progress. */
const STUCK_FRACTION = 2 / 3;

interface Server {
  readonly connections: Iterable<ClientConnection>;
  /** When it last knew that it had a quorum. Without one, another server may answer sooner. */
  readonly quorumAtMs: number;
  touch(connection: ClientConnection): void;
}

/** A connection with work in progress, as of the last check. */
interface Wait {
  input: number;
  output: number;
  /** When the wait began, or its request last advanced. */
  sinceMs: number;
  keepaliveMs: number;
}

export class SlowConnections {
  readonly #server: Server;
  #waits = new Map<ClientConnection, Wait>();
  #checkedAtMs = -Infinity;

  constructor(server: Server) {
    this.#server = server;
  }

  /** Call at the end of each turn. */
  tick(nowMs: number): void {
    if (nowMs - this.#checkedAtMs < CHECK_EVERY_MS) return;
    this.#checkedAtMs = nowMs;
    const former = this.#waits;
    this.#waits = new Map();
    for (const connection of this.#server.connections) {
      const { frames, pendingCount } = connection;
      frames.check(nowMs, pendingCount > 0 || (frames.hasInput && connection.meter.awaitsShare));
      if (!frames.hasInput && pendingCount === 0) continue;
      if (!connection.isOpen || !connection.identity.isAdmitted) continue;
      if (frames.isHeld(PauseReason.lease | PauseReason.corked)) continue;
      const wait = former.get(connection) ?? {
        input: 0,
        output: Infinity,
        sinceMs: nowMs,
        keepaliveMs: nowMs,
      };
      this.#waits.set(connection, wait);
      this.#check(connection, wait, nowMs);
    }
  }

  #check(connection: ClientConnection, wait: Wait, nowMs: number): void {
    const { frames, timeoutMs, pendingCount } = connection;
    const awaitsRoom = frames.buffers.isWaiting;
    const isDelayed = awaitsRoom || frames.isHeld(PauseReason.delayed);
    const isArriving = frames.hasInput && !isDelayed && frames.receivedBytes > wait.input;
    const output = frames.hasBacklog ? outputProgressOf(connection.socket) : Infinity;
    const isDraining = frames.hasBacklog && output > wait.output;
    const isQueued = awaitsRoom || connection.meter.awaitsShare;
    if (isArriving || isDraining || isQueued) this.#server.touch(connection);
    wait.input = frames.receivedBytes;
    wait.output = output;
    if (connection.recovery === undefined || frames.hasBacklog) return;

    const { lastSentAtMs } = connection.activity;
    const intervalMs = Math.min(KEYED_HEARTBEAT_MS, timeoutMs * PING_FRACTION_MIN);
    const isDue = nowMs + CHECK_EVERY_MS > Math.max(lastSentAtMs, wait.keepaliveMs) + intervalMs;
    if (isArriving && pendingCount === 0) wait.sinceMs = nowMs;
    if (!isDue || nowMs - Math.max(lastSentAtMs, wait.sinceMs) > timeoutMs * STUCK_FRACTION) return;
    if (pendingCount > 0 || frames.isHeld(PauseReason.throttled)) {
      if (nowMs - this.#server.quorumAtMs > KEYED_HEARTBEAT_MS) return;
      connection.sendKeepalive(Keepalive.commit);
    } else if (isDelayed || wait.sinceMs > wait.keepaliveMs) {
      connection.sendKeepalive(Keepalive.request);
    } else return;
    wait.keepaliveMs = nowMs;
  }
}
