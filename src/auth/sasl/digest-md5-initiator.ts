/**
 * The client's side of the SASL mechanism DIGEST-MD5 (RFC 2831, quality `auth`), for one login. It
 * answers the challenge, and then checks that the server knows the password too.
 */
import { CLIENT_SERVICE, isEqual, proofsOf, type DigestService } from "./digest-md5-proofs.ts";
import { SaslError, type SaslInitiator } from "./mechanism.ts";
import { parseDirectives } from "./sasl-directives.ts";

/** Longest challenge that is accepted, in bytes (RFC 2831 §2.1.1). */
const CHALLENGE_BYTES_MAX = 2048;

export class DigestMd5Initiator implements SaslInitiator {
  readonly #user: string;
  readonly #password: string;
  readonly #cnonce: string;
  readonly #service: DigestService;
  /** The expected server proof; null before the challenge. */
  #serverProof: string | null = null;
  #isComplete = false;

  /** @param cnonce - unpredictable, and never used before. */
  constructor(user: string, password: string, cnonce: string, service = CLIENT_SERVICE) {
    this.#user = user;
    this.#password = password;
    this.#cnonce = cnonce;
    this.#service = service;
  }

  get isComplete(): boolean {
    return this.#isComplete;
  }

  start(): Buffer {
    return Buffer.alloc(0);
  }

  step(challenge: Buffer): Buffer | null {
    const isShort = challenge.length <= CHALLENGE_BYTES_MAX;
    const directives = isShort ? parseDirectives(challenge.toString("utf8")) : null;
    if (directives === null) throw new SaslError("the server's message is not DIGEST-MD5");
    if (this.#serverProof === null) return this.#respond(directives);
    if (!isEqual(directives.get("rspauth") ?? "", this.#serverProof)) {
      throw new SaslError("the server did not prove that it knows the password");
    }
    this.#isComplete = true;
    return null;
  }

  #respond(challenge: ReadonlyMap<string, string>): Buffer {
    const nonce = challenge.get("nonce");
    if (nonce === undefined) throw new SaslError("the server's challenge has no nonce");
    const qualities = challenge.get("qop") ?? "auth";
    if (!qualities.split(/[\s,]+/u).includes("auth")) {
      throw new SaslError(`expected the server to offer qop 'auth', found '${qualities}'`);
    }
    const user = this.#user;
    const password = this.#password;
    const cnonce = this.#cnonce;
    const { realm, uri } = this.#service;
    const proofs = proofsOf({ user, password, realm, nonce, cnonce, uri });
    this.#serverProof = proofs.server;
    const texts = { username: user, realm, nonce, cnonce, "digest-uri": uri };
    const quoted = Object.entries(texts).map(
      ([name, text]) => `${name}="${text.replaceAll(/["\\]/gu, "\\$&")}"`,
    );
    const bare = ["charset=utf-8", "nc=00000001", "qop=auth", `response=${proofs.client}`];
    return Buffer.from([...quoted, ...bare].join(","));
  }
}
