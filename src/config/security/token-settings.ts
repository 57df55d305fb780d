/** The settings of the scheme `jwt`: whose tokens count, and where the issuer's keys are. */
import { ConfigError } from "../config-error.ts";
import type { TextKey } from "../keys/key-types.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import { KEY_SET, parseKeySet } from "./key-set.ts";
import type { FileSetting } from "./port-tls.ts";

export interface KeysUrl {
  readonly kind: "url";
  readonly url: string;
  /** Null for the public CAs. */
  readonly caFile: FileSetting | null;
  readonly bearerTokenFile: FileSetting | null;
}

export type KeySource =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "file"; readonly file: FileSetting }
  | KeysUrl;

export interface TokenSettings {
  readonly issuer: string;
  readonly audience: string;
  readonly source: KeySource;
}

const ISSUER = "ensemble.jwt.issuer";
const AUDIENCE = "ensemble.jwt.audience";
const KEYS = "ensemble.jwt.keys";
const KEYS_FILE = "ensemble.jwt.keysFile";
const KEYS_URL = "ensemble.jwt.keysUrl";
const CA_FILE = "ensemble.jwt.caFile";
const BEARER_FILE = "ensemble.jwt.bearerTokenFile";
const SOURCES = [KEYS, KEYS_FILE, KEYS_URL] as const;
const URL_FILES = [CA_FILE, BEARER_FILE] as const;
const ALL_KEYS = [ISSUER, AUDIENCE, ...SOURCES, ...URL_FILES] as const;

/** Returns null when no key about tokens is set. Opens no file. @throws ConfigError */
export function readTokenSettings(values: ConfigValues): TokenSettings | null {
  if (!ALL_KEYS.some((key) => values.has(key))) return null;
  return {
    issuer: readRequired(values, ISSUER, "the issuer that tokens name in 'iss'"),
    audience: readRequired(values, AUDIENCE, "the name that tokens must have in 'aud'"),
    source: readSource(values),
  };
}

function readSource(values: ConfigValues): KeySource {
  const [key = KEYS_FILE, second] = SOURCES.filter((name) => values.has(name));
  if (second !== undefined) throw redactedError(values, second, `either this key or ${key}`);
  if (key === KEYS_URL) return readUrl(values);
  if (URL_FILES.some((name) => values.has(name))) {
    throw values.error(KEYS_URL, `a URL, as ${URL_FILES.join(" and ")} require one`);
  }
  if (key === KEYS) {
    const text = values.text(KEYS) ?? "";
    if (parseKeySet(text) === null) throw redactedError(values, KEYS, KEY_SET);
    return { kind: "text", text };
  }
  const file = readFileSetting(values, KEYS_FILE);
  if (file !== null) return { kind: "file", file };
  throw values.error(KEYS_FILE, `a file with the issuer's keys, or else ${KEYS_URL} or ${KEYS}`);
}

function readUrl(values: ConfigValues): KeysUrl {
  const url = URL.parse(values.text(KEYS_URL) ?? "");
  if (url?.protocol !== "https:" || url.username + url.password !== "") {
    throw redactedError(values, KEYS_URL, "an https:// URL without credentials");
  }
  return {
    kind: "url",
    url: url.href,
    caFile: readFileSetting(values, CA_FILE),
    bearerTokenFile: readFileSetting(values, BEARER_FILE),
  };
}

function readRequired(values: ConfigValues, key: TextKey, expected: string): string {
  const text = values.text(key);
  if (text === null) throw values.error(key, expected);
  return text;
}

function readFileSetting(values: ConfigValues, key: TextKey): FileSetting | null {
  const location = values.nonEmptyText(key, "the path of a file");
  return location === null ? null : { key, location, ...values.place(key) };
}

/** Creates an error without the value, which may hold a secret. */
function redactedError(values: ConfigValues, key: TextKey, expected: string): ConfigError {
  return new ConfigError({ ...values.place(key), key, expected });
}
