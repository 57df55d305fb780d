/** Routes a new client to the plaintext handler or to a TLS handshake, depending on its port. */
import type { Socket } from "node:net";
import { detectTls } from "../../system/index.ts";
import { makeDirect } from "./direct-socket.ts";

export type PortKind = "plain" | "tls" | "both";

export interface ClientRoutes {
  /** Milliseconds that a port of both kinds waits for the first byte. */
  readonly silenceTimeoutMs: number;
  plain(socket: Socket): void;
  tls(socket: Socket): void;
}

/** The socket may be paused. */
export function routeClient(socket: Socket, kind: PortKind, routes: ClientRoutes): void {
  const route = (isTls: boolean): void => {
    if (isTls) {
      routes.tls(socket);
    } else {
      makeDirect(socket);
      routes.plain(socket);
      socket.resume();
    }
  };
  if (kind === "both") detectTls(socket, routes.silenceTimeoutMs, route);
  else route(kind === "tls");
}
