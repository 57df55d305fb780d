/**
 * The keys of an encrypted archive. Each reader has a pair of X25519 keys: the private one is the
 * _identity_, and the public one the _recipient_. A writer needs recipients only.
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
} from "node:crypto";
import type { KeyObject } from "node:crypto";
import { open, rm } from "node:fs/promises";
import {
  FileError,
  PRIVATE_FILE_MODE,
  readUserText,
  syncUserFile,
} from "../../system/files/index.ts";
import { BackupError } from "../backup-error.ts";

const EXPECTED_PUBLIC = "expected the line printed by 'ensemble backup keygen'";

/** A public key. */
export interface Recipient {
  /** The key as users write it, without the checksum. */
  readonly text: string;
  readonly key: KeyObject;
}

/** A private key. */
export interface Identity {
  readonly recipient: Recipient;
  readonly key: KeyObject;
}

/** The public key of RFC 7748 in base64url, and a checksum. Keys of 0.2.0 have none. */
const RECIPIENT = /^(x25519:([\w-]{43}))(?:\.([\w-]{4}))?$/u;
/** The scalar 5 × group order − 1, as PKCS #8. It maps only valid public keys to themselves. */
const MIRROR =
  "302e020100300506032b656e04220420" +
  "a023cdd083ef5bb82f10d62e59e15a6800000000000000000000000000000050";

/** Writes a new private key to a file, and returns its public key. @throws FileError */
export async function createIdentity(file: string): Promise<string> {
  const { privateKey, publicKey } = generateKeyPairSync("x25519");
  try {
    const handle = await open(file, "wx", PRIVATE_FILE_MODE);
    try {
      await handle.writeFile(privateKey.export({ format: "pem", type: "pkcs8" }));
      await handle.sync();
      syncUserFile(file);
    } catch (error) {
      await rm(file);
      throw error;
    } finally {
      await handle.close();
    }
  } catch (error) {
    throw FileError.from(error, "create", file);
  }
  return formatRecipient(publicKey);
}

/**
 * Reads public keys.
 *
 * @param source a key, or the path of a file with one in each line.
 * @throws BackupError `usage`, or FileError.
 */
export function readRecipients(source: string): Recipient[] {
  if (source.startsWith("x25519:")) return [parseRecipient(source, "the command line")];
  const text = readUserText(source);
  if (text.includes("PRIVATE KEY")) {
    const hint = "archive writers should only be given public keys";
    throw new BackupError("usage", `'${source}' has a private key: ${hint}`);
  }
  const lines = text.split("\n").map((line) => line.trim());
  const keys = lines.filter((line) => line !== "" && !line.startsWith("#"));
  if (keys.length > 0) return keys.map((key) => parseRecipient(key, `'${source}'`));
  throw new BackupError("usage", `'${source}' has no public key`);
}

/** Reads a file of {@link createIdentity}. @throws BackupError `usage`, or FileError. */
export function readIdentity(file: string): Identity {
  const text = readUserText(file);
  try {
    const key = createPrivateKey(text);
    if (key.asymmetricKeyType !== "x25519") throw new TypeError("another kind of key");
    const publicKey = createPublicKey(key);
    return { key, recipient: { text: formatRecipient(publicKey), key: publicKey } };
  } catch {
    const expected = "expected a file created by 'ensemble backup keygen'";
    throw new BackupError("usage", `Cannot read a private key from '${file}': ${expected}`);
  }
}

function parseRecipient(text: string, place: string): Recipient {
  const [, plain, x, sum] = RECIPIENT.exec(text) ?? [];
  if (plain !== undefined && x !== undefined) {
    const key = createPublicKey({ key: { kty: "OKP", crv: "X25519", x }, format: "jwk" });
    const digestMatches = sum === undefined ? isValidKey(key, x) : withChecksum(plain) === text;
    if (digestMatches) return { text: plain, key };
    throw new BackupError("usage", `'${text}' in ${place} is mistyped: ${EXPECTED_PUBLIC}`);
  }
  throw new BackupError("usage", `'${text}' in ${place} is not a public key: ${EXPECTED_PUBLIC}`);
}

export function withChecksum(publicKey: string): string {
  return `${publicKey}.${createHash("sha256").update(publicKey).digest("base64url").slice(0, 4)}`;
}

/** Only one in 16 values is a valid public key, so this catches most typos. */
function isValidKey(publicKey: KeyObject, x: string): boolean {
  const privateKey = createPrivateKey({
    key: Buffer.from(MIRROR, "hex"),
    format: "der",
    type: "pkcs8",
  });
  try {
    return diffieHellman({ privateKey, publicKey }).toString("base64url") === x;
  } catch {
    return false;
  }
}

function formatRecipient(key: KeyObject): string {
  return `x25519:${String(key.export({ format: "jwk" }).x)}`;
}
