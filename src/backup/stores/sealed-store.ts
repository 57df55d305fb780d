/**
 * Encrypts the objects of an archive that hold data of the ensemble: snapshots and logs. Such an
 * object begins with a header that anybody can read: for whom it is, and where a log ends. An
 * archiver without a private key needs that end to continue. The key of the content depends on the
 * header and on the object's name, so a change of either is noticed.
 *
 * All other objects hold only names, times and zxids, and stay plain.
 */
import { createHash, hkdfSync, randomBytes } from "node:crypto";
import { ByteSource, SealError, openFrames, sealFrames } from "../../system/files/index.ts";
import { BackupError } from "../backup-error.ts";
import { formatSealHeader, readSealHeader, type SealHeader } from "./seal-header.ts";
import type { Identity, Recipient } from "./seal-keys.ts";
import {
  pagesOf,
  readIfExists,
  type ArchiveStore,
  type LogEnd,
  type Pages,
  type StoredObject,
} from "./store.ts";
import { corruptObject } from "./store.ts";
import { unwrapKey, wrapKey } from "./wrap-key.ts";

/** An object that shows that the archive is encrypted. */
const NOTE_NAME = "encrypted.json";

const KEY_BYTES = 32;

/** The encryption and decryption keys. */
export interface SealKeys {
  readonly recipients: readonly Recipient[];
  readonly identities: readonly Identity[];
}

export class SealedStore implements ArchiveStore {
  readonly title: string;
  readonly #store: ArchiveStore;
  readonly #keys: SealKeys;
  /** Whether it was checked that this store and the archive agree on encryption. */
  #isChecked = false;

  constructor(store: ArchiveStore, keys: SealKeys) {
    this.title = store.title;
    this.#store = store;
    this.#keys = keys;
  }

  get encrypts(): boolean {
    return this.#keys.recipients.length > 0;
  }

  listFolders(): Promise<string[]> {
    return this.#store.listFolders();
  }

  list(folder: string, after?: string): Promise<StoredObject[]> {
    return this.#store.list(folder, after);
  }

  pages(folder: string, after?: string, known?: Iterable<string>): Pages {
    return pagesOf(this.#store, folder, after, known);
  }

  remove(name: string): Promise<void> {
    return this.#store.remove(name);
  }

  removeUnfinished(folder: string, untilMs: number): Promise<number> {
    return this.#store.removeUnfinished?.(folder, untilMs) ?? Promise.resolve(0);
  }

  async *read(name: string): AsyncGenerator<Buffer> {
    const source = new ByteSource(this.#store.read(name));
    try {
      const sealed = await readSealHeader(source);
      if (sealed === null) yield* source.remaining();
      else yield* openFrames(this.#openKey(name, sealed), source);
    } catch (error) {
      throw error instanceof SealError ? corruptObject(this, name, error) : error;
    } finally {
      await source.close();
    }
  }

  async readEnd(name: string): Promise<LogEnd | null> {
    return (await this.#readHeader(name))?.end ?? null;
  }

  async hasSameReaders(name: string): Promise<boolean> {
    const readers = Object.keys((await this.#readHeader(name))?.keys ?? {});
    const own = new Set(this.#keys.recipients.map(({ text }) => text));
    return readers.length === own.size && readers.every((reader) => own.has(reader));
  }

  async isForAllReaders(name: string): Promise<boolean> {
    const keys = (await this.#readHeader(name))?.keys ?? {};
    return this.#keys.recipients.every(({ text }) => text in keys);
  }

  async create(
    name: string,
    content: Iterable<Buffer> | AsyncIterable<Buffer>,
    end?: LogEnd,
  ): Promise<boolean> {
    if (!name.endsWith(".zst")) return this.#store.create(name, content);
    await this.#checkEncryption();
    return this.#store.create(name, this.encrypts ? this.#seal(name, content, end) : content);
  }

  /** Returns null for a plain object. */
  async #readHeader(name: string): Promise<SealHeader | null> {
    const source = new ByteSource(this.#store.read(name));
    try {
      return (await readSealHeader(source))?.header ?? null;
    } catch (error) {
      throw error instanceof SealError ? corruptObject(this, name, error) : error;
    } finally {
      await source.close();
    }
  }

  async *#seal(
    name: string,
    content: Iterable<Buffer> | AsyncIterable<Buffer>,
    end: LogEnd | undefined,
  ): AsyncGenerator<Buffer> {
    const key = randomBytes(KEY_BYTES);
    const wrapped = wrapKey(key, this.#keys.recipients);
    const header = formatSealHeader({ ...wrapped, end: end ?? null });
    const source = new ByteSource(content);
    try {
      yield header;
      yield* sealFrames(contentKey(key, name, header), source);
    } finally {
      await source.close();
    }
  }

  /** Returns the key of an object's content. @throws BackupError if no identity can read it. */
  #openKey(name: string, { header, bytes }: { header: SealHeader; bytes: Buffer }): Buffer {
    const key = unwrapKey(header, this.#keys.identities);
    if (key !== null) return contentKey(key, name, bytes);
    const readers = Object.keys(header.keys).join(" or ");
    const expected = `expected the private key of ${readers} as --identity`;
    throw new BackupError("usage", `'${name}' in ${this.title} is encrypted: ${expected}`);
  }

  /** Makes sure that nobody adds plain data to an encrypted archive by mistake. */
  async #checkEncryption(): Promise<void> {
    if (this.#isChecked) return;
    if (this.encrypts) await this.#store.create(NOTE_NAME, [Buffer.from("{}\n")]);
    else if (await isEncrypted(this.#store)) {
      throw new BackupError(
        "usage",
        `The archive ${this.title} is encrypted: expected the public keys of its readers as ` +
          `--recipient. To continue without encryption, remove '${NOTE_NAME}' from it`,
      );
    }
    this.#isChecked = true;
  }
}

/** True if writers need a key. This applies to the archives of all ensembles in the store. */
export async function isEncrypted(store: ArchiveStore): Promise<boolean> {
  return (await readIfExists(store, NOTE_NAME)) !== null;
}

/** Returns the key that encrypts the content of one object with this name and header. */
function contentKey(key: Buffer, name: string, header: Buffer): Buffer {
  const object = createHash("sha256").update(header).update(name).digest();
  return Buffer.from(hkdfSync("sha256", key, object, "ensemble content", KEY_BYTES));
}
