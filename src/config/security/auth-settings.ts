/**
 * Client authentication settings: the available schemes, the SASL users, and whether clients must
 * authenticate (ZooKeeper 3.9 `ProviderRegistry`, `AuthenticationHelper`).
 */
import { createHash } from "node:crypto";
import type { ReadTextFile } from "../read-text-file.ts";
import type { TextKey } from "../keys/key-types.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import { readSaslSettings } from "./sasl-settings.ts";
import { TENANTS_KEY } from "../keys/config-keys-identities.ts";
import { rulesOfFile } from "./tenancy-rules.ts";
import { parseTenancy, type Tenancy } from "./tenants.ts";
import { readTokenSettings } from "./token-settings.ts";
import type { ConfigWarning } from "../config-warning.ts";

/** How clients authenticate, and whether they must. */
export type AuthSettings = ReturnType<typeof readAuthSettings>;

/** ZooKeeper's own providers, by class name in lower case. */
const providers: ReadonlyMap<string, string> = new Map([
  ["org.apache.zookeeper.server.auth.digestauthenticationprovider", "digest"],
  ["org.apache.zookeeper.server.auth.ensembleauthenticationprovider", "ensemble"],
  ["org.apache.zookeeper.server.auth.ipauthenticationprovider", "ip"],
  ["org.apache.zookeeper.server.auth.saslauthenticationprovider", "sasl"],
  ["org.apache.zookeeper.server.auth.x509authenticationprovider", "x509"],
]);

/** The keys that switch on the schemes that ZooKeeper lacks. */
const ownSchemes: ReadonlyMap<string, string> = new Map([
  ["jwt", "ensemble.jwt.issuer"],
  ["uri", "ensemble.ssl.uriIdentities"],
]);

/**
 * The hash of the operator's digest. It does not depend on `digestAlgorithm`, so the program that
 * creates the digest need not know that setting.
 */
export const OPERATOR_DIGEST_ALGORITHM = "sha256";

export const OPERATOR_DIGEST_KEYS = [
  "ensemble.operatorDigest",
  "ensemble.secondOperatorDigest",
] as const;

/** The `node:crypto` names of hashes, by Java's names without hyphens. */
const digestAlgorithms: ReadonlyMap<string, string> = new Map([
  ["MD5", "md5"],
  ["SHA", "sha1"],
  ["SHA1", "sha1"],
  ["SHA224", "sha224"],
  ["SHA256", "sha256"],
  ["SHA384", "sha384"],
  ["SHA512", "sha512"],
  ["SHA512/256", "sha512-256"],
  ["SHA3256", "sha3-256"],
  ["SHA3384", "sha3-384"],
  ["SHA3512", "sha3-512"],
]);

/**
 * Reads and checks the authentication settings.
 *
 * @param hasTls - whether a client port accepts TLS, which makes the scheme `x509` available.
 * @throws ConfigError for the first invalid setting.
 */
export function readAuthSettings(
  values: ConfigValues,
  readFile: ReadTextFile,
  warnings: ConfigWarning[],
  { hasTls, ownHost }: { readonly hasTls: boolean; readonly ownHost: string | undefined },
) {
  const schemes = readSchemes(values, hasTls);
  const isWanted = schemes.has("sasl");
  const tenancy = readTenancy(values, readFile);
  if (tenancy !== undefined) schemes.add("sasl");
  const tokens = readTokenSettings(values);
  if (tokens !== null) schemes.add("jwt");
  const ensembleNames = splitList(values.text("ensembleAuthName"));
  if (ensembleNames !== null && !schemes.has("ensemble")) {
    const expected =
      "authProvider.ensemble=org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider";
    warnings.push(values.wrongValue("ensembleAuthName", expected, "it has no effect"));
  }
  if (values.text("enforce.auth.schemes") !== null && !values.has("enforce.auth.enabled")) {
    const remark = "has no effect without enforce.auth.enabled=true";
    warnings.push(values.ignored("enforce.auth.schemes", remark));
  }
  const digestAlgorithm = readDigestAlgorithm(values);
  const superUsers = [...values.family("superUser.*").map(({ value }) => value)];
  const superUser = values.text("superUser");
  const saslSuperUsers: ReadonlySet<string> = new Set(
    superUser === null ? superUsers : [superUser, ...superUsers],
  );
  const clash = tenancy?.tenants.find(({ name }) => saslSuperUsers.has(name));
  if (clash !== undefined)
    throw values.error(TENANTS_KEY, `no tenant with the name of the superuser ${clash.name}`);
  return {
    // Both are absent without a file of tenants. A reload replaces `tenantsFile`. A running server
    // sets `tenancy` to the rules that the ensemble has agreed on, also if it has no file.
    ...(tenancy && { tenantsFile: tenancy, tenancy: rulesOfFile(tenancy) }),
    /** Schemes that clients may use, in `addauth` and in ACLs, besides `world` and `auth`. */
    schemes: schemes as ReadonlySet<string>,
    /** Hash of the digest scheme, as `node:crypto` names it. */
    digestAlgorithm,
    superDigest: readDigest(values, "DigestAuthenticationProvider.superDigest", digestAlgorithm),
    ...readOperatorDigests(values),
    ...readSaslSettings(values, readFile, { isWanted: isWanted && !tenancy, warnings, ownHost }),
    saslSuperUsers,
    allowSaslFailedClients: values.boolean("allowSaslFailedClients"),
    /** A client must authenticate with one of these before any request; null for no such rule. */
    requiredSchemes: readRequiredSchemes(values, schemes),
    /** Null when any name is accepted. */
    ensembleNames,
    x509SuperUser: values.text("X509AuthenticationProvider.superUser"),
    /** Null when there is no scheme `jwt`. */
    tokens,
  } as const;
}

/** A reload replaces both. */
function readOperatorDigests(values: ConfigValues) {
  const [key, secondKey] = OPERATOR_DIGEST_KEYS;
  const operatorDigest = readDigest(values, key, OPERATOR_DIGEST_ALGORITHM);
  const secondOperatorDigest = readDigest(values, secondKey, OPERATOR_DIGEST_ALGORITHM);
  if (operatorDigest === null && secondOperatorDigest !== null)
    throw values.error(secondKey, `no value without ${key}`);
  return { operatorDigest, secondOperatorDigest };
}

function readTenancy(values: ConfigValues, readFile: ReadTextFile): Tenancy | undefined {
  const file = values.nonEmptyText(TENANTS_KEY, "the path of a file of tenants");
  if (file === null) return undefined;
  if (values.boolean("skipACL")) throw values.error("skipACL", `no value with ${TENANTS_KEY}`);
  const text = readFile(file);
  if (text === null) throw values.error(TENANTS_KEY, "an existing file");
  return parseTenancy(text, file);
}

function readSchemes(values: ConfigValues, hasTls: boolean): Set<string> {
  const schemes = new Set(["ip"]);
  if (values.boolean("DigestAuthenticationProvider.enabled")) schemes.add("digest");
  for (const entry of values.family("authProvider.*")) {
    const scheme = providers.get(entry.value.toLowerCase());
    if (scheme === undefined) {
      throw values.error(entry, "a built-in ZooKeeper provider (Java classes cannot be loaded)");
    }
    schemes.add(scheme);
  }
  if (hasTls) schemes.add("x509");
  // Also without TLS: a leader checks the ACLs that the clients of other servers send.
  if (values.boolean("ensemble.ssl.uriIdentities")) schemes.add("uri");
  return schemes;
}

function readRequiredSchemes(
  values: ConfigValues,
  schemes: ReadonlySet<string>,
): ReadonlySet<string> | null {
  const needsSasl = values.boolean("sessionRequireClientSASLAuth");
  if (!needsSasl && !values.boolean("enforce.auth.enabled")) return null;
  const key = needsSasl ? "sessionRequireClientSASLAuth" : "enforce.auth.schemes";
  const required = needsSasl ? new Set(["sasl"]) : splitList(values.text("enforce.auth.schemes"));
  if (required === null) {
    throw values.error(key, "the schemes that clients must authenticate with");
  }
  for (const scheme of required) {
    if (!schemes.has(scheme) && scheme !== "super") {
      const setting = ownSchemes.get(scheme) ?? "authProvider.*";
      throw values.error(key, `scheme '${scheme}' to be available: see ${setting}`);
    }
  }
  return required;
}

function readDigestAlgorithm(values: ConfigValues): string {
  const key = "DigestAuthenticationProvider.digestAlg";
  const name = values.textOrDefault(key);
  const algorithm = digestAlgorithms.get(name.toUpperCase().replaceAll("-", ""));
  if (algorithm === undefined) {
    throw values.error(key, "SHA1, SHA-224, SHA-256, SHA-384, SHA-512, SHA3-256 or another SHA3");
  }
  return algorithm;
}

function readDigest(values: ConfigValues, key: TextKey, algorithm: string): string | null {
  const digest = values.text(key);
  if (digest === null) return null;
  const [, user = "", hash = ""] = /^([^:]+):([A-Za-z0-9+/]+={0,2})$/u.exec(digest) ?? [];
  if (Buffer.from(hash, "base64").length !== createHash(algorithm).digest().length) {
    const name = user === "" ? "user" : user;
    throw values.error(key, `${name}:<base64 of the ${algorithm} hash of ${name}:password>`);
  }
  return digest;
}

/** Splits a comma-separated list and trims its parts. */
function splitList(text: string | null): ReadonlySet<string> | null {
  return text === null ? null : new Set(text.split(",").map((part) => part.trim()));
}
