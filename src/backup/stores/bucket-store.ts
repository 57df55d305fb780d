/** The rules that all object stores share. A subclass sends the requests of one service. */
import { randomUUID } from "node:crypto";
import { Readable } from "node:stream";
import { BackupError } from "../backup-error.ts";
import { describeFailure, nameOf } from "./bucket-errors.ts";
import type { BucketLocation } from "./bucket-location.ts";
import { RetryPolicy, type Failures, type RetryOptions } from "./bucket-retry-policy.ts";
import type { ArchiveStore, StoredObject } from "./store.ts";

export interface Listing {
  readonly prefix: string;
  /** The service may skip the keys up to this one. */
  readonly after?: string;
  /** Groups the keys into folders. */
  readonly delimiter?: "/";
}

/** Its names are whole keys, in any order. Those of folders end with a slash. */
export interface Page {
  readonly objects: readonly StoredObject[];
  readonly folders: readonly string[];
  /** The token of the next page; undefined or empty on the last one. */
  readonly next: string | undefined;
}

export interface Download {
  readonly status: number | undefined;
  readonly body: Readable;
}

/** These prove that the name was taken. Status 412 does not: GCS also uses it for policies. */
const TAKEN_ERRORS = ["PreconditionFailed", "conditionNotMet", "BlobAlreadyExists"];

export abstract class BucketStore implements ArchiveStore {
  readonly title: string;
  protected readonly retryPolicy: RetryPolicy;
  readonly #prefix: string;

  protected constructor(scheme: string, { bucket, prefix }: BucketLocation, waiting: RetryOptions) {
    this.title = `${scheme}://${bucket}/${prefix}`;
    this.retryPolicy = new RetryPolicy(this.title, waiting);
    this.#prefix = prefix;
  }

  protected abstract listPage(listing: Listing, token?: string): Promise<Page>;
  /** Returns null only if the service confirms that the bucket lacks the object. */
  protected abstract download(key: string, offset: number): Promise<Download | null>;
  /** Never overwrites: it rejects or returns false. `writer` goes into the object's metadata. */
  protected abstract upload(key: string, source: Readable, writer: string): Promise<boolean>;
  /** Whether an existing object can explain this failure of an upload. */
  protected abstract mayBeTaken(error: unknown): boolean;
  /** Returns who wrote an object; null if it does not exist. */
  protected abstract writerOf(key: string): Promise<string | null>;
  /** Succeeds for a missing object. */
  protected abstract delete(key: string): Promise<unknown>;

  async listFolders(): Promise<string[]> {
    return (await Array.fromAsync(this.#listPages("", { delimiter: "/" })))
      .flatMap(({ folders }) => folders.map((key) => key.slice(this.#prefix.length, -1)))
      .filter((name) => !name.startsWith("."))
      .sort();
  }

  async list(folder: string, after?: string): Promise<StoredObject[]> {
    const pages = await Array.fromAsync(this.pages(folder, after));
    return pages.flat().sort((left, right) => (left.name < right.name ? -1 : 1));
  }

  async *pages(folder: string, after = ""): AsyncGenerator<StoredObject[]> {
    const options = after === "" ? {} : { after: this.#prefix + after };
    for await (const { objects } of this.#listPages(folder, options)) {
      yield objects
        .map(({ name, bytes }) => ({ name: name.slice(this.#prefix.length), bytes }))
        .filter(({ name }) => name > after && !/(^|\/)(\.[^/]*)?$/u.test(name));
    }
  }

  async *read(name: string): AsyncGenerator<Buffer> {
    let offset = 0;
    let breaks: Failures | null = null;
    for (;;) {
      const body = await this.explain("read", name, this.#openAt(name, offset));
      try {
        for await (const chunk of body) {
          offset += (chunk as Buffer).length;
          breaks = null;
          yield chunk as Buffer;
        }
        return;
      } catch (cause) {
        // Azure's library reports this as data corruption.
        const error = new Error("the connection broke or stalled", { cause });
        breaks = await this.retryPolicy.wait(Object.assign(error, { code: "ECONNRESET" }), breaks);
        if (breaks === null) throw this.#failure("read", name, error);
      }
    }
  }

  async create(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>): Promise<boolean> {
    // It can fail while nobody reads it. The error is taken from `errored`.
    const source = Readable.from(content, { objectMode: true }).on("error", () => undefined);
    try {
      return await this.#write(this.#prefix + name, source);
    } catch (error) {
      throw source.errored ?? this.#failure("write", name, error);
    } finally {
      source.destroy();
    }
  }

  async remove(name: string): Promise<void> {
    await this.explain("remove", name, this.delete(this.#prefix + name));
  }

  /** Turns the failure of a request into a BackupError `unavailable`. */
  protected explain<T>(action: string, name: string, request: Promise<T>): Promise<T> {
    return request.catch((error: unknown) => Promise.reject(this.#failure(action, name, error)));
  }

  async *#listPages(folder: string, options: Omit<Listing, "prefix">): AsyncGenerator<Page> {
    const listing = { prefix: `${this.#prefix}${folder === "" ? "" : `${folder}/`}`, ...options };
    let page: Page | undefined;
    do {
      page = await this.explain("list", folder, this.listPage(listing, page?.next));
      yield page;
    } while ((page.next ?? "") !== "");
  }

  /** Returns the content of an object from a byte on. */
  async #openAt(name: string, offset: number): Promise<Readable> {
    const found = await this.download(this.#prefix + name, offset);
    if (found === null) {
      throw new BackupError("not-found", `The archive has no object '${this.title}${name}'`);
    }
    if (offset === 0 || found.status === 206) return found.body;
    found.body.destroy();
    throw new Error("the connection was lost, and the store does not support range requests");
  }

  async #write(key: string, source: Readable): Promise<boolean> {
    const own = randomUUID();
    try {
      return await this.upload(key, source, own);
    } catch (error) {
      if (!this.mayBeTaken(error)) throw error;
      // The response to an earlier attempt may have been lost.
      const writer = await this.writerOf(key);
      if (writer === null && !TAKEN_ERRORS.includes(nameOf(error))) throw error;
      return writer === own;
    }
  }

  #failure(action: string, name: string, error: unknown): BackupError {
    if (error instanceof BackupError) return error;
    const reason = describeFailure(error, this.title);
    const message = `Cannot ${action} '${this.title}${name}': ${reason}`;
    return new BackupError("unavailable", message, { cause: error });
  }
}
