/** The values in `krb5.conf`, and what each of its lines means to this implementation. */
import { KEY_TYPES } from "./key.ts";

/** A service checks tickets. A client gets them. */
export type Role = "service" | "client";

export interface Line {
  /** `file:line`. */
  readonly place: string;
  /** The section, the groups and the key. */
  readonly path: readonly string[];
  readonly value: string;
}

const words = (text: string): readonly string[] => text.split(/\s+/u);

/** Sections for KDCs, for logins to the machine, and for MIT's library itself. */
const FOREIGN_SECTIONS = words(
  "appdefaults dbdefaults dbmodules kadmin kdc kdcdefaults logging login otp pam plugins",
);

/** Keys of `[libdefaults]` that are obeyed, or that cannot change the result of a login. */
const QUIET_DEFAULTS = words(
  `clockskew default_ccache_name default_realm default_tgs_enctypes default_tkt_enctypes
  dns_fallback dns_lookup_kdc permitted_enctypes ticket_lifetime
  ccache_type default_client_keytab_name default_keytab_name dns_uri_lookup fcc-mit-ticketflags
  forwardable ignore_acceptor_hostname k5login_authoritative k5login_directory kdc_timesync
  krb4_config krb4_realms max_retries pkinit_anchors proxiable renew_lifetime renewable
  spake_preauth_groups udp_preference_limit v4_instance_resolve v4_name_convert`,
);

/** The same for the keys of a realm. */
const QUIET_IN_REALMS = words(
  `kdc admin_server database_module default_domain kpasswd_server master_kdc pkinit_anchors
  pkinit_pool primary_kdc v4_instance_convert v4_realm`,
);

interface Unsupported {
  readonly reason: string;
  /** The only role that the line concerns. */
  readonly role?: Role;
  /** Whether the value matches the built-in behaviour, so that no warning is needed. */
  readonly isMet?: (value: string) => boolean;
}

const isOff = (value: string): boolean => parseFlag(value) === false;
const isOn = (value: string): boolean => parseFlag(value) === true;
const ONLY_AES: Unsupported = { reason: "only AES is supported", isMet: isOff };
const AS_WRITTEN: Unsupported = {
  reason: "names are used as written",
  role: "client",
  isMet: isOff,
};
const NO_ADDRESSES: Unsupported = {
  reason: "tickets are addressless",
  role: "client",
  isMet: isOn,
};
const OWN_RULES: Unsupported = {
  reason: "security.auth_to_local maps principals to users",
  role: "service",
  isMet: (value) => value === "DEFAULT",
};

/** Keys and sections that are known, but not obeyed. */
const UNSUPPORTED: ReadonlyMap<string, Unsupported> = new Map<string, Unsupported>([
  ["allow_des3", ONLY_AES],
  ["allow_rc4", ONLY_AES],
  ["allow_weak_crypto", ONLY_AES],
  ["auth_to_local", OWN_RULES],
  ["auth_to_local_names", OWN_RULES],
  ["canonicalize", AS_WRITTEN],
  ["capaths", { reason: "only a direct trust between two realms is followed", role: "client" }],
  ["dns_canonicalize_hostname", AS_WRITTEN],
  ["dns_lookup_realm", { ...AS_WRITTEN, reason: "[domain_realm] gives the realm of a host" }],
  ["extra_addresses", NO_ADDRESSES],
  ["http_anchors", { reason: "HTTPS KDC proxies are not supported", role: "client" }],
  ["kdc_timeout", { reason: "the next KDC is asked after half a second", role: "client" }],
  ["no_addresses", NO_ADDRESSES],
  ["noaddresses", NO_ADDRESSES],
  ["qualify_shortname", { ...AS_WRITTEN, isMet: (value) => value === "" }],
  ["rdns", AS_WRITTEN],
]);

/** Returns why a line has no effect for a role; null if it has one, or if that does not matter. */
export function whyIgnored({ path, value }: Line, role: Role): string | null {
  const [section = "", second = "", third = ""] = path;
  if (section === "domain_realm" || FOREIGN_SECTIONS.includes(section)) return null;
  const key = section === "libdefaults" ? second : section === "realms" ? third : section;
  if ((section === "realms" ? QUIET_IN_REALMS : QUIET_DEFAULTS).includes(key)) {
    return valueProblem(key, value, role);
  }
  const unsupported = UNSUPPORTED.get(key) ?? { reason: "unknown setting" };
  return (unsupported.role ?? role) !== role || unsupported.isMet?.(value) === true
    ? null
    : unsupported.reason;
}

function valueProblem(key: string, value: string, role: Role): string | null {
  if (key === "clockskew" || (key === "ticket_lifetime" && role === "client")) {
    return parseDuration(value) === null ? "expected a time such as 300 or 5m" : null;
  }
  if (role === "service") return null;
  if (key === "dns_lookup_kdc" || key === "dns_fallback") {
    return parseFlag(value) === null ? "expected true or false" : null;
  }
  if (key !== "kdc" || listOf(value).every((text) => parseKdc(text) !== null)) return null;
  return "expected host[:port], because KDCs are contacted over TCP";
}

export function listOf(value: string): string[] {
  return value.split(/[\s,]+/u).filter((item) => item !== "");
}

export function parseFlag(value: string): boolean | null {
  if (/^(?:y|yes|t|true|1|on)$/iu.test(value)) return true;
  return /^(?:n|no|nil|false|0|off)$/iu.test(value) ? false : null;
}

/** Returns the milliseconds in `300`, `1d 2h3m4s` or `10:30[:00]`; null for another text. */
export function parseDuration(value: string): number | null {
  const text = value.replaceAll(/\s/gu, "");
  const match =
    /^(?<h>\d+):(?<m>\d+)(?::(?<s>\d+))?$/u.exec(text) ??
    /^(?=\d)(?:(?<d>\d+)d)?(?:(?<h>\d+)h)?(?:(?<m>\d+)m)?(?:(?<s>\d+)s?)?$/u.exec(text);
  if (match === null) return null;
  const { d = 0, h = 0, m = 0, s = 0 } = match.groups ?? {};
  const seconds = ((Number(d) * 24 + Number(h)) * 60 + Number(m)) * 60 + Number(s);
  return seconds < 2 ** 31 ? seconds * 1000 : null;
}

export interface KdcAddress {
  readonly text: string;
  readonly host: string;
  readonly port: number;
}

const KDC_PORT = 88;

/** Parses `host[:port]`; returns null for anything else, such as the URL of a proxy. */
export function parseKdc(text: string): KdcAddress | null {
  const match = /^(?:tcp\/)?(?:\[([^\]]+)\]|([^\s:/]+))(?::(\d+))?$/u.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3] ?? KDC_PORT);
  return host === undefined || port < 1 || port > 65_535 ? null : { text, host, port };
}

/** The names of single types and of families, as in MIT's library. */
const TYPE_NAMES: readonly (readonly [RegExp, readonly number[]])[] = [
  [/^(?:default|aes)$/u, KEY_TYPES],
  [/^aes-sha1$/u, [18, 17]],
  [/^aes-sha2$/u, [20, 19]],
  [/^(?:17|aes128-(?:sha1|cts|cts-hmac-sha1-96))$/u, [17]],
  [/^(?:18|aes256-(?:sha1|cts|cts-hmac-sha1-96))$/u, [18]],
  [/^(?:19|aes128-(?:sha2|cts-hmac-sha256-128))$/u, [19]],
  [/^(?:20|aes256-(?:sha2|cts-hmac-sha384-192))$/u, [20]],
];

/** Returns the supported encryption types in a list. A name with a minus takes its types away. */
export function parseKeyTypes(value: string): number[] {
  const types = new Set<number>();
  for (const item of listOf(value.toLowerCase())) {
    const name = item.replace(/^[+-]/u, "");
    for (const type of TYPE_NAMES.find(([pattern]) => pattern.test(name))?.[1] ?? []) {
      if (item.startsWith("-")) types.delete(type);
      else types.add(type);
    }
  }
  return [...types];
}
