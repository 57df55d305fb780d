/** Builds certificate chains and checks validity periods. */
import type { X509Certificate } from "node:crypto";

/** Maximum chain depth. */
export const CHAIN_DEPTH_MAX = 10;

export function isValidAt({ validFromDate, validToDate }: X509Certificate, nowMs: number): boolean {
  return validFromDate.getTime() <= nowMs && nowMs <= validToDate.getTime();
}

export function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

export function isAmong({ raw }: X509Certificate, all: readonly X509Certificate[]): boolean {
  return all.some((one) => one.raw.equals(raw));
}

/**
 * Returns the certificate, its issuer, and so on, as far as `others` has them.
 *
 * @param ends - the chain goes no further than one of these.
 */
export function chainFrom(
  own: X509Certificate,
  others: readonly X509Certificate[],
  ends: readonly X509Certificate[] = [],
): X509Certificate[] {
  const chain = [own];
  for (let last = own; chain.length < CHAIN_DEPTH_MAX && !isAmong(last, ends);) {
    const issuer = others.find((other) => isIssuedBy(last, other) && !isAmong(other, chain));
    if (issuer === undefined) break;
    chain.push(issuer);
    last = issuer;
  }
  return chain;
}
