/**
 * A short-lived probe session with one server. Servers close connections silently for several
 * reasons, and read-only probes distinguish them without affecting the client's session.
 */
import type { Random } from "../../base/index.ts";
import type { Timers } from "../../system/index.ts";
import { JuteWriter, OpCode } from "../../wire/index.ts";
import { Call } from "../call.ts";
import { silentLogger } from "../client-logger.ts";
import { readNothing } from "../replies.ts";
import type { ServerAddress } from "../servers/connect-string.ts";
import { ServerList } from "../servers/server-list.ts";
import type { Transport } from "../transport/transport.ts";
import { hasCode } from "../zk-error.ts";
import { REQUEST_HEADER_BYTES } from "./request-queue.ts";
import { SessionDriver } from "./session-driver.ts";
import type { SessionOptions } from "./session-request.ts";
import { Session } from "./session.ts";

/** What probe sessions share with the client's session. */
export interface ProbeSessionParts {
  readonly timers: Timers;
  readonly random: Random;
  readonly transport: Transport;
  /** Returns the session's options, with all credentials that it has by now. */
  readonly options: () => SessionOptions;
}

/** The bytes of an `exists` besides the name in its path: length, slash and the watch's flag. */
const EXISTS_BYTES = REQUEST_HEADER_BYTES + 4 + 1 + 1;

/** Runs one probe and closes. It does not retry a failed connection attempt. */
export class ProbeSession {
  readonly #session: Session;
  readonly #driver: SessionDriver;
  readonly #cancelTimer: () => void;

  constructor({ timers, random, transport, options }: ProbeSessionParts, server: ServerAddress) {
    const plain = { readOnly: false, renewSession: false, recoveryAttemptsMax: undefined };
    const session = new Session({ ...options(), ...plain });
    this.#session = session;
    this.#driver = new SessionDriver({
      timers,
      transport,
      session,
      logger: silentLogger,
      servers: new ServerList([server], random, { backoffMs: 0, backoffMsMax: 0 }),
      deliver: (effect) => {
        if (effect.type !== "settled" || !(effect.request instanceof Call)) return;
        effect.request.settle(effect.failure);
      },
      ended: ({ stage, isByClient }) => {
        if (stage !== "accepted" || isByClient) this.close();
      },
    });
    this.#cancelTimer = timers.start(session.timeoutMs / 2, () => this.close());
    this.#driver.start();
  }

  /** Resolves with the newest zxid of the server's ensemble; null if the server does not serve. */
  async newestZxid(): Promise<bigint | null> {
    try {
      await this.#sync();
      return this.#session.lastZxidSeen;
    } catch {
      return null;
    } finally {
      this.close();
    }
  }

  /**
   * Resolves with true if the server is serving, but disconnects on a read request of size `bytes`.
   * The session tries the read three times.
   */
  async refuses(bytes: number): Promise<boolean> {
    try {
      await this.#sync();
      const path = `/${"x".repeat(bytes - EXISTS_BYTES)}`;
      const isLost = await this.#call(OpCode.exists, path).then(
        () => false,
        (error: unknown) => hasCode(error, "connectionLoss"),
      );
      if (isLost) await this.#sync();
      return isLost;
    } catch {
      return false;
    } finally {
      this.close();
    }
  }

  close(): void {
    this.#cancelTimer();
    this.#driver.close();
  }

  #sync(): Promise<void> {
    return this.#call(OpCode.sync, "/");
  }

  #call(op: number, path: string): Promise<void> {
    const writer = new JuteWriter();
    writer.writeString(path);
    if (op === OpCode.exists) writer.writeBool(false);
    const call = new Call({ op, action: "test the server", read: readNothing }, writer.takeCopy());
    this.#driver.submit(call);
    return call.promise;
  }
}
