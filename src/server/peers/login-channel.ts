/**
 * Carries the packets of one login between servers (ZooKeeper 3.9 `QuorumAuthPacket`): a magic
 * number, a status and a token. It borrows a socket, and limits the bytes and the time.
 */
import type { Socket } from "node:net";
import { SaslError } from "../../auth/index.ts";

export const LoginStatus = { inProgress: 0, accepted: 1, refused: -1 } as const;

export interface LoginPacket {
  readonly status: number;
  readonly token: Buffer;
}

const MAGIC = Buffer.from("5f2435013501edcc", "hex");
const HEAD_BYTES = 16;
/** Most bytes that the other end may send. Tickets of Active Directory reach 64 KiB. */
const LOGIN_BYTES_MAX = 128 * 1024;

/** Time for a whole login. */
export const LOGIN_MS_MAX = 10_000;

export class LoginChannel {
  readonly #socket: Socket;
  readonly #deadline: NodeJS.Timeout;
  readonly #failure = Promise.withResolvers<never>();
  #unread: Buffer;
  #receivedBytes: number;
  /** The reader that waits for bytes. */
  #waiting: { readonly size: number; readonly wake: () => void } | undefined;

  /** @param head - bytes that were read from the socket already. */
  constructor(socket: Socket, head: Buffer, timeoutMs: number) {
    this.#socket = socket;
    this.#unread = head;
    this.#receivedBytes = head.length;
    this.#failure.promise.catch(() => undefined);
    this.#deadline = setTimeout(() => this.abort(`the login took over ${timeoutMs} ms`), timeoutMs);
    socket.on("data", this.#onData).on("end", this.#onEnd).on("close", this.#onClose);
    socket.on("error", () => socket.destroy()).resume();
  }

  /** Waits for `work`. @throws SaslError as soon as the channel fails. */
  async during<Result>(work: Promise<Result>): Promise<Result> {
    return Promise.race([this.#failure.promise, work]);
  }

  /** Whether a packet comes next. An end, or a silence of `silenceMs`, means that none does. */
  async hasPacket(silenceMs?: number): Promise<boolean> {
    const timer = silenceMs === undefined ? undefined : setTimeout(this.#onEnd, silenceMs);
    await this.#waitFor(MAGIC.length).finally(() => clearTimeout(timer));
    return MAGIC.equals(this.#unread.subarray(0, MAGIC.length));
  }

  /** @throws SaslError */
  async receive(): Promise<LoginPacket> {
    const head = await this.#take(HEAD_BYTES);
    if (!MAGIC.equals(head.subarray(0, MAGIC.length))) {
      throw new SaslError("expected a SASL packet: does it have quorum.auth.enableSasl=true?");
    }
    const size = head.readInt32BE(12);
    if (size < -1 || size > LOGIN_BYTES_MAX) {
      throw new SaslError(`expected a token of at most ${LOGIN_BYTES_MAX} bytes, found ${size}`);
    }
    return { status: head.readInt32BE(8), token: await this.#take(Math.max(size, 0)) };
  }

  /** Resolves when the packet has left, so that the socket may be closed. @throws SaslError */
  async send(status: number, token: Buffer | null): Promise<void> {
    const packet = Buffer.alloc(HEAD_BYTES + (token?.length ?? 0));
    MAGIC.copy(packet);
    packet.writeInt32BE(status, 8);
    packet.writeInt32BE(token?.length ?? -1, 12);
    token?.copy(packet, HEAD_BYTES);
    await this.during(new Promise((written) => this.#socket.write(packet, written)));
  }

  /** Makes the login fail, and closes the socket. */
  abort(reason: string): void {
    this.#failure.reject(new SaslError(reason));
    this.#socket.destroy();
  }

  /** Gives the socket back. It is paused, and the bytes behind the login can still be read. */
  release(): void {
    const socket = this.#socket;
    clearTimeout(this.#deadline);
    socket.pause();
    socket.off("data", this.#onData).off("end", this.#onEnd).off("close", this.#onClose);
    if (this.#unread.length > 0 && socket.readable) socket.unshift(this.#unread);
  }

  async #take(size: number): Promise<Buffer> {
    await this.#waitFor(size);
    if (this.#unread.length < size) throw new SaslError("it disconnected during the login");
    const bytes = this.#unread.subarray(0, size);
    this.#unread = this.#unread.subarray(size);
    return bytes;
  }

  /** Waits until `size` bytes are unread, or no more will come. */
  async #waitFor(size: number): Promise<void> {
    if (this.#unread.length >= size || this.#socket.readableEnded) return;
    await this.during(new Promise<void>((wake) => (this.#waiting = { size, wake })));
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#receivedBytes += chunk.length;
    if (this.#receivedBytes > LOGIN_BYTES_MAX) {
      this.abort(`expected a login of at most ${LOGIN_BYTES_MAX} bytes`);
      return;
    }
    this.#unread = Buffer.concat([this.#unread, chunk]);
    if (this.#unread.length >= (this.#waiting?.size ?? 0)) this.#waiting?.wake();
  };

  readonly #onEnd = (): void => this.#waiting?.wake();

  readonly #onClose = (): void => this.abort("the connection was closed during the login");
}
