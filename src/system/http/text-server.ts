/**
 * Serves a few text pages over HTTP, for probes and Prometheus. Only GET and HEAD, and
 * nothing that takes long.
 */

import type { Registry } from "prom-client";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { nullLogger, messageOf, EnsembleError, type Logger } from "../../base/index.ts";
import { withoutBody } from "./without-body.ts";

/** The content of one answer. */
export interface TextPage {
  readonly status: number;
  /** @default "text/plain; charset=utf-8" */
  readonly contentType?: string;
  readonly text: string;
}

/** The pages by path. */
export type TextPages = Readonly<Record<string, (url: string) => TextPage | Promise<TextPage>>>;

/** A slower client is disconnected, because these pages are small. */
const REQUEST_MS_MAX = 10_000;

export class TextServer {
  readonly #pages: TextPages;
  readonly #logger: Logger;
  readonly #server: Server;

  constructor(pages: TextPages, logger: Logger = nullLogger) {
    this.#pages = pages;
    this.#logger = logger;
    const serve = withoutBody((request, response) => void this.#serve(request, response));
    this.#server = createServer({ requestTimeout: REQUEST_MS_MAX }, serve);
  }

  /** The port on which it listens, after `listen()`. */
  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Resolves when it listens; rejects with the system's error if it cannot. 0 is any port. */
  async listen(port: number, host?: string): Promise<void> {
    this.#server.listen(port, host);
    await once(this.#server, "listening");
  }

  /** Closes the server and all its connections. */
  async close(): Promise<void> {
    if (!this.#server.listening) return;
    const closed = once(this.#server, "close");
    this.#server.close();
    this.#server.closeAllConnections();
    await closed;
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { status, contentType, text } = await this.#answer(request);
    response.writeHead(status, {
      "Content-Type": contentType ?? "text/plain; charset=utf-8",
      "Content-Length": Buffer.byteLength(text),
    });
    response.end(request.method === "HEAD" ? undefined : text);
  }

  async #answer({ method, url = "/" }: IncomingMessage): Promise<TextPage> {
    const [path = "/"] = url.split("?");
    const page = Object.hasOwn(this.#pages, path) ? this.#pages[path] : undefined;
    if (page === undefined) return { status: 404, text: "Not found\n" };
    if (method !== "GET" && method !== "HEAD") return { status: 405, text: "Only GET and HEAD\n" };
    try {
      return await page(url);
    } catch (error) {
      this.#logger.error("Failed to serve an HTTP request", { path, error });
      return { status: 500, text: `Internal server error: ${messageOf(error)}\n` };
    }
  }
}

/** Returns a page for probes: 200 if there is no problem, else 503 with a line for each. */
export function probePage(problems: readonly string[]): TextPage {
  if (problems.length === 0) return { status: 200, text: "ok\n" };
  return { status: 503, text: `${problems.join("\n")}\n` };
}

/** What the pages show. */
export interface ServedStatus {
  /** Returns the reasons why the process is not ready. */
  findProblems(): readonly string[];
  report(): unknown;
}

/**
 * Serves the probes, the metrics and the report of an archiver or a mirror.
 * @throws EnsembleError `refused` if it cannot listen.
 */
export async function serveStatus(
  status: ServedStatus,
  registry: Registry,
  { port, host }: { readonly port: number; readonly host?: string | undefined },
): Promise<TextServer> {
  const page = (contentType: string, text: string) => ({ status: 200, contentType, text });
  const server = new TextServer({
    "/healthz": () => probePage([]),
    "/readyz": () => probePage(status.findProblems()),
    "/metrics": async () => page(registry.contentType, await registry.metrics()),
    "/status": () => page("application/json", `${JSON.stringify(status.report(), null, 2)}\n`),
  });
  await server.listen(port, host).catch((error: unknown) => {
    throw new EnsembleError("refused", `Cannot listen on port ${port}: ${messageOf(error)}`);
  });
  return server;
}
