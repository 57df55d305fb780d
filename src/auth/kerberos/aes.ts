/** The two building blocks of Kerberos' AES types that `node:crypto` lacks. */
import { createCipheriv, createDecipheriv, type KeyObject } from "node:crypto";

export const BLOCK_BYTES = 16;

/** The initial vector of all messages. A random first block of the text takes its role. */
export const ZERO_BLOCK = Buffer.alloc(BLOCK_BYTES);

/** Encrypts one block or more in CBC mode with ciphertext stealing (RFC 3962 §5). */
export function encryptCts(key: KeyObject, plain: Buffer): Buffer {
  const padded = Buffer.concat([plain], Math.ceil(plain.length / BLOCK_BYTES) * BLOCK_BYTES);
  const blocks = createCipheriv(cipherOf(key), key, ZERO_BLOCK).update(padded);
  if (blocks.length === BLOCK_BYTES) return blocks;
  const head = blocks.subarray(0, -2 * BLOCK_BYTES);
  const swapped = [head, blocks.subarray(-BLOCK_BYTES), blocks.subarray(head.length)];
  return Buffer.concat(swapped, plain.length);
}

/** Reverses `encryptCts`. */
export function decryptCts(key: KeyObject, cipher: Buffer): Buffer {
  const decrypt = (blocks: Buffer): Buffer =>
    createDecipheriv(cipherOf(key), key, ZERO_BLOCK).setAutoPadding(false).update(blocks);
  if (cipher.length === BLOCK_BYTES) return decrypt(cipher);
  const shortBytes = cipher.length % BLOCK_BYTES || BLOCK_BYTES;
  const head = cipher.subarray(0, -shortBytes - BLOCK_BYTES);
  const last = cipher.subarray(head.length, -shortBytes);
  // The text was padded with zeros, so the last block gives back what was cut from the one before.
  const stolen = decrypt(last).subarray(shortBytes);
  const blocks = Buffer.concat([head, cipher.subarray(-shortBytes), stolen, last]);
  return decrypt(blocks).subarray(0, cipher.length);
}

/**
 * Stretches or shrinks `input` to `size` bytes ("n-fold", RFC 3961 §5.1). It repeats the input,
 * rotated right by 13 more bits each time, and adds up the pieces with an end-around carry.
 */
export function fold(input: Buffer, size: number): Buffer {
  const inputBits = BigInt(input.length * 8);
  const outputBits = BigInt(size * 8);
  const turn = 13n % inputBits;
  let copy = BigInt(`0x${input.toString("hex")}`);
  let sum = copy;
  for (let length = input.length; length % size !== 0; length += input.length) {
    copy = BigInt.asUintN(input.length * 8, (copy >> turn) | (copy << (inputBits - turn)));
    sum = (sum << inputBits) | copy;
  }
  while (sum >> outputBits > 0n) sum = BigInt.asUintN(size * 8, sum) + (sum >> outputBits);
  return Buffer.from(sum.toString(16).padStart(size * 2, "0"), "hex");
}

function cipherOf(key: KeyObject): string {
  return key.symmetricKeySize === 16 ? "aes-128-cbc" : "aes-256-cbc";
}
