/** Carries the requests of the SDK, which by itself knows neither proxies nor private CAs. */
import { setMaxListeners } from "node:events";
import { Agent as HttpAgent } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import type { SecureContext } from "node:tls";
import { NodeHttpHandler } from "@smithy/node-http-handler";
import { BackupError } from "../backup-error.ts";
import { chooseProxy, type Proxies } from "./s3-proxy.ts";

/** Time limits of a request, in ms. */
export interface S3Limits {
  readonly connectMs: number;
  /** For a silent connection. */
  readonly idleMs: number;
  /** From the beginning of a request to that of the response, and again per `BODY_STEP_BYTES`. */
  readonly answerMs: number;
}

export interface TransportOptions {
  readonly limits?: S3Limits | undefined;
  readonly proxies: Proxies;
  /** The CAs to trust; undefined for those of Node.js. */
  readonly trust: SecureContext | undefined;
  /** Ends all requests. */
  readonly signal?: AbortSignal | undefined;
}

const BODY_STEP_BYTES = 256 * 1024;
const LIMITS: S3Limits = { connectMs: 5000, idleMs: 30_000, answerMs: 120_000 };

/** As the SDK's own agents. */
const POOL = { keepAlive: true, maxSockets: 50 } as const;

export class S3Transport extends NodeHttpHandler {
  readonly #options: TransportOptions;
  /** By the URL of the proxy. */
  readonly #proxied = new Map<string, NodeHttpHandler>();

  constructor(options: TransportOptions) {
    const { trust: secureContext, signal } = options;
    const agent = secureContext && { httpsAgent: new HttpsAgent({ ...POOL, secureContext }) };
    super({ ...timeoutsOf(options), ...agent });
    this.#options = options;
    // Each request adds a listener, so there is no limit.
    if (signal !== undefined) setMaxListeners(0, signal);
  }

  /** The proxy depends on the request, because credentials may come from another host. */
  override async handle(
    ...[request, given]: Parameters<NodeHttpHandler["handle"]>
  ): ReturnType<NodeHttpHandler["handle"]> {
    const { proxies, signal, limits = LIMITS } = this.#options;
    const steps = Math.floor(Number(request.headers["content-length"] ?? 0) / BODY_STEP_BYTES);
    const requestTimeout = limits.answerMs * (1 + steps);
    const options = { ...given, requestTimeout, ...(signal && { abortSignal: signal }) };
    const proxy = chooseProxy(request, proxies);
    if (proxy === null) return super.handle(request, options);
    const handler = this.#proxied.get(proxy) ?? this.#createProxied(proxy);
    this.#proxied.set(proxy, handler);
    return handler.handle(request, options);
  }

  #createProxied(proxy: string): NodeHttpHandler {
    if (!process.allowedNodeEnvironmentFlags.has("--use-env-proxy")) {
      const expected = "expected 22.21, 24.5 or later, or the S3 host in NO_PROXY";
      throw new BackupError("usage", `Node.js ${process.version} cannot use a proxy: ${expected}`);
    }
    const { trust: secureContext, limits = LIMITS } = this.#options;
    const proxyEnv = { HTTP_PROXY: proxy, HTTPS_PROXY: proxy };
    const pool = { ...POOL, proxyEnv, timeout: limits.idleMs };
    return new NodeHttpHandler({
      ...timeoutsOf(this.#options),
      httpAgent: new HttpAgent(pool),
      httpsAgent: new HttpsAgent({ ...pool, secureContext }),
    });
  }
}

function timeoutsOf({ limits = LIMITS }: TransportOptions): object {
  return {
    connectionTimeout: limits.connectMs,
    socketTimeout: limits.idleMs,
    throwOnRequestTimeout: true,
  };
}
