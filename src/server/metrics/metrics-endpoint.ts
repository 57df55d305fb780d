/**
 * The HTTP endpoint for Prometheus: `GET /metrics` in the text format, and nothing else. Only
 * client certificates control the access; `metricsProvider.httpHost` determines who can reach it.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { Logger, Stepped } from "../../base/index.ts";
import { oneAtATime, withoutBody } from "../../system/http/index.ts";
import { listen } from "../net/endpoint.ts";
import { peerAddress } from "../net/socket-address.ts";
import { readerOf, type AnswerSender } from "../steps/index.ts";
import { serveHttps, type ServerTls } from "../tls/index.ts";
import { METRICS_CONTENT_TYPE } from "./metric-text.ts";

export interface MetricsEndpointOptions {
  readonly host: string;
  /** Port to listen on; 0 takes any free port. */
  readonly port: number;
  /** Null for plain HTTP. */
  readonly tls: ServerTls | null;
  readonly logger: Logger;
  readonly scrape: (remoteAddress: string) => Promise<Stepped<string>>;
  readonly sender: AnswerSender;
}

/** Maximum number of connections; one scraper needs one. */
const CONNECTIONS_MAX = 64;

export class MetricsEndpoint {
  readonly #options: MetricsEndpointOptions;
  readonly #server: Server;

  constructor(options: MetricsEndpointOptions) {
    this.#options = options;
    this.#server = createServer(
      oneAtATime(withoutBody((request, response) => this.#answer(request, response))),
    );
    if (options.tls !== null) serveHttps(this.#server, options.tls, "metrics");
    this.#server.maxConnections = CONNECTIONS_MAX;
  }

  /** The port in use once listening. */
  get port(): number {
    return (this.#server.address() as AddressInfo | null)?.port ?? this.#options.port;
  }

  /** Starts to listen. @throws ListenError when the port is not available. */
  async listen(): Promise<void> {
    const { host, port, tls, logger } = this.#options;
    await listen(this.#server, { host, port }, { what: "metrics" });
    this.#server.on("error", (error) => {
      logger.warn("Metrics endpoint failed", { error });
    });
    const scheme = tls === null ? "http" : "https";
    logger.info("Metrics are served", { url: `${scheme}://${host}:${this.port}/metrics` });
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #answer({ method, socket, url = "" }: IncomingMessage, response: ServerResponse): void {
    if (url.split("?", 1)[0] !== "/metrics") {
      response.writeHead(404).end();
    } else if (method !== "GET" && method !== "HEAD") {
      response.writeHead(method === "OPTIONS" ? 200 : 405, { allow: "GET, HEAD, OPTIONS" }).end();
    } else {
      this.#send(peerAddress(socket), response).catch((error: unknown) => {
        this.#options.logger.error("Failed to collect metrics", { error });
        if (response.headersSent) response.destroy();
        else response.writeHead(500).end();
      });
    }
  }

  async #send(remoteAddress: string, response: ServerResponse): Promise<void> {
    const { scrape, sender } = this.#options;
    response.setHeader("content-type", METRICS_CONTENT_TYPE);
    await sender.send(await scrape(remoteAddress), readerOf(response));
  }
}
