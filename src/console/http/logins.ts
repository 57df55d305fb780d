/**
 * Remembers the token of each browser. The cookie has only a random id, because browsers send
 * cookies to every port of a host.
 */
import { randomBytes } from "node:crypto";
import type { CookieOptions, Request, Response } from "express";
import type { Clock } from "../../base/index.ts";
import { RELAYED_TOKEN } from "./relay.ts";

const LOGINS_MAX = 10_000;
/** A login ends after this time without a call. */
const IDLE_MS = 12 * 3_600_000;

export class Logins {
  readonly #clock: Clock;
  /** In LRU order, least recently used first. */
  readonly #byId = new Map<string, { readonly token: string; readonly usedMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  begin(token: string, request: Request, response: Response): void {
    this.#byId.delete(idOf(request));
    const id = randomBytes(32).toString("base64url");
    this.#use(id, token);
    const [oldest = ""] = this.#byId.keys();
    if (this.#byId.size > LOGINS_MAX) this.#byId.delete(oldest);
    response.cookie(cookieName(request), id, cookieOptions(request));
  }

  end(request: Request, response: Response): void {
    this.#byId.delete(idOf(request));
    response.clearCookie(cookieName(request), cookieOptions(request));
  }

  /** Returns the token of a header, or else of the login; null without both. */
  tokenOf(request: Request): string | null {
    const relayed = request.get(RELAYED_TOKEN);
    if (relayed !== undefined) return relayed;
    const bearer = /^Bearer +(\S+)$/iu.exec(request.headers.authorization ?? "")?.[1];
    if (bearer !== undefined) return bearer;
    const id = idOf(request);
    const login = this.#byId.get(id);
    this.#byId.delete(id);
    if (login === undefined || this.#clock.wallMs() - login.usedMs > IDLE_MS) return null;
    this.#use(id, login.token);
    return login.token;
  }

  #use(id: string, token: string): void {
    this.#byId.set(id, { token, usedMs: this.#clock.wallMs() });
  }
}

/** Two consoles on one host must not replace each other's cookie. */
function cookieName({ headers }: Request): string {
  return `ensemble-console-${/:(\d+)$/u.exec(headers.host ?? "")?.[1] ?? "0"}`;
}

function idOf(request: Request): string {
  const prefix = `${cookieName(request)}=`;
  const cookies = request.headers.cookie?.split(/;\s*/u) ?? [];
  return cookies.find((cookie) => cookie.startsWith(prefix))?.slice(prefix.length) ?? "";
}

function cookieOptions({ headers }: Request): CookieOptions {
  const secure = headers.origin?.startsWith("https:") === true;
  return { httpOnly: true, sameSite: "strict", secure };
}
