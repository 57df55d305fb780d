/**
 * Protects the admin port from DNS rebinding: a web site can point its own name at this machine and
 * reach the port through a browser, even on loopback. Only the `Host` header reveals that.
 *
 * Monitors, Services and proxies use names that the server cannot know. So without an allowlist,
 * only browsers that connect directly to loopback are rejected.
 */
import type { IncomingHttpHeaders } from "node:http";
import { isIP } from "node:net";
import { isLoopback } from "../../base/index.ts";

export interface RequestInfo {
  readonly headers: IncomingHttpHeaders;
  /** The server's end of the connection. */
  readonly localAddress: string;
  readonly localPort: number;
}

export interface HostNames {
  /** Those of this machine and of its member. */
  readonly own: readonly string[];
  /** `ensemble.admin.hostNames`; null if it is not set. */
  readonly listed: readonly string[] | null;
}

/** Returns why a request is refused, or null. */
export function hostProblem(request: RequestInfo, { own, listed }: HostNames): string | null {
  const { host } = request.headers;
  if (host === undefined || listed?.includes("*") === true) return null;
  const url = URL.parse(`http://${host}`);
  const name = (url?.hostname ?? "").replace(/^\[|[\].]$/gu, "");
  const isKnown = ["localhost", ...own, ...(listed ?? [])].some(
    (one) => one.toLowerCase() === name,
  );
  if (isKnown || isIP(name) !== 0 || name.endsWith(".localhost")) return null;
  const isDirect =
    isLoopback(request.localAddress) && Number(url?.port || 80) === request.localPort;
  if (listed === null && !(isDirect && isBrowser(request.headers))) return null;
  return `Host '${name}' is not allowed on the admin port: add it to ensemble.admin.hostNames`;
}

/**
 * A page can change `User-Agent`, but it can neither remove `Accept-Language` nor add
 * `Sec-Fetch-Mode`. Node's `fetch` sends both; a browser with plain HTTP sends only the first.
 */
function isBrowser(headers: IncomingHttpHeaders): boolean {
  if (headers.origin !== undefined || headers["sec-fetch-site"] !== undefined) return true;
  return headers["accept-language"] !== undefined && headers["sec-fetch-mode"] === undefined;
}
