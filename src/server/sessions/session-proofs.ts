/**
 * Checks what a client shows to resume a session: the password, and the key of a keyed
 * (exactly-once) session. It also gives new keyed sessions their keys.
 */
import { formatHex, type ConnectRequest, type RecoveryRequest } from "../../wire/index.ts";
import type { AccessAudit } from "../audit/index.ts";
import type { SessionKeys } from "../auth/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";
import { KEY_BYTES, hashKey, keyedSessionId, newKey, type KeyHasher } from "./keyed-session-id.ts";

export interface SessionProofOptions {
  readonly sid: bigint;
  /** Log for warnings that clients can cause at will. */
  readonly limitedLog: RateLimitedLog;
  readonly audit: AccessAudit | undefined;
  readonly metrics: ServerMetrics;
  readonly sessionKeys: SessionKeys;
  readonly keyHasher?: KeyHasher | undefined;
}

interface SessionProofHost {
  /** Returns whether a handshake that had to wait can go on. If not, it closes the connection. */
  mayGoOn(connection: ClientConnection): boolean;
  knows(sessionId: bigint): boolean;
  /** Whether it serves without a leader, and so cannot tell whether a session is alive. */
  isReadOnly(): boolean;
  /** Whether it is a local session whose client may hold ZooKeeper's password. */
  isExempt(sessionId: bigint): boolean;
  catchUp(synced: () => void): void;
  /** Takes a connection that has proven its session. */
  reopen(connection: ClientConnection, recovery: RecoveryRequest | undefined): void;
}

export class SessionProofs {
  readonly #options: SessionProofOptions;
  readonly #host: SessionProofHost;

  constructor(options: SessionProofOptions, host: SessionProofHost) {
    this.#options = options;
    this.#host = host;
  }

  /** Calls `open` with the id and the key of a new keyed session. */
  createKey(connection: ClientConnection, open: (sessionId: bigint, key: Buffer) => void): void {
    const key = newKey();
    this.#withIdOf(connection, { sid: this.#options.sid, key }, (id) => open(id, key));
  }

  /** Reopens the session if the request proves it, and refuses the client otherwise. */
  verify(connection: ClientConnection, { sessionId, password, recovery }: ConnectRequest): void {
    const { sessionKeys } = this.#options;
    const isMalformed = recovery !== undefined && recovery.key.length !== KEY_BYTES;
    const kindNow = () => sessionKeys.verify(sessionId, password, this.#host.isExempt(sessionId));
    const kind = kindNow();
    if (kind === undefined || isMalformed) {
      this.#refuse(connection, sessionId, () => !isMalformed && kindNow() !== undefined);
      return;
    }
    connection.passwordKind = kind;
    // The password suffices for a closeSession whose client leaves while its key is hashed.
    connection.sessionId = sessionId;
    if (recovery === undefined) {
      this.#host.reopen(connection, undefined);
      return;
    }
    this.#withIdOf(connection, { sid: sessionId >> 56n, key: recovery.key }, (keyedId) => {
      const hasWrongKey = keyedId !== sessionId;
      if (hasWrongKey) this.#refuse(connection, sessionId);
      else this.#host.reopen(connection, recovery);
    });
  }

  /** Calls `use` with the id that server `sid` gives a key, if the handshake can still go on. */
  #withIdOf(
    connection: ClientConnection,
    { sid, key }: { readonly sid: bigint; readonly key: Buffer },
    use: (sessionId: bigint) => void,
  ): void {
    const { keyHasher = hashKey } = this.#options;
    const { frames } = connection;
    frames.after(
      keyHasher(key, () => !frames.isEnded),
      (hash) => {
        if (this.#host.mayGoOn(connection)) use(keyedSessionId(sid, hash));
      },
    );
  }

  /** @param passesNow checks the proof again. */
  #refuse(connection: ClientConnection, sessionId: bigint, passesNow = () => false): void {
    connection.sessionId = 0n;
    this.#options.limitedLog.warn("Refusing session: wrong password", {
      session: formatHex(sessionId),
      remote: connection.remoteAddress,
    });
    const reason = `wrong password for session ${formatHex(sessionId)}`;
    this.#options.audit?.loginRefused("client", connection, { scheme: "session", reason });
    this.#options.metrics.noteRejection("session", connection.remoteAddress);
    if (this.#options.sessionKeys.mayBeKeyed)
      this.#refuseUnverified(connection, sessionId, passesNow);
    else connection.sendConnectResponse(0n, 0);
  }

  /** Another server may have the key. If none has, the session expires, and the client is told. */
  #refuseUnverified(
    connection: ClientConnection,
    sessionId: bigint,
    passesNow: () => boolean,
  ): void {
    const mayResumeElsewhere = (): boolean =>
      this.#host.isReadOnly() ||
      (this.#host.knows(sessionId) && (!this.#options.sessionKeys.isUniform || passesNow()));
    const answer = (): void => {
      if (mayResumeElsewhere()) connection.destroy();
      else connection.sendConnectResponse(0n, 0);
    };
    // This server may not have the session's creation, or the key's newest state, yet.
    if (mayResumeElsewhere()) answer();
    else this.#host.catchUp(answer);
  }
}
