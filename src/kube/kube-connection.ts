/**
 * HTTP to one API server, with the address, certificates and credentials of a KubeAccess. It opens
 * a request and returns the response with its body unread, because only the client knows the
 * content.
 *
 * The TLS files and the token of a service account are read again because they rotate. The token is
 * read again after a minute at most. It is also read again when the server rejects it (401), and
 * the request is then sent once more.
 */

import http from "node:http";
import https from "node:https";
import { readUserText } from "../system/files/user-files.ts";
import { unlessAborted, type Timers } from "../system/index.ts";
import type { KubeAccess } from "./kube-access.ts";
import { KubeError } from "./kube-error.ts";

const TOKEN_MS_MAX = 60_000;

/** A credential plugin that runs for longer is abandoned, and the next request starts another. */
const PLUGIN_MS_MAX = 300_000;

/** After two missed probes the connection is known to be dead. */
const KEEP_ALIVE_PROBE_MS = 30_000;

export interface KubeRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** The path with its query. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** @default application/json */
  readonly accept?: string | undefined;
  readonly contentType?: string;
  readonly body?: string;
  /** Sends the body in chunks, without its length. */
  readonly isChunked?: boolean;
  /** Aborts the request and the body of its response, with the signal's reason. */
  readonly signal: AbortSignal;
}

/**
 * Called for each request that was sent, with the status of its response, or `<error>` if there was
 * none. It must not throw.
 */
export type RequestObserver = (host: string, method: string, code: string) => void;

/** Access to one API server. Its only state is idle connections and the current credentials. */
export class KubeConnection {
  readonly #config: KubeAccess;
  readonly #timers: Timers;
  readonly #origin: URL;
  readonly #isProxied: boolean;
  readonly #agent: http.Agent;
  readonly #tokenFile: string | undefined;
  readonly #observe: RequestObserver;
  #token: string | undefined;
  #tokenReadMs = 0;
  #loading: { options: Promise<https.RequestOptions>; expiresMs: number } | undefined;

  /** @throws KubeError with UNREACHABLE when the config names no cluster. */
  constructor(config: KubeAccess, timers: Timers, observe: RequestObserver = () => undefined) {
    const cluster = config.getCurrentCluster();
    if (cluster === null) {
      throw new KubeError("UNREACHABLE", "The kubeconfig has no current cluster");
    }
    this.#config = config;
    this.#timers = timers;
    this.#origin = new URL(cluster.server);
    this.#isProxied = cluster.proxyUrl !== undefined;
    const agents = this.#origin.protocol === "http:" ? http : https;
    this.#agent = new agents.Agent({ keepAlive: true });
    this.#tokenFile = tokenFileOf(config);
    this.#observe = observe;
  }

  /**
   * Sends a request and waits for the response headers.
   *
   * @throws KubeError with UNREACHABLE or UNAUTHORIZED, or the signal's reason.
   */
  async open(request: KubeRequest): Promise<http.IncomingMessage> {
    const response = await this.#send(request);
    if (response.statusCode !== 401 || this.#tokenFile === undefined) return response;
    response.resume();
    this.#token = undefined;
    return this.#send(request);
  }

  /** Closes idle connections. */
  close(): void {
    this.#agent.destroy();
  }

  async #send(request: KubeRequest): Promise<http.IncomingMessage> {
    const { signal } = request;
    const options = await unlessAborted(signal, this.#options(request));
    signal.throwIfAborted();
    const base = this.#origin.pathname.replace(/\/$/, "");
    const url = new URL(base + request.path, this.#origin);
    const requester = url.protocol === "http:" ? http : https;
    return new Promise((resolve, reject) => {
      const sent = requester.request(url, options);
      let received: http.IncomingMessage | undefined;
      const abort = (): void => void (received ?? sent).destroy(signal.reason as Error);
      signal.addEventListener("abort", abort, { once: true });
      sent.on("socket", (socket) => socket.setKeepAlive(true, KEEP_ALIVE_PROBE_MS));
      sent.on("close", () => signal.removeEventListener("abort", abort));
      sent.on("error", (error) => {
        if (received === undefined) this.#observe(url.host, request.method, "<error>");
        reject(KubeError.from(error, `${request.method} ${request.path}`));
      });
      sent.on("response", (response) => {
        received = response;
        this.#observe(url.host, request.method, String(response.statusCode));
        resolve(response);
      });
      sent.end(request.body);
    });
  }

  async #options(request: KubeRequest): Promise<https.RequestOptions> {
    const options: https.RequestOptions = { method: request.method };
    try {
      Object.assign(options, await this.#credentials());
      const headers: http.OutgoingHttpHeaders = {
        ...(options.headers as http.OutgoingHttpHeaders | undefined),
        ...request.headers,
        Accept: request.accept ?? "application/json",
        "User-Agent": "ensemble",
      };
      if (request.contentType !== undefined) headers["Content-Type"] = request.contentType;
      const { body, isChunked = false } = request;
      if (isChunked) headers["Transfer-Encoding"] = "chunked";
      else if (body !== undefined) headers["Content-Length"] = Buffer.byteLength(body);
      if (this.#tokenFile !== undefined) {
        headers["Authorization"] = `Bearer ${this.#currentToken(this.#tokenFile)}`;
      }
      options.headers = headers;
    } catch (error) {
      throw new KubeError("UNAUTHORIZED", "Cannot load the kubeconfig credentials", {
        cause: error,
      });
    }
    // The config's own agent neither reuses connections nor notices changed certificates. It is
    // used only with a proxy, because it implements the tunnelling.
    if (!this.#isProxied) options.agent = this.#agent;
    return options;
  }

  /** Requests share a running plugin: the library cannot kill one, so hung ones would pile up. */
  #credentials(): Promise<https.RequestOptions> {
    const nowMs = this.#timers.monotonicMs();
    if (this.#loading === undefined || nowMs >= this.#loading.expiresMs) {
      const options = {};
      const done = this.#config.applyToHTTPSOptions(options).finally(() => {
        this.#loading = undefined;
      });
      this.#loading = { options: done.then(() => options), expiresMs: nowMs + PLUGIN_MS_MAX };
    }
    return this.#loading.options;
  }

  #currentToken(file: string): string {
    const nowMs = this.#timers.monotonicMs();
    if (this.#token === undefined || nowMs - this.#tokenReadMs >= TOKEN_MS_MAX) {
      this.#token = readUserText(file).trim();
      this.#tokenReadMs = nowMs;
    }
    return this.#token;
  }
}

/** Returns the path of the service account's token in a pod; undefined for other credentials. */
function tokenFileOf(config: KubeAccess): string | undefined {
  const provider = config.getCurrentUser()?.authProvider as
    | { config?: { tokenFile?: unknown } }
    | undefined;
  const file = provider?.config?.tokenFile;
  return typeof file === "string" ? file : undefined;
}
