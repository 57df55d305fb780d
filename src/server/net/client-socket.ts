/**
 * The part of `net.Socket` that the server uses for a client. A socket that a worker thread owns
 * offers the same part (`workers/remote-socket.ts`).
 */

export interface ClientSocket {
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly localPort?: number | undefined;
  readonly destroyed: boolean;
  /** Bytes that wait for the client to read. */
  readonly writableLength: number;
  /** Input that waits while it is paused. */
  readonly readableLength?: number;
  /** What `hiddenBytesOf` returns, if another thread owns the socket. */
  readonly relayedBytes?: number;
  /** What `outputProgressOf` returns, if another thread owns the socket. */
  outputProgress?(): number;
  /** If false, the end of the input ends the output. */
  allowHalfOpen: boolean;
  /** Calls `done` when the buffer is free again, perhaps at once. After false, "drain" follows. */
  write(bytes: Buffer | string, done?: (error?: Error | null) => void): boolean;
  readonly end: (() => void) & ((text: string) => void);
  destroy(): void;
  isPaused(): boolean;
  pause(): void;
  resume(): void;
  /** Sets an idle timeout, which calls `expired` once. 0 cancels it. */
  setTimeout(timeoutMs: number, expired: () => void): void;
  on(event: "data", listener: (chunk: Buffer) => void): this;
  on(event: "drain" | "end" | "error" | "close", listener: () => void): this;
  once(event: "drain" | "close", listener: () => void): this;
  off(event: "drain" | "close", listener: () => void): this;
}

/** Returns the memory that a socket holds besides `writableLength`. */
export function hiddenBytesOf(socket: ClientSocket): number {
  return socket.relayedBytes ?? socket.readableLength ?? 0;
}

interface Handle {
  readonly bytesWritten: number;
  readonly writeQueueSize: number;
  /** Below TLS. */
  readonly _parent?: Handle;
}

/**
 * Returns a number that grows while the system takes the socket's output. `writableLength` falls
 * only when a whole write has ended, which may take longer than a session timeout.
 */
export function outputProgressOf(
  socket: Pick<ClientSocket, "outputProgress" | "writableLength">,
): number {
  const { _handle: handle } = socket as { readonly _handle?: Handle | null };
  const tcp = handle?._parent ?? handle;
  return tcp
    ? tcp.bytesWritten - tcp.writeQueueSize
    : (socket.outputProgress?.() ?? -socket.writableLength);
}
