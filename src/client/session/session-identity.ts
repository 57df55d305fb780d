/** What a client presents to a server to get its session back. */
import { KEY_REQUEST, type ConnectRequest, type ConnectResponse } from "../../wire/index.ts";
import type { SessionOptions } from "./session-request.ts";

const PASSWORD_BYTES = 16;

export class SessionIdentity {
  /** 0 while there is no session. */
  sessionId = 0n;
  /** Servers that have not come this far refuse the client. It outlives the session. */
  lastZxidSeen = 0n;
  /** The secret of a keyed session, which entitles the client to its results. */
  key: Buffer | undefined;
  #password: Buffer = Buffer.alloc(PASSWORD_BYTES);

  request(options: SessionOptions): ConnectRequest {
    const { sessionTimeoutMs: timeoutMs, readOnly, recoveryAttemptsMax } = options;
    const { sessionId, lastZxidSeen } = this;
    const wantsKey = sessionId === 0n && recoveryAttemptsMax !== undefined;
    const password = wantsKey ? KEY_REQUEST : this.#password;
    return { protocolVersion: 0, lastZxidSeen, timeoutMs, sessionId, password, readOnly };
  }

  accepted({ sessionId, password, recovery }: ConnectResponse): void {
    this.sessionId = sessionId;
    this.#password = Buffer.from(password);
    this.key ??= recovery?.key;
    this.lastZxidSeen = recovery?.zxid ?? this.lastZxidSeen;
  }

  expired(): void {
    this.sessionId = 0n;
    this.#password = Buffer.alloc(PASSWORD_BYTES);
    this.key = undefined;
  }
}
