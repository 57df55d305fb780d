/**
 * One connection to a server that does nothing by itself: it neither reconnects nor pings. It sends
 * frames as the test builds them, and returns replies and watch events in the order of their
 * arrival. With it, tests do what a well-behaved client never does, and see exactly what a server
 * sends.
 */
import { connect, type Socket } from "node:net";
import { connect as connectTls, type ConnectionOptions } from "node:tls";
import {
  CreateMode,
  FrameDecoder,
  JuteReader,
  JuteWriter,
  OpCode,
  Xid,
  openAcl,
  readConnectResponse,
  writeConnectRequest,
  writeCreateRequest,
  writeReadRequest,
  writeSetDataRequest,
  writeSetWatches,
} from "../../../src/wire/index.ts";
import type { ConnectRequest, ConnectResponse, SetWatches } from "../../../src/wire/index.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";

const FRAME_BYTES_MAX = 128 * 1024 * 1024;

/** One reply or watch event. */
export interface RawReply {
  readonly xid: number;
  readonly zxid: bigint;
  readonly err: number;
  readonly body: Buffer;
}

interface SessionOptions {
  readonly port: number;
  readonly timeoutMs?: number;
  /** The session to resume, instead of a new one. */
  readonly resume?: Pick<ConnectResponse, "sessionId" | "password">;
}

/** A client with the server's ConnectResponse, whose `timeoutMs` is 0 for a refused session. */
export type RawSession = RawClient & { readonly granted: ConnectResponse };

interface Waiter {
  resolve(frame: Buffer): void;
  reject(error: Error): void;
}

/** Returns a ConnectRequest, with defaults for the fields that the test does not set. */
export function connectRequest(request: Partial<ConnectRequest> = {}): Buffer {
  const writer = new JuteWriter();
  writeConnectRequest(writer, {
    protocolVersion: 0,
    lastZxidSeen: 0n,
    timeoutMs: 10_000,
    sessionId: 0n,
    password: Buffer.alloc(16),
    readOnly: false,
    ...request,
  });
  return framed(writer.takeCopy());
}

/** Returns a whole frame: length, xid, type and what `write` adds. */
export function request(
  xid: number,
  type: number,
  write: (writer: JuteWriter) => void = () => undefined,
): Buffer {
  const writer = new JuteWriter();
  writer.writeInt(xid);
  writer.writeInt(type);
  write(writer);
  return framed(writer.takeCopy());
}

/** Returns `payload` behind its length. */
export function framed(payload: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(payload.length);
  return Buffer.concat([length, payload]);
}

/** Ignores a lost connection, and throws any other error, such as a malformed frame. */
export function unlessLost(error: unknown): undefined {
  if (!(error instanceof Error) || error.name !== "Error") throw error;
}

export class RawClient {
  readonly #socket: Socket;
  readonly #decoder = new FrameDecoder(FRAME_BYTES_MAX);
  readonly #frames: Buffer[] = [];
  readonly #waiters: Waiter[] = [];
  /** The callers of `request` that wait, by xid. */
  readonly #requests = new Map<number, (reply: RawReply | null) => void>();
  #nextXid = 1;
  #isClosed = false;
  /** Resolves when the connection has ended, whichever side has ended it. */
  readonly closed: Promise<void>;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", (chunk: Buffer) => {
      this.#decoder.push(chunk, (buffer, offset, end) => {
        this.#take(Buffer.from(buffer.subarray(offset, end)));
      });
    });
    // Tests need to know only that the connection has ended, not how TCP signals it.
    socket.on("error", () => undefined);
    this.closed = new Promise((resolve) => {
      socket.once("close", () => {
        this.#isClosed = true;
        const error = new Error("The server closed the connection");
        for (const waiter of this.#waiters.splice(0)) waiter.reject(error);
        for (const answer of this.#requests.values()) answer(null);
        resolve();
      });
    });
  }

  /** Connects without sending anything. */
  static async dial(
    port: number,
    host = "127.0.0.1",
    timeoutMs = 0,
    localAddress?: string,
  ): Promise<RawClient> {
    const socket = connect({ host, port, noDelay: true, ...(localAddress && { localAddress }) });
    const client = new RawClient(socket);
    socket.setTimeout(timeoutMs, () => {
      socket.destroy(new Error(`No connection to ${host}:${port} within ${timeoutMs} ms`));
    });
    await new Promise<void>((resolve, reject) => {
      socket.once("connect", resolve);
      socket.once("error", reject);
    });
    socket.setTimeout(0);
    return client;
  }

  /** Connects with TLS; rejects when the handshake fails. */
  static async dialTls(port: number, options: ConnectionOptions): Promise<RawClient> {
    const socket = connectTls({ host: "127.0.0.1", port, ...options });
    const client = new RawClient(socket);
    await new Promise<void>((resolve, reject) => {
      socket.once("secureConnect", resolve);
      socket.once("error", reject);
    });
    return client;
  }

  /** Connects and asks for a session; a refusal is in the response. */
  static async open(
    port: number,
    wanted: Partial<ConnectRequest> = {},
  ): Promise<{ client: RawClient; session: ConnectResponse }> {
    const client = await RawClient.dial(port);
    client.write(connectRequest(wanted));
    return { client, session: await client.connectResponse() };
  }

  /** Like `open`, for callers that keep the response with the client. */
  static async session({ port, timeoutMs = 10_000, resume }: SessionOptions): Promise<RawSession> {
    const former = resume && { sessionId: resume.sessionId, password: resume.password };
    const { client, session } = await RawClient.open(port, { timeoutMs, ...former });
    return Object.assign(client, { granted: session });
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  write(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  /** Stops reading what the server sends, as a client that hangs does. */
  stopReading(): void {
    this.#socket.pause();
  }

  goOnReading(): void {
    this.#socket.resume();
  }

  /** Sends a request and waits for the next reply, which must be its own. */
  async call(xid: number, type: number, write?: (writer: JuteWriter) => void): Promise<RawReply> {
    this.write(request(xid, type, write));
    const reply = await this.next();
    if (reply.xid !== xid) throw new Error(`Reply to ${reply.xid} instead of ${xid}`);
    return reply;
  }

  /** Returns the next xid for `request`. */
  takeXid(): number {
    return this.#nextXid++;
  }

  /**
   * Sends a request, and resolves with the reply to its xid, or with null if the connection ends.
   * The reply also stays unread, in its place among the events.
   */
  request(type: number, bytes: Buffer, xid = this.takeXid()): Promise<RawReply | null> {
    if (this.#isClosed) return Promise.resolve(null);
    this.write(framed(Buffer.concat([request(xid, type).subarray(4), bytes])));
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(new Error(`No reply to a request of type ${type} in ${DEADLINE_MS} ms`));
      }, DEADLINE_MS);
      this.#requests.set(xid, (reply) => {
        clearTimeout(timer);
        this.#requests.delete(xid);
        resolve(reply);
      });
    });
  }

  async connectResponse(): Promise<ConnectResponse> {
    return this.#decode("ConnectResponse", await this.#nextFrame(), readConnectResponse);
  }

  /** Returns the next reply or event in order of arrival. */
  async next(): Promise<RawReply> {
    return this.#replyOf(await this.#nextFrame());
  }

  /** Returns the next `count` replies and events. */
  async take(count: number): Promise<RawReply[]> {
    const replies: RawReply[] = [];
    while (replies.length < count) replies.push(await this.next());
    return replies;
  }

  /** Number of replies and events that have arrived and were not read yet. */
  get unreadCount(): number {
    return this.#frames.length;
  }

  /** Reads all replies and events that have arrived. */
  takeUnread(): RawReply[] {
    return this.#frames.splice(0).map((frame) => this.#replyOf(frame));
  }

  /** Ends the session and the connection. */
  async close(): Promise<void> {
    await this.request(OpCode.closeSession, Buffer.alloc(0));
    await this.destroy();
  }

  /** Drops the connection; the session lives on until it expires. */
  async destroy(): Promise<void> {
    this.#socket.destroy();
    await this.closed;
  }

  /** Drops the connection with a reset, so that the kernel keeps nothing of it. */
  reset(): void {
    if (this.#socket.writable) this.#socket.resetAndDestroy();
  }

  #replyOf(frame: Buffer): RawReply {
    return this.#decode("reply", frame, (reader) => {
      const [xid, zxid, err] = [reader.readInt(), reader.readLong(), reader.readInt()];
      return { xid, zxid, err, body: frame.subarray(16) };
    });
  }

  /** The error shows the bytes, because a wrong frame may be too rare to reproduce. */
  #decode<T>(what: string, frame: Buffer, read: (reader: JuteReader) => T): T {
    try {
      return read(new JuteReader(frame));
    } catch (cause) {
      const { remoteAddress = "a closed connection", bytesRead } = this.#socket;
      throw new RangeError(
        `Expected a ${what} from ${remoteAddress}, but got the frame ${frame.toString("hex")} ` +
          `among ${bytesRead} bytes: ${String(cause)}`,
        { cause },
      );
    }
  }

  #take(frame: Buffer): void {
    if (this.#requests.size > 0) this.#requests.get(frame.readInt32BE(0))?.(this.#replyOf(frame));
    const waiter = this.#waiters.shift();
    if (waiter === undefined) this.#frames.push(frame);
    else waiter.resolve(frame);
  }

  async #nextFrame(): Promise<Buffer> {
    const frame = this.#frames.shift();
    if (frame !== undefined) return frame;
    if (this.#isClosed) throw new Error("The server closed the connection");
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#waiters.splice(this.#waiters.indexOf(waiter), 1);
        reject(new Error(`No reply within ${DEADLINE_MS} ms`));
      }, DEADLINE_MS);
      const waiter = {
        resolve: (next: Buffer): void => {
          clearTimeout(timer);
          resolve(next);
        },
        reject: (error: Error): void => {
          clearTimeout(timer);
          reject(error);
        },
      };
      this.#waiters.push(waiter);
    });
  }
}

/** Bodies of requests, for `request` and `RawClient.call`. */
export const body = {
  create:
    (path: string, data = "", flags: number = CreateMode.persistent) =>
    (writer: JuteWriter): void => {
      const acl = openAcl;
      const bytes = Buffer.from(data);
      writeCreateRequest(writer, { path, data: bytes, acl, flags, ttlMs: undefined });
    },
  setData:
    (path: string, data: string, version = -1) =>
    (writer: JuteWriter): void => {
      writeSetDataRequest(writer, { path, data: Buffer.from(data), version });
    },
  read:
    (path: string, watch = false) =>
    (writer: JuteWriter): void => {
      writeReadRequest(writer, { path, watch });
    },
  path:
    (path: string) =>
    (writer: JuteWriter): void => {
      writer.writeString(path);
    },
  pathVersion:
    (path: string, version = -1) =>
    (writer: JuteWriter): void => {
      writer.writeString(path);
      writer.writeInt(version);
    },
  setWatches:
    (watches: Partial<SetWatches>) =>
    (writer: JuteWriter): void => {
      const none = { dataWatches: [], existWatches: [], childWatches: [] };
      const lists = { ...none, persistentWatches: [], persistentRecursiveWatches: [] };
      writeSetWatches(writer, { relativeZxid: 0n, ...lists, ...watches }, false);
    },
};

/** Returns the data in the reply to a getData. */
export function dataOf(reply: RawReply): string {
  return new JuteReader(reply.body).readBuffer()?.toString() ?? "";
}

/** Returns the path in the reply to a create. */
export function pathOf(reply: RawReply): string {
  return new JuteReader(reply.body).readString() ?? "";
}

/** Returns the names in the reply to a getChildren. */
export function childrenOf(reply: RawReply): string[] {
  const names = new JuteReader(reply.body).readVector((reader) => reader.readString() ?? "", 4);
  return (names ?? []).sort();
}

/** Returns type and path of a watch event; undefined for any other reply. */
export function eventOf(reply: RawReply): { type: number; path: string } | undefined {
  if (reply.xid !== Xid.notification) return undefined;
  const reader = new JuteReader(reply.body);
  const type = reader.readInt();
  reader.readInt();
  return { type, path: reader.readString() ?? "" };
}
