/**
 * The admin server: ZooKeeper's commands and Ensemble's probes over HTTP(S), on a port of its
 * own. By default it listens on loopback only, because on an open tree anybody who reaches it may
 * transfer the leadership.
 *
 * The admin server must never disturb the main server. If its port is taken, it logs a warning; if
 * a request fails, it answers 500.
 */
import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { hostname } from "node:os";
import { pipeline } from "node:stream/promises";
import type { Express, NextFunction, Request, RequestHandler, Response } from "express";
import type { Clock, Logger } from "../../base/index.ts";
import type { AdminConfig } from "../../config/index.ts";
import { oneAtATime, readShortBody, withoutBody } from "../../system/http/index.ts";
import { listen } from "../net/endpoint.ts";
import { ListenError } from "../net/listen-error.ts";
import { peerAddress } from "../net/socket-address.ts";
import { AnswerSender, HTTP_READER_MS_MAX, readerOf, type StepRunner } from "../steps/index.ts";
import { certificateOf, serveHttps, type ServerTls } from "../tls/index.ts";
import { allowMethods, type Method } from "./allowed-methods.ts";
import { AdminCommands, type CommandAnswer } from "./commands/admin-commands.ts";
import { NO_RESTORE } from "./commands/snapshot-commands.ts";
import { hostProblem } from "./guard-host.ts";
import { formatJson } from "./json-text.ts";
import type { ProbeAnswer, Probes } from "./probes.ts";

export interface AdminServerOptions {
  readonly config: AdminConfig;
  /** Null for a standalone server. */
  readonly sid: bigint | null;
  readonly commands: AdminCommands;
  readonly probes: Probes;
  readonly steps: StepRunner;
  readonly clock: Clock;
  readonly tls: ServerTls;
  readonly logger: Logger;
}

/** Maximum number of connections; only a few programs monitor a server. */
const CONNECTIONS_MAX = 100;
const HEADERS_TIMEOUT_MS = 10_000;

const onlyGet = (): readonly Method[] => ["GET"];

export class AdminServer {
  readonly #options: AdminServerOptions;
  readonly #server: Server;

  constructor(options: AdminServerOptions) {
    this.#options = options;
    const { idleTimeoutMs } = options.config;
    const timeouts = { headersTimeout: HEADERS_TIMEOUT_MS, keepAliveTimeout: idleTimeoutMs };
    this.#server = createServer(timeouts);
    serveHttps(this.#server, options.tls, "admin");
    this.#server.maxConnections = CONNECTIONS_MAX;
    this.#server.setTimeout(idleTimeoutMs);
  }

  /** The port in use; null when there is none. */
  get port(): number | null {
    return (this.#server.address() as AddressInfo | null)?.port ?? null;
  }

  /** Listens, or logs the reason when that is not possible. */
  async listen(): Promise<void> {
    const { config, logger } = this.#options;
    const where = { address: config.address, port: config.port };
    const reason = `this port reads none. ${NO_RESTORE}`;
    this.#server.on("request", oneAtATime(withoutBody(await createApp(this.#options), reason)));
    try {
      await listen(this.#server, { host: config.address, port: config.port }, { what: "admin" });
      logger.info("Admin server is listening", { ...where, port: this.port });
    } catch (error) {
      if (!(error instanceof ListenError)) throw error;
      const { reason } = error;
      logger.warn("The admin server cannot listen; the server continues without it", {
        ...where,
        reason,
      });
    }
    this.#server.on("error", (error) => {
      logger.warn("Admin server failed", { ...where, reason: error.message });
    });
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}

async function createApp(options: AdminServerOptions): Promise<Express> {
  const { config, commands, probes, logger } = options;
  const sender = new AnswerSender(options.steps, options.clock, HTTP_READER_MS_MAX);
  // Loaded here, so that a server without an admin port saves the memory.
  const { default: express } = await import("express");
  const app = express();
  app.disable("x-powered-by").disable("etag").set("query parser", "simple");
  app.all(["/livez", "/readyz", "/startupz"], allowMethods(onlyGet));
  app.get("/livez", (_request, response) => sendProbe(response, probes.livez()));
  app.get("/readyz", (request, response) => {
    const excluded = queryOf(request).getAll("exclude");
    sendProbe(response, probes.readyz(excluded));
  });
  app.get("/startupz", (request, response) => {
    sendProbe(response, probes.startupz(queryOf(request).has("allow", "loading")));
  });
  app.use(guardHost(options));
  const router = express.Router();
  router.all("/", allowMethods(onlyGet));
  router.get("/", (_request, response) => {
    const links = commands.names.map(
      (name) => `<a href="${config.commandUrl}/${name}">${name}</a>\n<br/>\n`,
    );
    response.type("html").send(links.join(""));
  });
  const nameOf = ({ path }: Request): string => decodeURIComponent(path.slice(1));
  const methodsOf = (request: Request): readonly Method[] => commands.methodsOf(nameOf(request));
  router.all("/*name", allowMethods(methodsOf), async (request, response) => {
    // A caller that waits for a slow command is not idle. The next write restarts the timer.
    response.on("timeout", () => {
      if (!request.complete || response.headersSent) request.socket.destroy();
    });
    const answer = await commands.run({
      name: nameOf(request),
      parameters: parametersOf(request),
      body: readShortBody(request),
      authorization: request.headers.authorization,
      remoteAddress: peerAddress(request.socket),
      certificate: certificateOf(request.socket),
    });
    await send(response, answer, sender, nameOf(request));
  });
  app.use(config.commandUrl, router);
  app.get("/", (_request, response) => {
    response.type("html").send(commands.homePage(probes.readyz()));
  });
  app.use((_request, response) => {
    response.status(404);
    sendJson(response, { error: `Not found; the commands are below ${config.commandUrl}` });
  });
  // Express recognises an error handler by its four parameters.
  app.use((error: unknown, request: IncomingMessage, response: Response, _next: NextFunction) => {
    // A path that cannot be decoded is the caller's mistake.
    const statusCode = error instanceof URIError ? 400 : 500;
    if (statusCode === 500) logger.warn("Admin request failed", { url: request.url, error });
    if (response.headersSent) {
      response.destroy();
      return;
    }
    response.status(statusCode);
    sendJson(response, { error: statusCode === 400 ? "Bad request" : "Internal error" });
  });
  return app;
}

function guardHost({ config, tls, sid }: AdminServerOptions): RequestHandler {
  const machine = hostname();
  return ({ headers, socket: { localAddress = "", localPort = 0 } }, response, next) => {
    const names = { own: [machine, config.address, ...tls.hostsOf(sid)], listed: config.hostNames };
    const error = hostProblem({ headers, localAddress, localPort }, names);
    if (error === null) next();
    else sendJson(response.status(403), { error });
  };
}

function queryOf(request: Request): URLSearchParams {
  return new URLSearchParams(request.originalUrl.split("?")[1]);
}

function parametersOf(request: Request): ReadonlyMap<string, string> {
  const parameters = new Map<string, string>();
  for (const [name, value] of queryOf(request)) {
    if (!parameters.has(name)) parameters.set(name, value);
  }
  return parameters;
}

function sendProbe(response: Response, answer: ProbeAnswer): void {
  response.status(answer.status === "ok" ? 200 : 503).set("Cache-Control", "no-store");
  sendJson(response, answer);
}

async function send(
  response: Response,
  answer: CommandAnswer,
  sender: AnswerSender,
  name: string,
): Promise<void> {
  response.status(answer.statusCode).set(answer.headers);
  if (answer.file === undefined) {
    await sender.send(answer.json, readerOf(response.type("application/json")), name);
    return;
  }
  response.type("application/octet-stream").set("Content-Length", answer.headers["snapshot_size"]);
  try {
    if (response.req.method === "HEAD") response.end();
    else await pipeline(answer.file.createReadStream(), response);
  } finally {
    await answer.file.close();
  }
}

function sendJson(response: Response, value: unknown): void {
  response.type("application/json").send(formatJson(value));
}
