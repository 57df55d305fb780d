/**
 * Reads a token file before each connection, because a kubelet replaces the token long before it
 * expires. Without a usable token no connection is made. That is final only before the first token:
 * later, the file may still be renewed in time.
 */
import { parseRecord } from "../../base/index.ts";
import { readUserText, readFailureReason } from "../../system/files/user-files.ts";
import type { Timers } from "../../system/index.ts";
import type { ClientLogger } from "../client-logger.ts";
import type { AuthEntry } from "../session/session-request.ts";
import { ZkError } from "../zk-error.ts";
import type { Transport } from "./transport.ts";

/** Servers accept a token for this long after it expires. */
const CLOCK_TOLERANCE_MS = 60_000;

/** The credentials of a session, with the token that the file had at the last connection. */
export class TokenFile implements AuthEntry {
  readonly scheme = "jwt";
  readonly #path: string;
  readonly #timers: Timers;
  readonly #logger: ClientLogger;
  #token = "";

  constructor(path: string, timers: Timers, logger: ClientLogger) {
    this.#path = path;
    this.#timers = timers;
    this.#logger = logger;
  }

  get auth(): Buffer {
    return Buffer.from(this.#token);
  }

  /** Returns a transport that reads the file, and then connects with `transport`. */
  before(transport: Transport): Transport {
    return {
      connect: (server, handlers) => {
        const problem = this.#read();
        if (problem === null) return transport.connect(server, handlers);
        const close = this.#timers.start(0, () => handlers.closed(this.#failure(problem)));
        return { send: () => undefined, close };
      },
    };
  }

  /** Takes the token of the file, or returns why it cannot be used. */
  #read(): string | null {
    let token: string;
    try {
      token = readUserText(this.#path).trim();
    } catch (error) {
      return `it cannot be read (${readFailureReason(error)})`;
    }
    const end = expiryOf(token);
    if (end === null) return "expected a JSON Web Token with 'exp'";
    if (end.getTime() + CLOCK_TOLERANCE_MS <= this.#timers.wallMs()) {
      return `the token expired at ${end.toISOString()}`;
    }
    this.#token = token;
    return null;
  }

  #failure(reason: string): ZkError {
    this.#logger.warn("Client cannot use its token file", { file: this.#path, reason });
    const code = this.#token === "" ? "authFailed" : "connectionLoss";
    return ZkError.because(code, `use the token file '${this.#path}'`, { reason });
  }
}

/** Returns the time at which a token expires; null for other text. Only servers verify tokens. */
function expiryOf(token: string): Date | null {
  const [, claims = ""] = /^[\w-]+\.([\w-]+)\.[\w-]+$/u.exec(token) ?? [];
  const { exp } = parseRecord(Buffer.from(claims, "base64url").toString());
  return typeof exp === "number" ? new Date(exp * 1000) : null;
}
