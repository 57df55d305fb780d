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
  on(event: "drain" | "error" | "close", listener: () => void): this;
  once(event: "drain" | "end" | "close", listener: () => void): this;
  off(event: "drain" | "close", listener: () => void): this;
}
