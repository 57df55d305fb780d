/** Loads the code and the keys for Kerberos, if the server is configured for it. */
import type { Clock } from "../../base/index.ts";
import type { AuthSettings } from "../../config/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { KerberosLogins } from "./kerberos-logins.ts";

/** @throws ConfigError when the keytab or the Kerberos configuration cannot be used. */
export async function openKerberos(
  { kerberos }: AuthSettings,
  clock: Clock,
  limitedLog: RateLimitedLog,
): Promise<KerberosLogins | undefined> {
  if (kerberos === null) return undefined;
  const loaded = await import("./kerberos-logins.ts");
  return new loaded.KerberosLogins(kerberos, clock, limitedLog);
}
