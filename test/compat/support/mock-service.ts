/** A scripted HTTP service on loopback. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";

export type Answer = readonly [
  status: number,
  body: string | object,
  headers?: Record<string, string>,
];

/** Returns the URL of a server for this test. It is silent for null, and resets on a throw. */
export async function serve(
  answer: (request: IncomingMessage, body: string) => Answer | null,
  tls?: object,
): Promise<string> {
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const [status, body, headers] = answer(request, await text(request)) ?? [];
    if (status === undefined) return;
    const isText = typeof body === "string";
    response.writeHead(status, {
      "content-type": `application/${isText ? "xml" : "json"}`,
      ...headers,
    });
    response.end(isText ? body : JSON.stringify(body));
  };
  const listener = (request: IncomingMessage, response: ServerResponse): void => {
    respond(request, response).catch(() => response.destroy());
  };
  const server = tls === undefined ? createServer(listener) : createSecureServer(tls, listener);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return tls === undefined ? `http://127.0.0.1:${port}` : `https://localhost:${port}`;
}
