/** The interface of archive storage backends. */
import { toError } from "../../base/index.ts";
import { readStream } from "../../system/index.ts";
import { BackupError } from "../backup-error.ts";
import { parseSegmentName } from "../names/object-names-format.ts";

/** The last transaction of a log. */
export interface LogEnd {
  readonly zxid: bigint;
  /** By the leader's clock. */
  readonly timeMs: number;
}

export interface StoredObject {
  readonly name: string;
  /** Null if the store does not say. Encryption makes an object longer than its content. */
  readonly bytes: number | null;
}

export type Pages = AsyncIterable<readonly StoredObject[]>;

/**
 * A place for the objects of an archive: a directory, or a bucket. An object is written once, whole
 * or not at all, and never changes.
 */
export interface ArchiveStore {
  /** The location, for messages. */
  readonly title: string;
  /**
   * Returns the names of the directories at the top, in ascending order. It opens none of them, and
   * one may be empty, also in a versioned bucket.
   */
  listFolders(): Promise<string[]>;
  /**
   * Returns all objects below `folder`, in ascending order of their names.
   *
   * @param after leaves out the objects whose whole names are not greater than this one.
   */
  list(folder: string, after?: string): Promise<StoredObject[]>;
  /**
   * Yields the same objects in pages, in the order of the store. It keeps only one in memory.
   *
   * @param known the segments that a periodic check has found before. A store that would have to
   * read many more names may look only for these, and for those that it has created since.
   */
  pages?(folder: string, after?: string, known?: Iterable<string>): Pages;
  /** Yields the content of an object. @throws BackupError `not-found` if it does not exist. */
  read(name: string): AsyncIterable<Buffer>;
  /**
   * Creates an object; returns false and changes nothing if the name is taken.
   *
   * @param end where a log ends, for a store that hides its content.
   */
  create(
    name: string,
    content: Iterable<Buffer> | AsyncIterable<Buffer>,
    end?: LogEnd,
  ): Promise<boolean>;
  /** Removes an object if it exists. */
  remove(name: string): Promise<void>;
  /**
   * Removes objects below `folder` that nobody has continued to write since `untilMs`; returns how
   * many. A store without this method keeps none.
   */
  removeUnfinished?(folder: string, untilMs: number): Promise<number>;
  /** Returns what `create` got as the end of a log; null if only the content shows it. */
  readEnd?(name: string): Promise<LogEnd | null>;
  /** Whether a new object would have the same readers as this one. True without this method. */
  hasSameReaders?(name: string): Promise<boolean>;
  /** True if all readers of a new object can read this one, and without this method. */
  isForAllReaders?(name: string): Promise<boolean>;
  /**
   * Whether the store encrypts what it creates. A checksum of the content in a plain object would
   * then help to guess it.
   */
  readonly encrypts?: boolean;
}

/** Yields a listing that may be too long for memory. It is complete only if the loop ends. */
export async function* pagesOf(
  store: ArchiveStore,
  folder: string,
  after?: string,
  known?: Iterable<string>,
): Pages {
  yield* store.pages?.(folder, after, known) ?? [await store.list(folder, after)];
}

/** Returns the names of all objects below `folder`, in ascending order. */
export async function listNames(store: ArchiveStore, folder: string): Promise<string[]> {
  return (await store.list(folder)).map(({ name }) => name);
}

/** Returns the whole content of an object, or null if it does not exist. */
export async function readIfExists(store: ArchiveStore, name: string): Promise<Buffer | null> {
  try {
    return await readWhole(store, name);
  } catch (error) {
    if (error instanceof BackupError && error.code === "not-found") return null;
    throw error;
  }
}

/** Room for a segment with the longest transaction. Manifests and notes are far shorter. */
export const OBJECT_BYTES_MAX = 160 * 1024 * 1024;

/** Returns the whole content of an object. @throws BackupError `damaged` when it is too long. */
export async function readWhole(
  store: ArchiveStore,
  name: string,
  bytesMax = OBJECT_BYTES_MAX,
): Promise<Buffer> {
  try {
    return await readStream(store.read(name), bytesMax, "it");
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause;
    const message = `Cannot use '${name}' in ${store.title}: ${cause.message}`;
    throw new BackupError("damaged", message, { cause });
  }
}

export function corruptObject(store: ArchiveStore, name: string, cause: unknown): BackupError {
  const reason = toError(cause).message;
  return new BackupError("damaged", `Cannot use '${name}' in ${store.title}: ${reason}`, { cause });
}

/** Returns the error of an object that is missing, or shorter than its content. */
export function checkSize(
  store: ArchiveStore,
  { name, bytes }: { readonly name: string; readonly bytes: number },
  found: StoredObject["bytes"] | undefined,
): BackupError | null {
  if (found === undefined) return corruptObject(store, name, "it is missing");
  if (found === null || found >= bytes) return null;
  return corruptObject(store, name, `it has ${found} bytes: expected ${bytes}`);
}

/** For a taken name: the archiver discards its transactions if their segment exists. */
export function requireWhole(store: ArchiveStore, name: string, found?: number | null): void {
  const segment = parseSegmentName(name);
  const error = segment && checkSize(store, segment, found);
  if (error !== null) throw error;
}

export function byName(left: StoredObject, right: StoredObject): number {
  return left.name < right.name ? -1 : 1;
}
