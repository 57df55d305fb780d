/** A public type of the library. It imports nothing, so it publishes no internal types. */

/** Who logs in, and where the KDCs are. */
export interface KerberosCredentials {
  /** File with the client's keys. Without it, the ticket cache is used. */
  readonly keytab?: string | undefined;
  /** The client's name. @default the first one in the keytab, or the owner of the ticket cache */
  readonly principal?: string | undefined;
  /**
   * File that `kinit` has written, as in `KRB5CCNAME`.
   * @default `default_ccache_name` of the configuration, else `/tmp/krb5cc_<uid>`
   */
  readonly ticketCache?: string | undefined;
  /** The KDCs of the client's realm, as `host[:port]`. @default from krb5.conf, else the DNS */
  readonly kdcs?: readonly string[] | undefined;
  /** The name servers that know the KDCs, as `address[:port]`. @default those of the machine */
  readonly nameServers?: readonly string[] | undefined;
  /** The Kerberos configuration, as in `KRB5_CONFIG`. @default `/etc/krb5.conf`, if it exists */
  readonly configFile?: string | undefined;
}
