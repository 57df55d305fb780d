/** Password-based decryption and MAC verification for PKCS12 stores (RFC 7292). */
import { createDecipheriv, createHmac, hash, pbkdf2Sync } from "node:crypto";
import type { DerField } from "../../base/index.ts";
import { bytesOf, itemsOf } from "./ber-values.ts";
import { loadForge } from "./libraries.ts";
import { DIGESTS, oidOf } from "./signed-fields.ts";

/** Java's limit. Each round costs time on the main thread. */
const ROUNDS_MAX = 5_000_000;
const PBES2 = "1.2.840.113549.1.5.13";
const PBMAC1 = "1.2.840.113549.1.5.14";
const PBKDF2 = "1.2.840.113549.1.5.12";
const SEQUENCE = 0x30;

/** Ciphers with the lengths of their keys. The last three get their keys by `derivePkcs12`. */
const CIPHERS: ReadonlyMap<string, readonly [name: string, keyBytes: number]> = new Map([
  ["2.16.840.1.101.3.4.1.2", ["aes-128-cbc", 16]],
  ["2.16.840.1.101.3.4.1.22", ["aes-192-cbc", 24]],
  ["2.16.840.1.101.3.4.1.42", ["aes-256-cbc", 32]],
  ["1.2.840.113549.3.7", ["des-ede3-cbc", 24]],
  ["1.2.840.113549.1.12.1.3", ["des-ede3-cbc", 24]],
  ["1.2.840.113549.1.12.1.5", ["rc2", 16]],
  ["1.2.840.113549.1.12.1.6", ["rc2", 5]],
]);

const HMACS: ReadonlyMap<string, string> = new Map(
  ["sha1", "sha224", "sha256", "sha384", "sha512"].map((name, at) => [
    `1.2.840.113549.2.${7 + at}`,
    name,
  ]),
);

const Purpose = { key: 1, vector: 2, seal: 3 } as const;

/** @throws Error when the password is wrong, or the algorithm is unknown. */
export function decrypt(
  algorithm: DerField | undefined,
  ciphertext: Buffer,
  password: string,
): Buffer {
  const [id, parameters] = itemsOf(algorithm);
  if (oidOf(id) === PBES2) {
    const [derivation, scheme] = itemsOf(parameters);
    const [cipher, iv] = itemsOf(scheme);
    const [name, keyBytes] = known(CIPHERS, cipher);
    return decipher(name, derivePbkdf2(derivation, password, keyBytes), bytesOf(iv), ciphertext);
  }
  const [name, keyBytes] = known(CIPHERS, id);
  const [salt, rounds] = itemsOf(parameters);
  const source = { digest: "sha1", password, salt: bytesOf(salt), rounds: roundsOf(rounds) };
  const key = derivePkcs12(source, Purpose.key, keyBytes);
  return decipher(name, key, derivePkcs12(source, Purpose.vector, 8), ciphertext);
}

/** @throws Error when `content` was changed, or the password is wrong. */
export function checkMac(mac: DerField, content: Buffer, password: string): void {
  const [info, salt, rounds] = itemsOf(mac);
  const [algorithm, expected] = itemsOf(info);
  const [id, parameters] = itemsOf(algorithm);
  const [derivation, scheme] = oidOf(id) === PBMAC1 ? itemsOf(parameters) : [];
  const digest = scheme === undefined ? known(DIGESTS, id) : known(HMACS, itemsOf(scheme)[0]);
  const size = hash(digest, "", "buffer").length;
  const source = { digest, password, salt: bytesOf(salt), rounds: roundsOf(rounds) };
  const key =
    scheme === undefined
      ? derivePkcs12(source, Purpose.seal, size)
      : derivePbkdf2(derivation, password, size);
  if (!createHmac(digest, key).update(content).digest().equals(bytesOf(expected))) {
    throw new Error("the password is wrong, or the store is corrupt");
  }
}

function decipher(name: string, key: Buffer, iv: Buffer, ciphertext: Buffer): Buffer {
  if (name !== "rc2") {
    const cipher = createDecipheriv(name, key, iv);
    return Buffer.concat([cipher.update(ciphertext), cipher.final()]);
  }
  // Node's OpenSSL lacks this cipher, which was the default of keytool and openssl until 2021.
  const { rc2, util } = loadForge();
  const cipher = rc2.createDecryptionCipher(key.toString("latin1"), key.length * 8);
  cipher.start(iv.toString("latin1"));
  cipher.update(util.createBuffer(ciphertext.toString("latin1")));
  if (!cipher.finish()) throw new Error("the password is wrong");
  return Buffer.from(cipher.output.getBytes(), "latin1");
}

/** PBKDF2 of RFC 8018. It takes the password in UTF-8. */
function derivePbkdf2(derivation: DerField | undefined, password: string, size: number): Buffer {
  const [id, parameters] = itemsOf(derivation);
  if (oidOf(id) !== PBKDF2) throw unknown(id);
  const [salt, rounds, ...optional] = itemsOf(parameters);
  const hmac = optional.find(({ tag }) => tag === SEQUENCE);
  const digest = hmac === undefined ? "sha1" : known(HMACS, itemsOf(hmac)[0]);
  return pbkdf2Sync(password, bytesOf(salt), roundsOf(rounds), size, digest);
}

/** The derivation of RFC 7292, appendix B. It takes the password in UTF-16, with a final zero. */
function derivePkcs12(
  source: { digest: string; password: string; salt: Buffer; rounds: number },
  purpose: number,
  size: number,
): Buffer {
  const { digest, password, salt, rounds } = source;
  const block = /384|512/u.test(digest) ? 128 : 64;
  const inBlocks = (bytes: Buffer): Buffer =>
    bytes.length === 0 ? bytes : Buffer.alloc(Math.ceil(bytes.length / block) * block, bytes);
  const secret = Buffer.from(`${password}\0`, "utf16le").swap16();
  const input = Buffer.concat([Buffer.alloc(block, purpose), inBlocks(salt), inBlocks(secret)]);
  for (let output = Buffer.alloc(0); ;) {
    let part = input;
    for (let round = 0; round < rounds; round++) part = hash(digest, part, "buffer");
    output = Buffer.concat([output, part]);
    if (output.length >= size) return output.subarray(0, size);
    // Each block of salt and password, taken as a number, grows by the repeated part and by one.
    for (let at = input.length - 1, carry = 0; at >= block; at--) {
      const place = at % block;
      const sum = input[at]! + part[place % part.length]! + (place === block - 1 ? 1 : carry);
      input[at] = sum & 0xff;
      carry = sum >> 8;
    }
  }
}

function roundsOf(field: DerField | undefined): number {
  const rounds = field?.body.reduce((sum, byte) => sum * 256 + byte, 0) ?? 1;
  if (rounds >= 1 && rounds <= ROUNDS_MAX) return rounds;
  throw new Error(`expected 1 to ${ROUNDS_MAX} iterations for its password, found ${rounds}`);
}

function known<Value>(table: ReadonlyMap<string, Value>, id: DerField | undefined): Value {
  const value = table.get(oidOf(id));
  if (value === undefined) throw unknown(id);
  return value;
}

function unknown(id: DerField | undefined): Error {
  return new Error(`its algorithm ${oidOf(id)} is not supported: export it again with AES`);
}
