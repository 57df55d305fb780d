/** Keeps a client from using another ensemble at an address that it has discovered. */
import { formatAddress } from "../../base/index.ts";
import type { Timers } from "../../system/index.ts";
import { matchEnsemble, parseEvidence, type Evidence } from "../../wire/index.ts";
import type { Transport, TransportConnection } from "../transport/transport.ts";
import { ZkError } from "../zk-error.ts";
import type { ServerAddress } from "./connect-string.ts";
import { probe } from "./probe.ts";

/** The offset of the timeout in the frame of a ConnectResponse. */
const TIMEOUT_AT = 8;

export class MemberGuard {
  readonly #parts: { readonly transport: Transport; readonly timers: Timers };
  readonly #named: ReadonlySet<string>;
  /** The addresses that have served this client: the only proof that ZooKeeper gives. */
  readonly #served = new Set<string>();
  #own: (Evidence & { readonly sessionId: bigint }) | undefined;
  #cancel: (() => void) | undefined;

  constructor(named: readonly ServerAddress[], transport: Transport, timers: Timers) {
    this.#named = new Set(named.map(formatAddress));
    this.#parts = { transport, timers };
  }

  /** Learns the identity from the session's server. A new session may follow a restore. */
  learn(server: ServerAddress, sessionId: bigint): void {
    this.#served.add(formatAddress(server));
    if (this.#own?.sessionId === sessionId && this.#own.historyId !== null) return;
    this.stop();
    this.#cancel = probe(this.#parts, server, "srvr more", (answer) => {
      if (answer !== null) this.#own = { ...parseEvidence(answer), sessionId };
    });
  }

  stop(): void {
    this.#cancel?.();
  }

  /**
   * Returns a transport that checks a discovered address before each connection. An unproven server
   * may resume a session, because another ensemble cannot. For the same reason, its answer
   * "expired" counts only as a failed attempt.
   */
  before(transport: Transport, isResuming: () => boolean = () => false): Transport {
    const connect: Transport["connect"] = (server, handlers) => {
      const address = formatAddress(server);
      if (this.#named.has(address)) return transport.connect(server, handlers);
      let connection: TransportConnection | undefined;
      const cancel = probe(this.#parts, server, "srvr more", (answer) => {
        const found = parseEvidence(answer ?? "");
        const match = this.#own ? matchEnsemble(this.#own, found) : "unproven";
        const isProven = match === "same" || this.#served.has(address);
        const refuse = (): void => {
          connection?.close();
          handlers.closed(
            new ZkError("connectionLoss", `${address} is not confirmed to be in this ensemble`),
          );
        };
        const opened = (): void => {
          if (match !== "other" && (isProven || isResuming())) handlers.opened();
          else refuse();
        };
        let head = isProven ? null : Buffer.alloc(0);
        const received = (chunk: Buffer): void => {
          head &&= Buffer.concat([head, chunk]);
          const timeoutMs =
            head && head.length >= TIMEOUT_AT + 4 ? head.readInt32BE(TIMEOUT_AT) : null;
          if (timeoutMs !== null) head = null;
          if (timeoutMs !== null && timeoutMs <= 0) refuse();
          else handlers.received(chunk);
        };
        connection = transport.connect(server, { ...handlers, opened, received });
      });
      return {
        send: (bytes) => connection?.send(bytes),
        close: () => (connection ? connection.close() : cancel()),
      };
    };
    return { connect };
  }
}
