/** The console's HTTP server: the page, the login, and `POST …/api/NAME` for each call. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import express from "express";
import type { Express, NextFunction, Request, Response } from "express";
import { object, string } from "valibot";
import type { Clock, Logger } from "../../base/index.ts";
import type { Line } from "../api/call.ts";
import { calls } from "../api/calls.ts";
import { ConsoleError } from "../console-error.ts";
import type { Authorizer } from "../authorizer.ts";
import { Answers } from "./answers.ts";
import { failureLine, writeLine } from "./response.ts";
import { guardOrigin } from "./guard-origin.ts";
import { Logins } from "./logins.ts";
import { awaitRelayedBody, relayCall, withRelayedDenials, type Relay } from "./relay.ts";
import { isCallName, readInput, resumeCall, runCall } from "./run-call.ts";
import { servePage, type PageFiles } from "./serve-page.ts";

export interface ConsoleOptions {
  readonly host: string;
  readonly port: number;
  readonly publicUrls: readonly URL[];
  readonly gate: Authorizer | Relay;
  readonly page: PageFiles;
  readonly clock: Clock;
  readonly logger: Logger;
  /** How long one response may keep its connection. @default 500 */
  readonly turnMs?: number;
}

export interface RunningConsole {
  readonly port: number;
  /** Waits for in-flight changes, and aborts all other requests. */
  close(): Promise<void>;
}

const CALL_PATH = /^(?:\/ensembles\/([a-z0-9-]+\/[a-z0-9][a-z0-9.-]*))?\/api\/(\w+)$/u;
const TURN_MS = 500;
const LOGIN_BYTES_MAX = 32_000;

/** @throws the system's error if it cannot listen. */
export async function startConsole(options: ConsoleOptions): Promise<RunningConsole> {
  const changes = new Map<Request, Promise<void>>();
  const answers = new Answers(options.turnMs ?? TURN_MS);
  const server = createServer(createApp(options, changes, answers));
  await once(server.listen(options.port, options.host), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    async close() {
      server.close();
      answers.close();
      while (changes.size > 0) {
        // A change begins only after its upload, and a closed server has no request timeout.
        for (const request of changes.keys()) if (!request.complete) request.destroy();
        await Promise.allSettled(changes.values());
      }
      server.closeAllConnections();
    },
  };
}

function createApp(
  options: ConsoleOptions,
  changes: Map<Request, Promise<void>>,
  answers: Answers,
): Express {
  const { gate, logger } = options;
  const logins = new Logins(options.clock);
  const requireToken = (request: Request): string => {
    const token = logins.tokenOf(request);
    if (token === null) throw new ConsoleError("notLoggedIn", gate.hint);
    return token;
  };
  const app = express().disable("x-powered-by");
  app.use(guardOrigin(options.publicUrls));
  app.post("/api/login", async (request, response) => {
    const schema = object({ token: string() });
    const { token } = await readInput(schema, { request, response }, LOGIN_BYTES_MAX);
    await gate.check(token);
    logins.begin(token, request, response);
    await respond(response, { result: {} });
  });
  app.post("/api/logout", async (request, response) => {
    logins.end(request, response);
    await respond(response, { result: {} });
  });
  // The API server rewrites the links in HTML that it passes on, so a relay gets the page as data.
  app.post("/api/page", async (request, response) => {
    await gate.check(requireToken(request));
    await respond(response, { result: options.page });
  });
  app.post(CALL_PATH, async (request, response) => {
    const [, key = null, name = ""] = CALL_PATH.exec(request.path) ?? [];
    if ("send" in gate) {
      await gate.check(requireToken(request));
      await relayCall(gate, request, response);
    } else if (key === null && name === "ensembles" && gate.list !== undefined) {
      await respond(response, { result: await gate.list(requireToken(request)) });
    } else {
      const admit = async () => {
        return withRelayedDenials(await gate.admit(requireToken(request), key), request);
      };
      const exchange = { request, response, logger, answers, admit };
      if (name === "resume") return resumeCall(exchange);
      if (!isCallName(name)) throw new ConsoleError("notFound", `Unknown call '${name}'`);
      const running = runCall(name, exchange);
      if (calls[name].needs === "edit") changes.set(request, running);
      await running.finally(() => changes.delete(request));
    }
  });
  app.get(/^\//u, servePage(options.page));
  // Express recognises an error handler by its four parameters.
  app.use(async (error: unknown, request: Request, response: Response, _next: NextFunction) => {
    await respond(response, failureLine(error, request.path, logger));
  });
  return app;
}

async function respond(response: Response, line: Line<unknown>): Promise<void> {
  await awaitRelayedBody(response.req);
  writeLine(response, line);
  response.end();
}
