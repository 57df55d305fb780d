/** The TLS settings of each kind of port, as the server uses them. */

export type TlsVersion = "TLSv1.2" | "TLSv1.3";

/** A file that a setting names. */
export interface FileSetting {
  /** The key in the configuration file, or the prefix of a store's keys; for messages. */
  readonly key: string;
  readonly location: string;
  /** Where the location is set, as `file:line`. */
  readonly file: string;
  readonly line: number;
}

/** A file with keys or certificates, and how to open it. */
export interface StoreSettings extends FileSetting {
  readonly password: string;
  /** File that holds the password and takes precedence over `password`; null when there is none. */
  readonly passwordPath: string | null;
}

/** TLS on one kind of port. A client is whoever connects to it. */
export interface TlsSettings {
  readonly keyStore: StoreSettings;
  /** Trusted certificates; null only when clients are not asked for certificates. */
  readonly trustStore: StoreSettings | null;
  /** Revocation lists; null when there are none. */
  readonly crlFile: FileSetting | null;
  /** Whether clients are asked for a certificate, and must have one. */
  readonly clientAuth: "none" | "want" | "need";
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** Cipher suites by OpenSSL's names, separated by colons; null leaves the choice to Node. */
  readonly ciphers: string | null;
  /**
   * What a client's certificate must name besides being trusted: nothing, the address that the
   * client connects from, or either that address or its host name in DNS.
   */
  readonly clientHostCheck: "nothing" | "address" | "addressOrName";
  /** Time for a client to complete the handshake, in ms. */
  readonly handshakeTimeoutMs: number;
}

/** TLS on the quorum, election and observer-master ports. */
export interface QuorumTlsSettings extends TlsSettings {
  /** Whether this server connects with TLS (`sslQuorum`). It accepts TLS in any case. */
  readonly dialsTls: boolean;
  /** Whether other servers may connect without TLS (`portUnification`). */
  readonly takesPlain: boolean;
  /** Whether the certificate of a dialled server must name the dialled host. */
  readonly checksDialled: boolean;
  /** Whether the certificate of a connecting server must name a member or guest. */
  readonly checksAccepted: boolean;
  /** Names whose owners may connect although they are not members. */
  readonly guests: readonly string[];
}

/** TLS on a port for HTTP. */
export interface HttpsSettings extends TlsSettings {
  /** Whether the port accepts plain HTTP, too. */
  readonly takesPlain: boolean;
}
