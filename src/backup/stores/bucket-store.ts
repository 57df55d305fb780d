/**
 * The rules that all object stores share. A subclass sends the requests of one service.
 * Only positive evidence counts: a gateway can send any status, so an unclear reply is checked
 * against the object's metadata or a listing.
 */
import { randomUUID } from "node:crypto";
import { Readable } from "node:stream";
import { toError } from "../../base/index.ts";
import { BackupError } from "../backup-error.ts";
import { UNCONFIRMED, describeFailure, interruption } from "./bucket-errors.ts";
import type { BucketLocation } from "./bucket-location.ts";
import { partsOf, type Parts } from "./bucket-parts.ts";
import { RetryPolicy, isOutage, type Failures, type RetryOptions } from "./bucket-retry-policy.ts";
import { byName, requireWhole, type ArchiveStore, type StoredObject } from "./store.ts";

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
  /** The token of the next page; empty if the store says that this is the last one. */
  readonly next: string | undefined;
}

export interface Download {
  readonly status: number | undefined;
  readonly body: Readable;
  readonly length: number | undefined;
  /** Whether the reply has the headers of a stored object. */
  readonly isObject: boolean;
}

export interface Head {
  /** Undefined if the reply does not say. */
  readonly writer: string | undefined;
  readonly bytes: number | undefined;
}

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
  /** Never overwrites. Returns whether the reply confirms the object. `writer` is its metadata. */
  protected abstract upload(key: string, parts: Parts, writer: string): Promise<boolean>;
  /** Returns null for a missing object. */
  protected abstract head(key: string): Promise<Head | null>;
  /** Returns whether the reply confirms that the object is deleted or missing. */
  protected abstract delete(key: string): Promise<boolean>;

  async listFolders(): Promise<string[]> {
    return (await Array.fromAsync(this.#listPages("", { delimiter: "/" })))
      .flatMap(({ folders }) => folders.map((key) => key.slice(this.#prefix.length, -1)))
      .filter((name) => !name.startsWith("."))
      .sort();
  }

  async list(folder: string, after?: string): Promise<StoredObject[]> {
    return (await Array.fromAsync(this.pages(folder, after))).flat().sort(byName);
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
      const { body, size } = await this.explain("read", name, this.#openAt(name, offset));
      try {
        for await (const chunk of body) {
          offset += (chunk as Buffer).length;
          breaks = null;
          yield chunk as Buffer;
        }
        if (offset >= size) return;
        throw new Error(`the response ends at byte ${offset} of ${size}`);
      } catch (cause) {
        // Azure's library reports this as data corruption.
        const error = interruption("the connection broke or stalled", { cause });
        breaks = await this.retryPolicy.wait(error, breaks);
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
    const key = this.#prefix + name;
    if (await this.explain("remove", name, this.delete(key))) return;
    if ((await this.explain("remove", name, this.findListed(key))) === null) return;
    throw this.#failure("remove", name, new Error(UNCONFIRMED));
  }

  protected async findListed(key: string): Promise<StoredObject | null> {
    for await (const { objects } of this.#followTokens({ prefix: key })) {
      const found = objects.find(({ name }) => name === key);
      if (found !== undefined) return found;
    }
    return null;
  }

  /** Turns the failure of a request into a BackupError `unavailable`. */
  protected explain<T>(action: string, name: string, request: Promise<T>): Promise<T> {
    return request.catch((error: unknown) => Promise.reject(this.#failure(action, name, error)));
  }

  async *#listPages(folder: string, options: Omit<Listing, "prefix">): AsyncGenerator<Page> {
    const listing = { prefix: `${this.#prefix}${folder === "" ? "" : `${folder}/`}`, ...options };
    try {
      yield* this.#followTokens(listing);
    } catch (error) {
      throw this.#failure("list", folder, error);
    }
  }

  async *#followTokens(listing: Listing): AsyncGenerator<Page> {
    const used = new Set<string | undefined>();
    for (let token: string | undefined; token !== "";) {
      const page = await this.listPage(listing, token);
      if (used.add(token).has(page.next))
        throw new Error(
          "the response is not a complete listing, and has no new page token. Check the endpoint",
        );
      token = page.next;
      yield page;
    }
  }

  /** Returns the content of an object from a byte on, and its whole size. */
  async #openAt(name: string, offset: number): Promise<{ body: Readable; size: number }> {
    const found = await this.download(this.#prefix + name, offset);
    if (found === null) {
      throw new BackupError("not-found", `The archive has no object '${this.title}${name}'`);
    }
    const { status, body, length = NaN, isObject } = found;
    // The reader gets an error that occurs during the listing.
    body.on("error", () => undefined);
    try {
      if (offset > 0 && status !== 206)
        throw new Error("the connection was lost, and the store does not support range requests");
      if (isObject && length > 0) return { body, size: offset + length };
      const size = (await this.findListed(this.#prefix + name))?.bytes ?? -1;
      if (size === offset + length || (isObject && size >= 0)) return { body, size };
      throw new Error("the response is not the stored object");
    } catch (error) {
      body.destroy();
      throw error;
    }
  }

  async #write(key: string, source: Readable): Promise<boolean> {
    const own = randomUUID();
    let size = NaN;
    let refusal: Error | undefined;
    try {
      const parts = partsOf(source, (total) => (size = total));
      if (await this.upload(key, parts, own)) return true;
    } catch (error) {
      if (source.errored !== null || error instanceof BackupError || isOutage(error)) throw error;
      refusal = toError(error);
    }
    // A refusal can mean another writer, a bucket policy, or an attempt whose reply was lost.
    const fail = (error: unknown): Promise<never> => Promise.reject(refusal ?? toError(error));
    const head = await this.head(key).catch(fail);
    const writer = head?.writer;
    const isVague = writer === undefined || head?.bytes === undefined;
    const seen = head && isVague ? await this.findListed(key).catch(fail) : head;
    if (seen === null) return fail(UNCONFIRMED);
    requireWhole(this, key.slice(this.#prefix.length), seen.bytes ?? null);
    if (writer === own && seen.bytes !== size) return fail(UNCONFIRMED);
    // Some stores drop metadata.
    return writer === undefined ? refusal === undefined && seen.bytes === size : writer === own;
  }

  #failure(action: string, name: string, error: unknown): BackupError {
    if (error instanceof BackupError) return error;
    const reason = describeFailure(error, this.title);
    const message = `Cannot ${action} '${this.title}${name}': ${reason}`;
    return new BackupError("unavailable", message, { cause: error });
  }
}
