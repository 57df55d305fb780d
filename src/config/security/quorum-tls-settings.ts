/**
 * TLS settings for the connections between servers: `sslQuorum`, `portUnification` and
 * `ssl.quorum.*`. Nothing here opens a store.
 */
import { existsSync } from "node:fs";
import type { KeyName, TextKey } from "../keys/key-types.ts";
import { ConfigValues } from "../syntax/config-values.ts";
import { parseProperties } from "../syntax/properties.ts";
import { sortEntries } from "../syntax/sort-entries.ts";
import type { QuorumTlsSettings } from "./port-tls.ts";
import { readPortTls } from "./tls-settings.ts";
import type { ConfigWarning } from "../config-warning.ts";

/**
 * Reads the settings of a server in a quorum; returns null when it uses no TLS with other servers.
 *
 * @throws ConfigError for the first invalid setting.
 */
export function readQuorumTls(
  values: ConfigValues,
  { replicated, isOwnFile }: { readonly replicated: boolean; readonly isOwnFile?: boolean },
  warnings: ConfigWarning[],
): QuorumTlsSettings | null {
  const warn = (key: KeyName, what: string): void => {
    warnings.push(values.warning("security", key, what));
  };
  const key = (["sslQuorum", "portUnification"] as const).find((name) => values.boolean(name));
  if (key === undefined) return null;
  if (!replicated) {
    warnings.push(values.ignored(key, "has no effect on a standalone server"));
    return null;
  }
  const keyStore = values.text("ssl.quorum.keyStore.location");
  // ZooKeeper starts with such a file, and works until a server connects with TLS.
  if (key === "portUnification" && keyStore === null) {
    warnings.push(values.ignored(key, "has no effect without ssl.quorum.keyStore.location"));
    return null;
  }
  // A member gets its settings before its pod is replaced by one that has the stores.
  if (key === "portUnification" && isOwnFile === true && !existsSync(keyStore ?? "")) {
    warn(key, "has no effect, because this member has no key store");
    return null;
  }
  const settings = readSettings(values);
  if (settings.clientAuth !== "need") {
    warn("ssl.quorum.clientAuth", "anybody may connect as a server, without a certificate");
  } else if (!settings.checksAccepted) {
    const name = settings.checksDialled ? "clientHostnameVerification" : "hostnameVerification";
    warn(`ssl.quorum.${name}`, "the owner of any trusted certificate may connect as a server");
  }
  return settings;
}

/**
 * Parses the `ssl.quorum.*` lines of a file, for a program that connects to a quorum port.
 *
 * @throws ConfigError for the first invalid setting.
 */
export function parseQuorumTls(text: string, file: string): QuorumTlsSettings {
  const values = new ConfigValues(file);
  const lines = parseProperties(text, file).filter(({ key }) => key.includes("ssl.quorum."));
  sortEntries(lines, {}, { values, serverLines: [], warnings: [] });
  return readSettings(values);
}

function readSettings(values: ConfigValues): QuorumTlsSettings {
  refuseJavaChecks(values);
  const tls = readPortTls(values, "ssl.quorum");
  // Without one, Node would trust the public CAs.
  if (tls.trustStore === null) {
    throw values.error("ssl.quorum.trustStore.location", "a trust store");
  }
  const checksDialled = values.boolean("ssl.quorum.hostnameVerification");
  return {
    ...tls,
    dialsTls: values.boolean("sslQuorum"),
    takesPlain: values.boolean("portUnification"),
    checksDialled,
    checksAccepted: checksDialled && values.boolean("ssl.quorum.clientHostnameVerification"),
    guests: readGuests(values, "ensemble.ssl.quorum.guests"),
  };
}

/** Refuses checks of certificates that the server would leave out. */
function refuseJavaChecks(values: ConfigValues): void {
  for (const key of ["ssl.quorum.crl", "ssl.quorum.ocsp"] as const) {
    if (values.text(key)?.toLowerCase() !== "true") continue;
    throw values.error(key, "false; use ensemble.ssl.quorum.crlFile");
  }
  const key = "ssl.quorum.context.supplier.class";
  if (values.text(key) !== null) throw values.error(key, "it to be unset; configure key stores");
}

/** Reads a list of hosts that may connect without being members. @throws ConfigError */
export function readGuests(values: ConfigValues, key: TextKey): string[] {
  const guests = (values.text(key)?.split(",") ?? []).map((name) => name.trim());
  if (guests.every((name) => /^[\w:][\w:.-]*$/u.test(name))) return guests;
  throw values.error(key, "host names or addresses without wildcards, separated by commas");
}
