/**
 * Reads key stores and trust stores: PEM files, single certificates, and Java's formats JKS and
 * PKCS12. The content of a file decides its format, not its name. The results fit Node's TLS.
 */
import { X509Certificate } from "node:crypto";
import { TextError, decodeText, messageOf } from "../../base/index.ts";
import { ConfigError, type StoreSettings } from "../../config/index.ts";
import { readUserBytes, readFailureReason } from "../../system/files/user-files.ts";
import { chainFrom } from "./certificate-chains.ts";
import { bestKeys, pemOfKey, type KeyPair } from "./choose-keys.ts";
import { readJksStore } from "./jks-store.ts";
import { hasBinary, readPemStore } from "./pem-store.ts";
import { readPkcs12Store } from "./pkcs12-store.ts";
import { NoStoreError, type StoreContent } from "./store-content.ts";

/** A store's content, its password, and a factory for errors about it. */
export interface StoreSource {
  readonly bytes: Buffer;
  readonly password: string;
  /** Where the password comes from, for messages. */
  readonly passwordName: string;
  /** Appended to the error for a store without a private key. */
  readonly noKeyHint?: string;
  readonly fail: (expected: string, options?: ErrorOptions) => Error;
}

const JKS_MAGIC = 0xfeedfeed;
const JCEKS_MAGIC = 0xcececece;

/** First byte of certificates in DER and of PKCS12 stores. */
const DER_SEQUENCE = 0x30;

/** Returns each key that opens, once for each of its certificates. There is at least one. */
export function keysIn(source: StoreSource): readonly KeyPair[] {
  const { entries, pairs } = readStore(source, ({ keys }) => {
    const failures: unknown[] = [];
    const opened = keys.flatMap((entry) => {
      try {
        return { ...entry, key: entry.open() };
      } catch (error) {
        // In Java's stores, a key for another program may have a password of its own.
        failures.push(error);
        return [];
      }
    });
    if (opened.length === 0 && failures.length > 0) throw failures[0];
    const found = opened.flatMap(({ key, own: candidates, issuers }) =>
      candidates
        .filter((own) => own.checkPrivateKey(key))
        .map((own) => ({ key, own, chain: chainFrom(own, issuers) })),
    );
    for (const { chain } of found) chain.forEach(checkDates);
    return { entries: keys, pairs: new Map(found.map((pair) => [pair.own.fingerprint256, pair])) };
  });
  if (pairs.size > 0) return [...pairs.values()];
  if (entries.length > 0) throw source.fail("a key store with the certificate of its private key");
  throw source.fail(`a key store with a private key${source.noKeyHint ?? ""}`);
}

/** Returns the trusted entries. There is at least one. */
export function trustedIn(source: StoreSource): readonly X509Certificate[] {
  const { keys, trusted } = readStore(source, (content) => {
    content.trusted.forEach(checkDates);
    return content;
  });
  if (trusted.length > 0) return trusted;
  const hint = "the chain of a key is not trusted: add the CA with 'keytool -importcert'";
  throw source.fail(`a trust store with a certificate${keys.length > 0 ? ` (${hint})` : ""}`);
}

/** Returns the key that a client shows, in the form of Node's options. */
export function clientKeyIn(
  source: StoreSource,
  trusted: readonly X509Certificate[],
): { key: string; cert: string } {
  return pemOfKey(bestKeys(keysIn(source), "clientAuth", { nowMs: Date.now(), trusted })[0]!);
}

/** Reads the files of a store. All that uses the result throws ConfigError, as this does. */
export function storeOf(settings: StoreSettings): StoreSource {
  const { key, location, passwordPath } = settings;
  return {
    bytes: readBytes(settings, location, "a file that exists and can be read"),
    password: passwordPath === null ? settings.password : readPassword(settings, passwordPath),
    passwordName: `${key}.${passwordPath === null ? "password" : "passwordPath"}`,
    fail: (expected, options) => storeError(settings, expected, options),
  };
}

function readStore<Result>(source: StoreSource, take: (content: StoreContent) => Result): Result {
  const { bytes, password, passwordName, fail } = source;
  const magic = bytes.length < 4 ? 0 : bytes.readUInt32BE(0);
  const { name, read } = formatOf(bytes, magic);
  try {
    return take(read(bytes, password));
  } catch (cause) {
    if (cause instanceof NoStoreError) {
      throw fail(`a store in PEM, JKS or PKCS12, not ${cause.message}`, { cause });
    }
    throw fail(`${name} that opens with ${passwordName} (${messageOf(cause)})`, { cause });
  }
}

/** OpenSSL reads a certificate with invalid dates, and then fails every handshake with it. */
function checkDates({ validFromDate, validToDate, serialNumber }: X509Certificate): void {
  if (Number.isNaN(validFromDate.getTime()) || Number.isNaN(validToDate.getTime())) {
    throw new NoStoreError(`one whose certificate ${serialNumber} has an invalid date`);
  }
}

/** Returns the text of a password file without the end of its line. */
function readPassword(settings: StoreSettings, path: string): string {
  const expected = `${settings.key}.passwordPath to be a readable file`;
  const bytes = readBytes(settings, path, expected);
  try {
    return decodeText(bytes, path).trimEnd();
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    const { line, expected: text } = error;
    throw new ConfigError({ file: path, line, expected: text }, { cause: error });
  }
}

interface StoreFormat {
  readonly name: string;
  readonly read: (bytes: Buffer, password: string) => StoreContent;
}

function formatOf(bytes: Buffer, magic: number): StoreFormat {
  const refuse = (what: string): StoreFormat => ({
    name: what,
    read: () => {
      throw new NoStoreError(what);
    },
  });
  if (magic === JKS_MAGIC) return { name: "a JKS store", read: readJksStore };
  if (magic === JCEKS_MAGIC) return refuse("in JCEKS");
  const isDer = bytes[0] === DER_SEQUENCE && hasBinary(bytes);
  if (!isDer) return { name: "a PEM file", read: readPemStore };
  const certificate = certificateIn(bytes);
  if (certificate === null) {
    if (isPkcs12(bytes)) return { name: "a PKCS12 store", read: readPkcs12Store };
    return refuse("in DER, unless it is one certificate");
  }
  const content = { keys: [], trusted: [certificate] };
  return { name: "a certificate", read: () => content };
}

/** Whether a sequence begins with 3, the version of a PKCS12 store. */
function isPkcs12(bytes: Buffer): boolean {
  const length = bytes[1] ?? 0;
  const start = 2 + (length > 0x80 ? length - 0x80 : 0);
  return bytes.toString("hex", start, start + 3) === "020103";
}

/** Returns the certificate if the bytes are one in DER and nothing more, else null. */
function certificateIn(bytes: Buffer): X509Certificate | null {
  try {
    const certificate = new X509Certificate(bytes);
    const rest = bytes.toString("latin1", certificate.raw.length);
    return bytes.indexOf(certificate.raw) === 0 && rest.trim() === "" ? certificate : null;
  } catch {
    return null;
  }
}

function readBytes(settings: StoreSettings, path: string, expected: string): Buffer {
  try {
    return readUserBytes(path);
  } catch (error) {
    throw storeError({ ...settings, location: path }, `${expected} (${readFailureReason(error)})`, {
      cause: error,
    });
  }
}

/** Creates an error that names the line of the store's location, but never the password. */
function storeError(
  { file, line, key, location }: StoreSettings,
  expected: string,
  options?: ErrorOptions,
): ConfigError {
  const details = { file, line, key: `${key}.location`, expected, found: location };
  return new ConfigError(details, options);
}
