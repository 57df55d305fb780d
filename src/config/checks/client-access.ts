/** Decides whom the client ports admit, for a server's safety report and for the doctor. */

/** What a client on another machine meets. */
export interface ClientAccess {
  /** Whether it can reach a client port at all. */
  readonly isOpen: boolean;
  /** Whether it can connect without TLS. */
  readonly takesPlain: boolean;
  /** Whether TLS requires its certificate. */
  readonly needsCertificate: boolean;
  /** The schemes of which it must use one; null if it need not log in. */
  readonly requiredSchemes: Iterable<string> | null;
}

/** Such a client can send four-letter words and resume a session, which come before any login. */
export function admitsWithoutCertificate(access: ClientAccess): boolean {
  return access.takesPlain || (access.isOpen && !access.needsCertificate);
}

/** Whether a client need not prove an identity. Any client passes `ip` or `digest`. */
export function admitsAnonymous(access: ClientAccess): boolean {
  if (!admitsWithoutCertificate(access)) return false;
  const { requiredSchemes } = access;
  if (requiredSchemes === null) return true;
  return [...requiredSchemes].some((scheme) => scheme === "ip" || scheme === "digest");
}
