/**
 * The logins of the admin port: those of the client port that fit into one `Authorization` header.
 * ZooKeeper 3.9 takes `ip`, `digest` and `x509` there. The caller's address is that of its socket,
 * never one from a header (CVE-2024-51504).
 */
import { isUtf8 } from "node:buffer";
import { createHash, timingSafeEqual } from "node:crypto";
import type { Id } from "../../wire/index.ts";
import { addressId, certificateUris, digestIds, passwordProof, saslIds } from "../auth/index.ts";
import { chainProblem, subjectName, type VerifiedCertificate } from "../tls/index.ts";
import type { ServerFacts } from "./server-facts.ts";

/** What a request tells about its sender. */
export interface Caller {
  /** The `Authorization` header. */
  readonly authorization: string | undefined;
  /** Address of the caller's socket. */
  readonly remoteAddress: string;
  /** The certificate that the handshake has verified; null without one. */
  readonly certificate: VerifiedCertificate | null;
}

/** The identities that are proved, or the reason why there are none. */
export type Login = readonly Id[] | string;

const SCHEMES =
  "digest user:password, sasl user:password, Bearer token, Negotiate token, x509 or ip";

export async function logIn(facts: ServerFacts, caller: Caller): Promise<Login> {
  const { authorization = "", remoteAddress, certificate } = caller;
  const [scheme = "", ...words] = textOf(authorization).split(" ");
  const credentials = words.join(" ");
  const { auth } = facts.config;
  if (scheme === "ip" && words.length <= 1) return [addressId(remoteAddress)];
  if (scheme === "x509" && words.length <= 1) return byCertificate(facts, certificate);
  if (scheme === "digest" && (words.length === 1 || credentials.includes(":"))) {
    if (!auth.schemes.has(scheme)) return "digest is disabled";
    return [...digestIds(credentials, auth), passwordProof(credentials)];
  }
  if (scheme === "sasl") return bySaslPassword(facts, credentials);
  if (/^(?:bearer|jwt)$/iu.test(scheme)) return byToken(facts, credentials, remoteAddress);
  if (/^negotiate$/iu.test(scheme)) return byTicket(facts, credentials, remoteAddress);
  return `expected ${SCHEMES}`;
}

/** Node makes a character of each byte of a header, but the client port takes UTF-8. */
function textOf(header: string): string {
  const bytes = Buffer.from(header, "latin1");
  return isUtf8(bytes) ? bytes.toString() : header;
}

function byTicket({ clients, config, tls }: ServerFacts, token: string, remote: string): Login {
  const { kerberos } = clients.authenticator;
  if (kerberos === undefined) return "Kerberos is not enabled on this server";
  const verdict = kerberos.negotiate(Buffer.from(token, "base64"));
  if ("user" in verdict) return saslIds(verdict.user, config.auth);
  // The reason names principals and files, so it is for the log, as with clients.
  tls.log.warn("Rejected a Kerberos ticket on the admin port", { remote, reason: verdict.reason });
  return "the ticket was rejected";
}

function byCertificate(
  { tls, clients, clock }: ServerFacts,
  verified: VerifiedCertificate | null,
): Login {
  if (verified === null) {
    return "no client certificate; x509 requires HTTPS and admin.needClientAuth=true";
  }
  if (tls.client === null) return "this server has no trust store for clients";
  const { certificate: own, handshake } = verified;
  const problem = chainProblem(own, tls.client.files, handshake, clock.wallMs());
  if (problem !== null) return problem;
  const ids = clients.authenticator.certificateIds(subjectName(own), certificateUris(own));
  return ids.length === 0 ? "the certificate maps to no identity" : ids;
}

/** Takes the users of DIGEST-MD5. */
function bySaslPassword({ config: { auth } }: ServerFacts, credentials: string): Login {
  if (auth.saslPasswords === null) return "this server has no SASL users with passwords";
  const [user = "", ...rest] = credentials.split(":");
  const known = auth.saslPasswords.get(user);
  const hash = (text: string): Buffer => createHash("sha256").update(text).digest();
  const isSame = timingSafeEqual(hash(rest.join(":")), hash(known ?? ""));
  return isSame && known !== undefined ? saslIds(user, auth) : "invalid user name or password";
}

async function byToken({ clients }: ServerFacts, token: string, remote: string): Promise<Login> {
  const { tokens } = clients.authenticator;
  if (tokens === undefined) return "JWT authentication is not enabled on this server";
  const verdict = await tokens.verify(Buffer.from(token), remote);
  // The log has the reason, as for clients.
  return verdict.kind === "valid"
    ? [{ scheme: "jwt", id: verdict.subject }]
    : "the token was rejected";
}
