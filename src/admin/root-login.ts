/**
 * Authenticates to an admin port with a tool's client credentials. A request carries only one
 * credential, so they are tried in turn.
 */
import { isLoopback, messageOf } from "../base/index.ts";
import { negotiatorOf, type Access, type Negotiator } from "../client/index.ts";
import { readUserText } from "../system/files/index.ts";
import { failure } from "./member.ts";
import type { AdminAddress, AdminBody, AdminLogin, Answer, AskAdmin } from "./member.ts";

/** With `tls`, no secret travels in clear text. A certificate to log in comes with the address. */
export type AdminLogins = Access;

interface Login {
  readonly scheme: string;
  /** Returns what follows the scheme. Tokens and tickets are made for each request. */
  readonly credentials?: () => string | Promise<string>;
  /** For a port that is otherwise asked by HTTP: it may speak both. */
  readonly tls?: Access["tls"];
}

const NEEDS_HTTPS = "not sent without HTTPS; see admin.portUnification";
const BY_ADDRESS: Login = { scheme: "ip" };

export class RootLogin implements AdminLogin {
  readonly #logins: () => AdminLogins | Promise<AdminLogins>;
  #negotiator: Negotiator | undefined;
  /** Index of the last accepted login. It is tried first, because every failure is audited. */
  #lastAccepted = 0;

  /** @param logins - called only when the own address is not enough. */
  constructor(logins: () => AdminLogins | Promise<AdminLogins>) {
    this.#logins = logins;
  }

  async try<Value>(admin: AdminAddress, ask: AskAdmin<Value>): Promise<Answer<Value>> {
    const refusals: string[] = [];
    for await (const [index, login] of this.#inTurn(admin)) {
      const answer = await askAs(login, admin, ask);
      if (answer.ok || answer.code !== "notAllowed") {
        this.#lastAccepted = index;
        return answer;
      }
      refusals.push(`${login.scheme}: ${answer.message}`);
    }
    return failure("notAllowed", refusals.join("; "));
  }

  async reveal(admin: AdminAddress, ask: AskAdmin<AdminBody>): Promise<Answer<AdminBody>> {
    let best = await ask(admin);
    if (withheldBy(best) === 0) return best;
    for await (const [, login] of this.#inTurn(admin)) {
      // A report counts the address without a header too.
      if (login === BY_ADDRESS && best.ok) continue;
      const answer = await askAs(login, admin, ask);
      if (answer.ok && withheldBy(answer) < withheldBy(best)) best = answer;
      if (withheldBy(best) === 0) break;
    }
    return best;
  }

  async *#inTurn(admin: AdminAddress): AsyncGenerator<readonly [number, Login]> {
    const first = this.#lastAccepted;
    if (first === 0) yield [0, BY_ADDRESS];
    const all = [...this.#list(await this.#logins(), admin).entries()];
    if (first !== 0) yield* all.slice(first, first + 1);
    yield* all.filter(([index]) => index !== first);
  }

  #list(given: AdminLogins, { host, tls }: AdminAddress): Login[] {
    const { auth, tokenFile, sasl } = given;
    const logins = [BY_ADDRESS];
    const add = (scheme: string, credentials: Required<Login>["credentials"]): void => {
      logins.push({ scheme, credentials, tls: given.tls });
    };
    if ((tls?.cert ?? tls?.pfx) !== undefined) logins.push({ scheme: "x509" });
    for (const { scheme, auth: bytes } of auth) {
      if (scheme !== "digest" && scheme !== "jwt") continue;
      add(scheme === "jwt" ? "Bearer" : scheme, () => Buffer.from(bytes).toString());
    }
    if (tokenFile !== undefined) add("Bearer", () => readUserText(tokenFile).trim());
    if (sasl?.mechanism === "digest-md5") add("sasl", () => `${sasl.user}:${sasl.password}`);
    if (sasl?.mechanism === "kerberos") {
      const negotiate = (this.#negotiator ??= negotiatorOf(sasl));
      add("Negotiate", async () => (await negotiate(host)).toString("base64"));
    }
    return logins;
  }
}

/** Returns how much of an answer another login might reveal. */
function withheldBy(answer: Answer<AdminBody>): number {
  if (!answer.ok) return answer.code === "notAllowed" ? Infinity : 0;
  const { hidden } = answer.value;
  return typeof hidden === "number" ? hidden : 0;
}

/** A secret needs HTTPS or loopback, unless the client port gets it in clear text too. */
async function askAs<Value>(
  login: Login,
  admin: AdminAddress,
  ask: AskAdmin<Value>,
): Promise<Answer<Value>> {
  const { scheme, credentials, tls } = login;
  const isExposed = credentials !== undefined && admin.tls === undefined && !isLoopback(admin.host);
  if (isExposed && tls === undefined && scheme !== "digest")
    return failure("notAllowed", NEEDS_HTTPS);
  const header = await headerOf(login);
  if (!header.ok) return header;
  if (!isExposed || tls === undefined) return ask(admin, header.value);
  const answer = await ask({ ...admin, tls }, header.value);
  if (answer.ok || answer.code !== "tlsFailed") return answer;
  return failure("notAllowed", `${NEEDS_HTTPS} (${answer.message})`);
}

async function headerOf({ scheme, credentials }: Login): Promise<Answer<string>> {
  try {
    const text = credentials === undefined ? scheme : `${scheme} ${await credentials()}`;
    if (/\p{Cc}/u.test(text)) return failure("notAllowed", "not sent: it has a control character");
    // Node sends each character of a header as one byte.
    return { ok: true, value: Buffer.from(text).toString("latin1") };
  } catch (error) {
    return failure("notAllowed", `not sent: ${messageOf(error)}`);
  }
}
