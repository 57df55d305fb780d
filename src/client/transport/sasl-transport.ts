/**
 * A transport that logs in by SASL on every connection of another transport. A failed login closes
 * the connection. If the cause is `authFailed` the session ends, and otherwise it tries again:
 *
 * - A server's refusal is final, unless a newer ticket may help.
 * - A KDC that does not answer is never final.
 * - Any other failure to get a ticket is final only before the first login. Later, somebody may
 *   still run `kinit` or replace the keytab, and the other servers may still be usable.
 */
import { SaslError } from "../../auth/index.ts";
import { formatAddress } from "../../base/index.ts";
import type { Timers } from "../../system/index.ts";
import type { ClientLogger } from "../client-logger.ts";
import type { ServerAddress } from "../servers/connect-string.ts";
import { ZkError } from "../zk-error.ts";
import { SaslHandshake } from "./sasl-handshake.ts";
import { mechanismOf } from "./sasl-mechanisms.ts";
import type { Mechanism, PreparedLogin, SaslOptions } from "./sasl-mechanisms.ts";
import type { Transport, TransportConnection, TransportHandlers } from "./transport.ts";

export interface SaslTransportParts {
  readonly transport: Transport;
  readonly timers: Timers;
  readonly logger: ClientLogger;
  /** The time for one attempt. Half of it may go to waiting for a ticket. */
  readonly connectTimeoutMs: number;
}

/** One connection. The inner one is opened when the login is prepared. */
interface Link {
  readonly server: ServerAddress;
  readonly handlers: TransportHandlers;
  readonly cancelTimer: () => void;
  inner: TransportConnection | null;
  isClosed: boolean;
}

export class SaslTransport implements Transport {
  readonly #parts: SaslTransportParts;
  readonly #stopped = new AbortController();
  readonly #mechanism: Mechanism;
  #hasLoggedIn = false;

  /** @throws ZkError `badArguments` for invalid options. */
  constructor(options: SaslOptions, parts: SaslTransportParts) {
    this.#parts = parts;
    this.#mechanism = mechanismOf(options, parts.timers, this.#stopped.signal);
  }

  connect(server: ServerAddress, handlers: TransportHandlers): TransportConnection {
    const waitMs = Math.ceil(this.#parts.connectTimeoutMs / 2);
    // The request to the KDC goes on, so a late ticket serves a later attempt.
    const cancelTimer = this.#parts.timers.start(waitMs, () => {
      const reason = `no KDC issued a ticket within ${waitMs} ms`;
      this.#fail(link, new SaslError(reason, { isTemporary: true }), "connectionLoss");
    });
    const link: Link = { server, handlers, cancelTimer, inner: null, isClosed: false };
    this.#mechanism(server.host)
      .then((login) => this.#open(link, login))
      .catch((error: unknown) => {
        const isFinal = error instanceof SaslError && !error.isTemporary && !this.#hasLoggedIn;
        this.#fail(link, error, isFinal ? "authFailed" : "connectionLoss");
      });
    return { send: (bytes) => link.inner?.send(bytes), close: () => close(link) };
  }

  /** Ends the requests to KDCs, which would keep the process alive. */
  stop(): void {
    this.#stopped.abort();
  }

  #open(link: Link, login: PreparedLogin): void {
    if (link.isClosed) return;
    link.cancelTimer();
    const { server, handlers } = link;
    const handshake = new SaslHandshake(login, (bytes) => link.inner?.send(bytes));
    link.inner = this.#parts.transport.connect(server, {
      opened: () => handlers.opened(),
      closed: (cause) => handlers.closed(cause),
      received: (chunk) => {
        let bytes: Buffer | null = null;
        try {
          bytes = handshake.received(chunk);
        } catch (error) {
          const isFinal = error instanceof SaslError && !login.refused();
          this.#fail(link, error, isFinal ? "authFailed" : "connectionLoss");
        }
        if (bytes === null) return;
        this.#hasLoggedIn = true;
        handlers.received(bytes);
      },
    });
  }

  #fail(link: Link, cause: unknown, code: "authFailed" | "connectionLoss"): void {
    if (link.isClosed) return;
    close(link);
    const server = formatAddress(link.server);
    const reason = ZkError.from(cause).message;
    this.#parts.logger.warn("Client authentication failed", { server, reason });
    link.handlers.closed(ZkError.because(code, `log in to ${server}`, { reason, cause }));
  }
}

function close(link: Link): void {
  link.isClosed = true;
  link.cancelTimer();
  link.inner?.close();
}
