/**
 * The SASL login on one connection (ZooKeeper 3.9 `ZooKeeperSaslClient`). It follows the server's
 * answer to the ConnectRequest, and holds that answer back until it has succeeded. For the session,
 * the login is therefore a part of the handshake: it sends nothing meanwhile, and its time limit
 * applies.
 */
import { SaslError } from "../../auth/index.ts";
import {
  ErrorCode,
  FrameDecoder,
  JuteReader,
  JuteWriter,
  OpCode,
  WireError,
  Xid,
  readConnectResponse,
  readReplyHeader,
} from "../../wire/index.ts";
import type { PreparedLogin } from "./sasl-mechanisms.ts";

const FRAME_BYTES_MAX = 64 * 1024;
/** Only one request is under way at a time, so all have the same number. */
const XID = 0;
const REFUSALS: readonly number[] = [ErrorCode.authFailed, ErrorCode.sessionClosedRequireSaslAuth];

export class SaslHandshake {
  readonly #login: PreparedLogin;
  readonly #send: (bytes: Buffer) => void;
  readonly #decoder = new FrameDecoder(FRAME_BYTES_MAX);
  /** The frames for the session. */
  readonly #held = new JuteWriter();
  #stage: "session" | "login" | "done" = "session";

  constructor(login: PreparedLogin, send: (bytes: Buffer) => void) {
    this.#login = login;
    this.#send = send;
  }

  /**
   * Takes bytes from the server. Returns the bytes for the session, or null while there are none.
   *
   * @throws SaslError when the login fails; WireError when the server breaks the protocol.
   */
  received(chunk: Buffer): Buffer | null {
    if (this.#stage === "done" && this.#decoder.pendingBytes === 0) return chunk;
    this.#decoder.push(chunk, (buffer, offset, end) => {
      const frame = buffer.subarray(offset, end);
      if (this.#stage === "login") {
        this.#onReply(new JuteReader(frame));
        return;
      }
      this.#held.writeBuffer(frame);
      if (this.#stage === "session") this.#onSession(new JuteReader(frame));
    });
    return this.#stage === "done" ? this.#held.take() : null;
  }

  #onSession(reader: JuteReader): void {
    const { timeoutMs, sessionId } = readConnectResponse(reader);
    const isExpired = timeoutMs <= 0 || sessionId === 0n;
    this.#continueWith(isExpired ? null : this.#login.initiator.start());
  }

  #onReply(reader: JuteReader): void {
    const { initiator, description } = this.#login;
    const { xid, err } = readReplyHeader(reader);
    // No watch is set yet, so this is a keepalive.
    if (xid === Xid.notification) return;
    if (REFUSALS.includes(err)) {
      throw new SaslError(`the server rejected ${description}; check the server log`);
    }
    if (xid !== XID || err !== ErrorCode.ok) {
      throw new WireError("bad-value", `expected a SASL reply, found xid ${xid} with error ${err}`);
    }
    const challenge = reader.readBuffer();
    if (initiator.isComplete) this.#continueWith(null);
    else if (challenge !== null) this.#continueWith(initiator.step(challenge));
    // Such a server would serve the client, but unauthenticated.
    else throw new SaslError(`the server has SASL disabled, or rejected ${description}`);
  }

  /** Sends the next message. Null ends the handshake. */
  #continueWith(message: Buffer | null): void {
    this.#stage = message === null ? "done" : "login";
    if (message === null) return;
    const writer = new JuteWriter();
    const frame = writer.reserveInt();
    writer.writeInt(XID);
    writer.writeInt(OpCode.sasl);
    writer.writeBuffer(message);
    writer.patchLength(frame);
    this.#send(writer.take());
  }
}
