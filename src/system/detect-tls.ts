/** Tells connections with TLS from plain ones, for ports that accept both. */
import type { Socket } from "node:net";

/**
 * First byte of a TLS connection: a handshake record. No frame, four-letter word, greeting, quorum
 * packet or HTTP request begins with it.
 */
const TLS_HANDSHAKE_BYTE = 0x16;

/**
 * Waits for the first byte, and closes a socket that stays silent. When `detected` is called, the
 * socket is paused and all its bytes can still be read.
 */
export function detectTls(
  socket: Socket,
  timeoutMs: number,
  detected: (isTls: boolean) => void,
): void {
  const destroy = (): void => {
    socket.destroy();
  };
  socket.on("error", destroy).once("end", destroy);
  socket.setTimeout(timeoutMs, destroy);
  socket.once("data", (chunk: Buffer) => {
    socket.setTimeout(0, destroy).off("end", destroy);
    socket.pause();
    socket.unshift(chunk);
    detected(chunk[0] === TLS_HANDSHAKE_BYTE);
  });
  socket.resume();
}
