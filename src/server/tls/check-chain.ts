/** The checks of the other end's certificates that follow those of OpenSSL. */
import { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate } from "node:tls";
import {
  CHAIN_DEPTH_MAX,
  chainFrom,
  isAmong,
  isIssuedBy,
  isValidAt,
} from "./certificate-chains.ts";
import { REVOKED, listProblem, revokes, type RevocationList } from "./revocation-lists.ts";

export interface Trust {
  readonly trusted: readonly X509Certificate[];
  readonly lists: readonly RevocationList[];
}

const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
/** The identifier 2.5.29.30, as DER. */
const NAME_CONSTRAINTS = Buffer.from("0603551d1e", "hex");
const UNKNOWN_CHAIN = "its chain cannot be checked against the revocation lists";

/**
 * Returns the reason why the revocation lists do not clear a chain that OpenSSL has verified; null
 * if they do. Node does not tell that chain, so it is built again from what the other end has sent.
 */
export function revocationProblem(
  peer: DetailedPeerCertificate | null,
  { trusted, lists }: Trust,
  nowMs: number,
): string | null {
  if (lists.length === 0) return null;
  if (peer === null) return UNKNOWN_CHAIN;
  const sent: X509Certificate[] = [];
  // A root is its own issuer. Despite its type, an unknown issuer is undefined.
  for (let link = peer; link !== undefined && sent.length < CHAIN_DEPTH_MAX;) {
    sent.push(new X509Certificate(link.raw));
    if (link.issuerCertificate === link) break;
    link = link.issuerCertificate;
  }
  const issuers = [...trusted, ...sent.filter(({ ca }) => ca)];
  const valid = issuers.filter((one) => isValidAt(one, nowMs));
  const chain = chainFrom(sent[0]!, valid, trusted);
  const anchor = chain[chain.length - 1]!;
  if (!isAmong(anchor, trusted)) return UNKNOWN_CHAIN;
  if (lists.some((list) => revokes(list, anchor))) return REVOKED;
  const problems = chain
    .slice(1)
    .map((issuer, at) => listProblem(chain[at]!, issuer, lists, nowMs));
  return problems.find((problem) => problem !== null) ?? null;
}

/**
 * Returns the reason why `files` do not vouch for a certificate; null if they do. OpenSSL has
 * checked its usage and its constraints in a handshake with other files: the admin port trusts the
 * quorum CAs, but only the client CAs may establish an identity.
 *
 * @param handshake - the files of that handshake. Node.js 24 does not tell the issuers that a
 * caller has sent, so only those of the two trust stores are known.
 */
export function chainProblem(
  certificate: X509Certificate,
  files: Trust,
  handshake: Trust,
  nowMs: number,
): string | null {
  const { trusted, lists } = files;
  let link = certificate;
  let problem: string | null = null;
  for (let count = 0; count < CHAIN_DEPTH_MAX; count++) {
    const own = link;
    if (!isValidAt(own, nowMs)) return "a certificate is not valid at this time";
    if (lists.some((list) => revokes(list, own))) return REVOKED;
    if (isAmong(own, trusted) || isAsStrict(handshake, files)) return problem;
    const issuer = [...trusted, ...handshake.trusted].find(
      (one) => one.ca && isValidAt(one, nowMs) && isIssuedBy(own, one),
    );
    if (issuer === undefined) break;
    problem ??= listProblem(own, issuer, lists, nowMs);
    link = issuer;
  }
  return "the client trust store lacks its issuer";
}

/** True if two CAs share a subject. Without key identifiers, OpenSSL tries only the first. */
export function hasDuplicateSubjects(trusted: readonly X509Certificate[]): boolean {
  return new Set(trusted.map(({ subject }) => subject)).size < trusted.length;
}

/**
 * True if one of several CAs with the same subject directly issued a client certificate. OpenSSL
 * reports only its last error, so this repeats the checks that it may have hidden. A CA with name
 * constraints is left to OpenSSL.
 */
export function isIssuedByDuplicateCa(
  own: X509Certificate,
  trusted: readonly X509Certificate[],
  nowMs: number,
): boolean {
  const sameSubject = trusted.filter(({ subject }) => subject === own.issuer);
  const issuer = sameSubject.find((one) => one.ca && isValidAt(one, nowMs) && isIssuedBy(own, one));
  if (sameSubject.length < 2 || issuer === undefined || issuer.raw.includes(NAME_CONSTRAINTS))
    return false;
  // Despite its type, `keyUsage` is undefined without the extension.
  const isForClients = ({ keyUsage = [CLIENT_AUTH] }: Partial<X509Certificate>): boolean =>
    keyUsage.includes(CLIENT_AUTH);
  return isValidAt(own, nowMs) && isForClients(own) && isForClients(issuer);
}

/** Whether `other` accepts all that `one` does. */
function isAsStrict(one: Trust, other: Trust): boolean {
  return (
    one.trusted.every((ca) => isAmong(ca, other.trusted)) &&
    other.lists.every((list) =>
      one.lists.some(({ fingerprint }) => fingerprint === list.fingerprint),
    )
  );
}
