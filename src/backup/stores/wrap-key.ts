/**
 * Encrypts the key of an object for its readers. A new pair of X25519 keys and the public key of a
 * reader give a secret that only the reader can compute again, and that encrypts the key.
 */
import {
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from "node:crypto";
import { SealError } from "../../system/files/index.ts";
import type { Identity, Recipient } from "./seal-keys.ts";

/** A key that only the readers can read. */
export interface WrappedKey {
  /** The public key of the writer's pair. */
  readonly sender: string;
  /** The encrypted key, by reader. */
  readonly keys: Readonly<Record<string, string>>;
}

/** Each secret encrypts one key, so one nonce is enough. */
const NONCE = Buffer.alloc(12);
const TAG_BYTES = 16;

export function wrapKey(key: Buffer, recipients: readonly Recipient[]): WrappedKey {
  const { privateKey, publicKey } = generateKeyPairSync("x25519");
  const sender = String(publicKey.export({ format: "jwk" }).x);
  const keys = recipients.map(({ text, key: reader }): [string, string] => {
    const cipher = createCipheriv("aes-256-gcm", secretOf(privateKey, reader, sender, text), NONCE);
    const wrapped = Buffer.concat([cipher.update(key), cipher.final(), cipher.getAuthTag()]);
    return [text, wrapped.toString("base64url")];
  });
  return { sender, keys: Object.fromEntries(keys) };
}

/** Returns the key, or null if it is for none of the identities. @throws SealError. */
export function unwrapKey(
  { sender, keys }: WrappedKey,
  identities: readonly Identity[],
): Buffer | null {
  const reader = identities.find(({ recipient }) => recipient.text in keys);
  if (reader === undefined) return null;
  const { text } = reader.recipient;
  try {
    const from = createPublicKey({ key: { kty: "OKP", crv: "X25519", x: sender }, format: "jwk" });
    const wrapped = Buffer.from(String(keys[text]), "base64url");
    const secret = secretOf(reader.key, from, sender, text);
    const decipher = createDecipheriv("aes-256-gcm", secret, NONCE);
    decipher.setAuthTag(wrapped.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(wrapped.subarray(0, -TAG_BYTES)), decipher.final()]);
  } catch {
    throw new SealError(`its wrapped key for ${text} is corrupt`);
  }
}

function secretOf(own: KeyObject, other: KeyObject, sender: string, reader: string): Buffer {
  const shared = diffieHellman({ privateKey: own, publicKey: other });
  return Buffer.from(hkdfSync("sha256", shared, `${sender} ${reader}`, "ensemble key", 32));
}
