/** An archive in Azure Blob Storage. With `If-None-Match: *`, an upload never overwrites. */
import { hash } from "node:crypto";
import type { Readable } from "node:stream";
import type {
  BlobClient,
  BlobHierarchyListSegment,
  BlockBlobClient,
  ContainerClient,
} from "@azure/storage-blob";
import { createAzureClient } from "./azure-client.ts";
import { nameOf, statusOf } from "./bucket-errors.ts";
import { parseBucketLocation, type BucketLocation } from "./bucket-location.ts";
import type { Parts } from "./bucket-parts.ts";
import type { RetryOptions } from "./bucket-retry-policy.ts";
import { BucketStore, type Download, type Head, type Listing, type Page } from "./bucket-store.ts";
import { BucketTransport, type RequestLimits } from "./bucket-transport.ts";

/** The library parses a page in one turn of the event loop. */
const PAGE_SIZE = 500;

interface Listed {
  readonly segment: BlobHierarchyListSegment;
  readonly continuationToken?: string;
}

export class AzureStore extends BucketStore {
  readonly #connect: () => Promise<ContainerClient>;
  /** Dropped when its token is rejected. */
  #client: ContainerClient | undefined;

  private constructor(location: BucketLocation, waiting: RetryOptions, limits?: RequestLimits) {
    super("azblob", location, waiting);
    const transport = new BucketTransport({ ...waiting, limits });
    this.#connect = () => createAzureClient(location, transport);
  }

  /** Sends no request yet. @throws BackupError `usage` for a wrong location or setting. */
  static async open(
    url: string,
    waiting: RetryOptions,
    limits?: RequestLimits,
  ): Promise<AzureStore> {
    const store = new AzureStore(parseBucketLocation(url, "azblob"), waiting, limits);
    store.#client = await store.#connect();
    return store;
  }

  protected async listPage({ prefix, after, delimiter }: Listing, token?: string): Promise<Page> {
    const start = after === undefined ? {} : { startFrom: after };
    const { segment, continuationToken: next } = await this.#run(async (client) => {
      const blobs =
        delimiter === undefined
          ? client.listBlobsFlat({ prefix, includeMetadata: true, ...start })
          : client.listBlobsByHierarchy(delimiter, { prefix });
      const pages = blobs.byPage({
        maxPageSize: PAGE_SIZE,
        ...(token !== undefined && { continuationToken: token }),
      });
      return (await pages.next()).value as Listed;
    });
    const objects = segment.blobItems
      // A hierarchical namespace lists its directories as blobs.
      .filter(({ metadata }) => metadata?.["hdi_isfolder"] !== "true")
      .map(({ name, properties }) => ({ name, bytes: properties.contentLength ?? null }));
    return { objects, folders: segment.blobPrefixes?.map(({ name }) => name) ?? [], next };
  }

  protected async download(key: string, offset: number): Promise<Download | null> {
    const options = { maxRetryRequests: 0 };
    const found = await this.#ifExists(key, (blob) => blob.download(offset, undefined, options));
    if (found === null) return null;
    const { _response, readableStreamBody: body, contentLength: length, blobType } = found;
    return {
      status: _response.status,
      body: body as Readable,
      length,
      isObject: blobType !== undefined,
    };
  }

  /** Azure discards the blocks of an abandoned upload after a week. */
  protected async upload(key: string, parts: Parts, writer: string): Promise<boolean> {
    const send = async (request: (blob: BlockBlobClient) => Promise<{ requestId?: string }>) => {
      const { requestId } = await this.#run((client) => request(client.getBlockBlobClient(key)));
      // The library accepts only status 201.
      return requestId !== undefined;
    };
    const once = { conditions: { ifNoneMatch: "*" }, metadata: { writer } };
    const blocks: string[] = [];
    for await (const { bytes, offset, isLast } of parts) {
      const checksum = { transactionalContentMD5: hash("md5", bytes, "buffer") };
      if (offset === 0 && isLast) {
        return send((blob) => blob.upload(bytes, bytes.length, { ...once, ...checksum }));
      }
      // All writers of a blob share its block ids, which must be of one length.
      const id = btoa(writer + String(blocks.length).padStart(6, "0"));
      await send((blob) => blob.stageBlock(id, bytes, bytes.length, checksum));
      blocks.push(id);
    }
    return send((blob) => blob.commitBlockList(blocks, once));
  }

  protected async head(key: string): Promise<Head | null> {
    const found = await this.#ifExists(key, (blob) => blob.getProperties());
    return found && { writer: found.metadata?.["writer"], bytes: found.contentLength };
  }

  protected async delete(key: string): Promise<boolean> {
    const reply = await this.#ifExists(key, (blob) => blob.delete());
    return reply === null || reply.requestId !== undefined;
  }

  #run<T>(request: (client: ContainerClient) => Promise<T>): Promise<T> {
    return this.retryPolicy.run(async () => {
      try {
        return await request((this.#client ??= await this.#connect()));
      } catch (error) {
        if (statusOf(error) === 401) this.#client = undefined;
        throw error;
      }
    });
  }

  async #ifExists<T>(key: string, request: (blob: BlobClient) => Promise<T>): Promise<T | null> {
    try {
      return await this.#run((client) => request(client.getBlobClient(key)));
    } catch (error) {
      if (nameOf(error) === "BlobNotFound") return null;
      throw error;
    }
  }
}
