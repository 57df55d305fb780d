/**
 * The server's side of the SASL mechanism DIGEST-MD5 (RFC 2831, quality `auth`), for one
 * authentication: a challenge, the client's response, and the proof that the server knows the
 * password too. Beyond the RFC, it accepts and refuses the same as Java's implementation, because
 * ZooKeeper's clients were written against that. The mechanism protects only the password on the
 * wire, and only with MD5. Over anything but loopback, use it inside TLS.
 */
import { CLIENT_SERVICE, isEqual, proofsOf } from "./digest-md5-proofs.ts";
import type { DigestProofs, DigestService } from "./digest-md5-proofs.ts";
import type { SaslAcceptor, SaslStep } from "./mechanism.ts";
import { parseDirectives } from "./sasl-directives.ts";

/** Longest response that is accepted, in bytes. */
const RESPONSE_BYTES_MAX = 4096;

/** Passwords by user. A user has several during a rotation. */
interface Passwords {
  get(user: string): string | readonly string[] | undefined;
}

export class DigestMd5Acceptor implements SaslAcceptor {
  user: string | undefined;
  password: string | undefined;
  readonly #passwords: Passwords;
  readonly #nonce: string;
  readonly #service: DigestService;
  #stage: "initial" | "challenged" | "over" = "initial";

  /** @param nonce - unpredictable, never used before, without quotes or backslashes. */
  constructor(passwords: Passwords, nonce: string, service = CLIENT_SERVICE) {
    this.#passwords = passwords;
    this.#nonce = nonce;
    this.#service = service;
  }

  /** Handles the client's next message; every message after the second one fails. */
  step(message: Buffer): SaslStep {
    switch (this.#stage) {
      case "initial":
        // The mechanism has no initial response; clients send an empty one.
        this.#stage = "challenged";
        return { kind: "challenge", token: Buffer.from(this.#challenge) };
      case "challenged":
        this.#stage = "over";
        return this.#verify(message);
      case "over":
        return failed("the exchange is over");
    }
  }

  get #challenge(): string {
    return `realm="${this.#service.realm}",nonce="${this.#nonce}",charset=utf-8,algorithm=md5-sess`;
  }

  #verify(message: Buffer): SaslStep {
    if (message.length > RESPONSE_BYTES_MAX) return failed("the response is too long");
    const response = parseDirectives(message.toString("utf8"));
    if (response === null) return failed("the response is malformed");
    const problem = this.#problemOf(response);
    if (problem !== null) return failed(problem);
    const user = response.get("username") ?? "";
    this.user = user;
    const password = [this.#passwords.get(user) ?? []]
      .flat()
      .find((one) =>
        isEqual(response.get("response") ?? "", this.#proofOf(response, user, one).client),
      );
    if (password === undefined) return failed(`unknown user or wrong password: '${user}'`);
    if ((response.get("authzid") ?? user) !== user)
      return failed(`'${user}' may not impersonate another user`);
    this.password = password;
    const proof = this.#proofOf(response, user, password);
    return { kind: "accepted", token: Buffer.from(`rspauth=${proof.server}`), user };
  }

  /** Returns the problem with the response, apart from its proof; null when there is none. */
  #problemOf(response: ReadonlyMap<string, string>): string | null {
    const { realm, uri } = this.#service;
    for (const name of ["username", "cnonce", "response"]) {
      if (!response.has(name)) return `'${name}' is missing`;
    }
    if ((response.get("charset") ?? "utf-8") !== "utf-8") return "the charset is not utf-8";
    if (response.get("realm") !== realm) return `the realm is not '${realm}'`;
    if (response.get("nonce") !== this.#nonce) return "the nonce does not match";
    if ((response.get("qop") ?? "auth") !== "auth") return "the qop is not 'auth'";
    if (response.get("digest-uri")?.toLowerCase() !== uri) {
      return `the digest-uri is not '${uri}'`;
    }
    return null;
  }

  #proofOf(response: ReadonlyMap<string, string>, user: string, password: string): DigestProofs {
    return proofsOf({
      user,
      password,
      realm: this.#service.realm,
      nonce: this.#nonce,
      cnonce: response.get("cnonce") ?? "",
      uri: response.get("digest-uri") ?? "",
      authzid: response.get("authzid"),
    });
  }
}

function failed(reason: string): SaslStep {
  return { kind: "failed", reason };
}
