/**
 * A key of one of Kerberos' AES encryption types: 17 and 18 with SHA-1 (RFC 3962), 19 and 20 with
 * SHA-2 (RFC 8009). DES and RC4 are broken, and left out. Keys are kept as `KeyObject`s, because
 * Node takes several times as long for a key that comes as bytes.
 */
import { createHmac, createSecretKey, randomBytes, timingSafeEqual } from "node:crypto";
import type { KeyObject } from "node:crypto";
import { BLOCK_BYTES, ZERO_BLOCK, decryptCts, encryptCts, fold } from "./aes.ts";
import { KerberosError } from "./kerberos-error.ts";

interface Profile {
  readonly keyBytes: number;
  readonly hash: "sha1" | "sha256" | "sha384";
  readonly macBytes: number;
  readonly checksumType: number;
}

const profiles: ReadonlyMap<number, Profile> = new Map([
  [18, { keyBytes: 32, hash: "sha1", macBytes: 12, checksumType: 16 }],
  [17, { keyBytes: 16, hash: "sha1", macBytes: 12, checksumType: 15 }],
  [20, { keyBytes: 32, hash: "sha384", macBytes: 24, checksumType: 20 }],
  [19, { keyBytes: 16, hash: "sha256", macBytes: 16, checksumType: 19 }],
]);

/** The supported encryption types. Those that every implementation has come first. */
export const KEY_TYPES: readonly number[] = [...profiles.keys()];

/** What a key is used for (RFC 4120 §7.5.1, RFC 4121 §2). Each usage derives its own keys. */
export const Usage = {
  timestamp: 1,
  ticket: 2,
  loginReply: 3,
  ticketRequestChecksum: 6,
  ticketRequestAuthenticator: 7,
  ticketReply: 8,
  authenticator: 11,
  serviceReply: 12,
  acceptorWrap: 22,
  initiatorWrap: 24,
} as const;

const RC4_TYPES = [23, 24];

const Purpose = { checksum: 0x99, encryption: 0xaa, integrity: 0x55 } as const;

export class Key {
  readonly type: number;
  readonly #profile: Profile;
  readonly #secret: KeyObject;
  readonly #derived = new Map<number, KeyObject>();

  /** @throws KerberosError for an unsupported type or a wrong length. */
  constructor(type: number, bytes: Buffer) {
    this.type = type;
    this.#profile = profileOf(type);
    const { keyBytes } = this.#profile;
    if (bytes.length !== keyBytes) {
      throw new KerberosError(`expected a key of ${keyBytes} bytes, found ${bytes.length}`);
    }
    this.#secret = createSecretKey(bytes);
  }

  static random(type: number): Key {
    return new Key(type, randomBytes(profileOf(type).keyBytes));
  }

  get checksumType(): number {
    return this.#profile.checksumType;
  }

  export(): Buffer {
    return this.#secret.export();
  }

  encrypt(usage: number, message: Buffer): Buffer {
    const plain = Buffer.concat([randomBytes(BLOCK_BYTES), message]);
    const cipher = encryptCts(this.#derive(usage, Purpose.encryption), plain);
    return Buffer.concat([cipher, this.#integrity(usage, plain, cipher)]);
  }

  /** Returns the message, or null when it was changed or encrypted with another key. */
  decrypt(usage: number, sealed: Buffer): Buffer | null {
    const end = sealed.length - this.#profile.macBytes;
    if (end < BLOCK_BYTES) return null;
    const cipher = sealed.subarray(0, end);
    const plain = decryptCts(this.#derive(usage, Purpose.encryption), cipher);
    const isIntact = timingSafeEqual(this.#integrity(usage, plain, cipher), sealed.subarray(end));
    return isIntact ? plain.subarray(BLOCK_BYTES) : null;
  }

  checksum(usage: number, ...parts: readonly Buffer[]): Buffer {
    return this.#mac(this.#derive(usage, Purpose.checksum), parts);
  }

  #integrity(usage: number, plain: Buffer, cipher: Buffer): Buffer {
    const parts = this.#profile.hash === "sha1" ? [plain] : [ZERO_BLOCK, cipher];
    return this.#mac(this.#derive(usage, Purpose.integrity), parts);
  }

  #mac(key: KeyObject, parts: readonly Buffer[], size = this.#profile.macBytes): Buffer {
    const hmac = createHmac(this.#profile.hash, key);
    for (const part of parts) hmac.update(part);
    return hmac.digest().subarray(0, size);
  }

  #derive(usage: number, purpose: number): KeyObject {
    const id = (usage << 8) | purpose;
    const key = this.#derived.get(id) ?? createSecretKey(this.#deriveBytes(usage, purpose));
    this.#derived.set(id, key);
    return key;
  }

  #deriveBytes(usage: number, purpose: number): Buffer {
    const { hash, keyBytes, macBytes } = this.#profile;
    const label = Buffer.concat([uint32(usage), Buffer.of(purpose)]);
    if (hash === "sha1") {
      const first = encryptCts(this.#secret, fold(label, BLOCK_BYTES));
      return Buffer.concat([first, encryptCts(this.#secret, first)], keyBytes);
    }
    const size = purpose === Purpose.encryption ? keyBytes : macBytes;
    return this.#mac(this.#secret, [uint32(1), label, Buffer.of(0), uint32(size * 8)], size);
  }
}

/** Active Directory falls back to RC4 for an account that is not marked for AES. */
export function refuseRc4(type: number, subject: string): void {
  if (!RC4_TYPES.includes(type)) return;
  const fix = "in Active Directory, allow AES in the account's msDS-SupportedEncryptionTypes";
  throw new KerberosError(`${subject} is RC4 (type ${type}), which is not supported: ${fix}`);
}

function profileOf(type: number): Profile {
  const profile = profiles.get(type);
  if (profile !== undefined) return profile;
  refuseRc4(type, "the key");
  throw new KerberosError(`expected an AES encryption type (17 to 20), found type ${type}`);
}

function uint32(number: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(number);
  return bytes;
}
