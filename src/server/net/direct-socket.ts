/**
 * A fast path around Node's streams for a connected TCP socket. For small messages, streams cost
 * as much as the system call: new memory for each read, and a request and a tick for each write.
 *
 * The socket stays a stream, with the same events. The fast path is taken only while the stream has
 * nothing waiting, so the stream still keeps the order, and handles back-pressure, errors and the
 * end. There is one difference: the callback of a write may be called before `write` returns.
 *
 * Reads use the option `onread`, which Node offers only when a socket is made. So this file sets
 * the fields behind it. A socket without these fields, or with TLS, is left as it is.
 */
import { writeSync } from "node:fs";
import { Socket } from "node:net";
import { Readable } from "node:stream";

/** As much as libuv reads at a time. */
const READ_BYTES = 64 * 1024;
/** A long packet that arrives in one read need not be joined from its chunks. */
export const LONG_READ_BYTES = 512 * 1024;
const BLOCK_BYTES = 16 * 1024;

/** All sockets of a thread read into it. Readers get copies. */
const received = new Uint8Array(LONG_READ_BYTES);

interface TcpHandle {
  readonly fd: number;
  useUserBuffer(buffer: Uint8Array): void;
}

type Inner = Record<symbol, unknown> & { readonly _handle?: Partial<TcpHandle> | null };
type WriteCallback = (error?: Error | null) => void;

/**
 * Memory for what was read. It is never used twice, so a reader may keep a chunk. Short chunks
 * share a block, which each of them keeps alive. So a socket whose chunks are kept for long needs
 * a `Chunks` of its own.
 */
export class Chunks {
  /** Takes each read, until `copy`. */
  readonly inbox: Uint8Array;
  #block = new ArrayBuffer(0);
  #used = BLOCK_BYTES;

  constructor(readBytes: number) {
    this.inbox = received.subarray(0, readBytes);
  }

  copy(length: number): Buffer {
    const chunk = length > BLOCK_BYTES / 4 ? Buffer.allocUnsafeSlow(length) : this.#cut(length);
    chunk.set(received.subarray(0, length));
    return chunk;
  }

  #cut(length: number): Buffer {
    if (this.#used + length > BLOCK_BYTES) {
      this.#block = new ArrayBuffer(BLOCK_BYTES);
      this.#used = 0;
    }
    this.#used += length;
    return Buffer.from(this.#block, this.#used - length, length);
  }
}

const sharedChunks = new Chunks(READ_BYTES);

/**
 * Enables the fast path for a socket, which must not go to TLS or to another thread afterwards.
 * Returns false if the socket stays a plain stream.
 */
export function makeDirect(socket: Socket, chunks = sharedChunks): boolean {
  const inner = socket as unknown as Inner;
  const handle = inner._handle;
  const buffer = unsetField(inner, "kBuffer");
  const callback = unsetField(inner, "kBufferCb");
  if (buffer === undefined || callback === undefined) return false;
  if (!isTcp(handle) || socket.connecting) return false;
  inner[buffer] = chunks.inbox;
  inner[callback] = (length: number): boolean => {
    const chunk = chunks.copy(length);
    if (socket.readableFlowing !== true || socket.readableLength > 0) return socket.push(chunk);
    socket.emit("data", chunk);
    return true;
  };
  handle.useUserBuffer(chunks.inbox);
  Object.assign(socket, streamReading, { write: directWriter(socket, handle) });
  return true;
}

/**
 * With `onread`, a socket's own methods ignore the stream's buffer. A paused socket would not
 * notice its end, and each `resume` would read more, however much waits.
 */
const streamReading = Object.fromEntries(
  (["pause", "resume", "read"] as const).map((name) => [
    name,
    Reflect.get(Readable.prototype, name),
  ]),
);

/** The names of a socket's hidden fields. Listing them is slow, so it is done once. */
let fields: symbol[] | undefined;

function unsetField(inner: Inner, name: string): symbol | undefined {
  fields ??= Object.getOwnPropertySymbols(new Socket());
  const field = fields.find((each) => each.description === name);
  return field !== undefined && inner[field] === null ? field : undefined;
}

/** The handle of TLS has a descriptor, too. On Windows there is none. */
function isTcp(handle: Inner["_handle"]): handle is TcpHandle {
  if (handle?.constructor.name !== "TCP") return false;
  return typeof handle.useUserBuffer === "function" && (handle.fd ?? -1) >= 0;
}

function directWriter(socket: Socket, handle: TcpHandle) {
  const { fd } = handle;
  const writeToStream = socket.write.bind(socket) as (...parameters: unknown[]) => boolean;
  return (bytes: unknown, done?: unknown, last?: unknown): boolean => {
    // The descriptor of a closed socket may belong to another file by now.
    const isOpen = socket.writable && (socket as unknown as Inner)._handle === handle;
    // Only the stream resets the idle timer.
    const isIdle = isOpen && socket.writableLength === 0 && (socket.timeout ?? 0) === 0;
    if (
      !isIdle ||
      !(bytes instanceof Uint8Array) ||
      typeof done === "string" ||
      last !== undefined
    ) {
      return writeToStream(bytes, done, last);
    }
    const written = tryWrite(fd, bytes);
    if (written < bytes.length) return writeToStream(bytes.subarray(written), done);
    (done as WriteCallback | undefined)?.();
    return true;
  };
}

/** Returns the number of bytes that the system took. */
function tryWrite(fd: number, bytes: Uint8Array): number {
  try {
    return writeSync(fd, bytes, 0, bytes.length);
  } catch {
    // The system's buffer is full, or the connection is broken. The stream finds the same.
    return 0;
  }
}
