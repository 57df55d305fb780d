/** Encrypts one piece of data with AES-256-GCM. The result is the ciphertext, then the tag. */
import { createCipheriv, createDecipheriv, type KeyObject } from "node:crypto";

export const TAG_BYTES = 16;
export const NONCE_BYTES = 12;

/** A key of 32 bytes. A `KeyObject` is several times faster for small pieces. */
export type SealKey = KeyObject | Buffer;

/** Decrypted data. */
export interface OpenedBytes {
  readonly content: Buffer;
  /** Whether the tag matches. If not, any part of the content may be wrong. */
  readonly isAuthentic: boolean;
}

/** @param nonce must never encrypt other content with the same key. */
export function sealBytes(key: SealKey, nonce: Buffer, content: Buffer): Buffer {
  const cipher = createCipheriv("aes-256-gcm", key, nonce);
  return Buffer.concat([cipher.update(content), cipher.final(), cipher.getAuthTag()]);
}

export function openBytes(key: SealKey, nonce: Buffer, sealed: Buffer): OpenedBytes {
  if (sealed.length < TAG_BYTES) return { content: Buffer.alloc(0), isAuthentic: false };
  const decipher = createDecipheriv("aes-256-gcm", key, nonce);
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  const content = decipher.update(sealed.subarray(0, -TAG_BYTES));
  try {
    decipher.final();
    return { content, isAuthentic: true };
  } catch {
    return { content, isAuthentic: false };
  }
}
