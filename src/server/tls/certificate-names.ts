/** Compares certificates with hosts. The DNS has no part in this. */
import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";

/** Whether a certificate names a host. Its common name counts if it has no alternative names. */
export function namesHost(certificate: X509Certificate, host: string): boolean {
  const isAddress = isIP(host) !== 0;
  if (isAddress && certificate.checkIP(host.replace(/%.*/u, "")) !== undefined) return true;
  const hasOtherNames = certificate.subjectAltName !== undefined;
  if (isAddress && hasOtherNames) return false;
  const subject = hasOtherNames ? "never" : "default";
  const options = { subject, wildcards: !isAddress, partialWildcards: false } as const;
  return certificate.checkHost(host.replace(/\.$/u, ""), options) !== undefined;
}

/** Returns the names of a certificate, for messages. */
export function describeNames({ subjectAltName, subject }: X509Certificate): string {
  // Despite its type, the subject is undefined if it is empty.
  return subjectAltName ?? (subject || "no name").replaceAll("\n", ", ");
}
