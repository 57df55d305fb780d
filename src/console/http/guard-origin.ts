/**
 * Rejects DNS rebinding (an unknown `Host`) and cross-site requests (an unknown `Origin`). Response
 * headers make the browser enforce the same rules.
 */
import { isIP } from "node:net";
import type { RequestHandler } from "express";
import { ConsoleError } from "../console-error.ts";
import { RELAYED_TOKEN } from "./relay.ts";

const HEADERS = {
  "Cross-Origin-Opener-Policy": "same-origin",
  "Cross-Origin-Resource-Policy": "same-origin",
  "Referrer-Policy": "same-origin",
  "X-Content-Type-Options": "nosniff",
};

/** @param publicUrls - the console's external URLs, behind a proxy or a DNS name. */
export function guardOrigin(publicUrls: readonly URL[]): RequestHandler {
  return (request, response, next) => {
    response.set(HEADERS);
    const { host = "", origin } = request.headers;
    const own = URL.parse(`http://${host}`);
    const name = own?.hostname.replace(/^\[|\]$/gu, "") ?? "";
    const isPublic = publicUrls.some(({ hostname }) => hostname === own?.hostname);
    // A relayed call has the API server's host. It carries a token, so cookies are ignored.
    const isRelayed = request.get(RELAYED_TOKEN) !== undefined && origin === undefined;
    if (name !== "localhost" && isIP(name) === 0 && !isPublic && !isRelayed) {
      const fix = "start the console with --public-url to allow it";
      throw new ConsoleError("notAllowed", `Host '${name}' is not allowed: ${fix}`);
    }
    const origins = [own?.origin, ...publicUrls.map((url) => url.origin)];
    if (origin !== undefined && !origins.includes(origin)) {
      const fix = "if that is the console's address, start it with --public-url";
      throw new ConsoleError("notAllowed", `Origin ${origin} is not allowed: ${fix}`);
    }
    next();
  };
}
