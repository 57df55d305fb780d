/**
 * An archive in an S3 or S3-compatible bucket. Objects are created with conditional writes, so
 * several archivers can write. If the store lacks them, only one archiver may write.
 */
import type { Readable } from "node:stream";
import {
  AbortMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  type S3Client,
} from "@aws-sdk/client-s3";
import { BackupError } from "../backup-error.ts";
import { UNCONFIRMED, nameOf, statusOf } from "./bucket-errors.ts";
import { parseS3Location } from "./bucket-location.ts";
import type { Parts } from "./bucket-parts.ts";
import type { RetryOptions } from "./bucket-retry-policy.ts";
import { BucketStore, type Download, type Head, type Listing, type Page } from "./bucket-store.ts";
import { BucketTransport, type RequestLimits } from "./bucket-transport.ts";
import { createS3Client } from "./s3-client.ts";
import { readS3Settings, type S3Settings } from "./s3-settings.ts";
import { putObject, uploadObject } from "./s3-upload.ts";

/** An object that shows whether the store refuses to overwrite. */
const PROBE_NAME = ".refuses-overwrites";
const PROBE_TEXT = "The store refuses to overwrite this object.\n";

export class S3Store extends BucketStore {
  readonly #client: S3Client;
  readonly #location: S3Settings;
  /** Whether the store refuses to overwrite; undefined until something is written. */
  #isConditional: boolean | undefined;

  private constructor(location: S3Settings, waiting: RetryOptions, limits?: RequestLimits) {
    super("s3", location, waiting);
    this.#location = location;
    const transport = new BucketTransport({ ...location, signal: waiting.signal, limits });
    this.#client = createS3Client(location, transport, this.retryPolicy);
  }

  /** Sends no request yet. @throws BackupError `usage` for a wrong location or setting. */
  static async open(
    location: string,
    waiting: RetryOptions,
    limits?: RequestLimits,
  ): Promise<S3Store> {
    return new S3Store(await readS3Settings(parseS3Location(location)), waiting, limits);
  }

  removeUnfinished(folder: string, untilMs: number): Promise<number> {
    return this.explain("clean", folder, this.#abortUploads(folder, untilMs));
  }

  protected async listPage({ prefix, after, delimiter }: Listing, token?: string): Promise<Page> {
    const below = { Bucket: this.#location.bucket, Prefix: prefix, Delimiter: delimiter };
    const request = { ...below, StartAfter: after, ContinuationToken: token };
    const page = await this.#client.send(new ListObjectsV2Command(request));
    const { Contents = [], CommonPrefixes = [], NextContinuationToken: given = "" } = page;
    const next = given !== "" || page.IsTruncated === false ? given : undefined;
    const objects = Contents.map(({ Key = "", Size = null }) => ({ name: Key, bytes: Size }));
    return { objects, folders: CommonPrefixes.map(({ Prefix = "" }) => Prefix), next };
  }

  protected async download(key: string, offset: number): Promise<Download | null> {
    const request = { ...this.#keyOf(key), ...(offset > 0 && { Range: `bytes=${offset}-` }) };
    const found = await this.#client.send(new GetObjectCommand(request)).catch(nullIfMissing);
    if (found === null) return null;
    const { httpStatusCode: status, requestId } = found.$metadata;
    const isObject = (found.Metadata?.["writer"] ?? requestId) !== undefined;
    return { status, body: found.Body as Readable, length: found.ContentLength, isObject };
  }

  protected async upload(key: string, parts: Parts, writer: string): Promise<boolean> {
    this.#isConditional ??= await this.#probe(writer);
    if (!this.#isConditional && (await this.head(key)) !== null) return false;
    const object = { ...this.#keyOf(key), Metadata: { writer } };
    const condition = this.#isConditional ? ({ IfNoneMatch: "*" } as const) : {};
    return uploadObject(this.#client, { ...object, ...condition }, parts);
  }

  protected async head(key: string): Promise<Head | null> {
    try {
      const found = await this.#client.send(new HeadObjectCommand(this.#keyOf(key)));
      return { writer: found.Metadata?.["writer"], bytes: found.ContentLength };
    } catch (error) {
      if (statusOf(error) === 404) return null;
      throw error;
    }
  }

  /** Unlike S3, GCS rejects the deletion of a missing object, as after a lost response. */
  protected async delete(key: string): Promise<boolean> {
    const request = new DeleteObjectCommand(this.#keyOf(key));
    const reply = await this.#client.send(request).catch(nullIfMissing);
    return reply === null || reply.$metadata.httpStatusCode === 204;
  }

  async #abortUploads(folder: string, untilMs: number): Promise<number> {
    const { bucket, prefix } = this.#location;
    const below = { Bucket: bucket, Prefix: `${prefix}${folder}/` };
    // Up to 1,000; a later run removes more.
    const { Uploads = [] } = await this.#client.send(new ListMultipartUploadsCommand(below));
    const old = Uploads.filter(({ Initiated }) => Number(Initiated ?? untilMs) < untilMs);
    for (const { Key, UploadId } of old) {
      await this.#client.send(new AbortMultipartUploadCommand({ Bucket: bucket, Key, UploadId }));
    }
    return old.length;
  }

  /** Returns whether to use conditional writes. @throws BackupError if needed but unsupported. */
  async #probe(id: string): Promise<boolean> {
    if (this.#location.singleWriter) return false;
    const key = this.#location.prefix + PROBE_NAME;
    try {
      let storedCount = 0;
      // The first archiver creates the object, and only its second request shows anything.
      for (const writer of [`${id}-1`, `${id}-2`]) {
        const object = { ...this.#keyOf(key), Metadata: { writer }, IfNoneMatch: "*" } as const;
        const isConfirmed = await putObject(this.#client, object, Buffer.from(PROBE_TEXT));
        if (isConfirmed || (await this.head(key))?.writer === writer) storedCount += 1;
      }
      if (storedCount < 2) throw new Error(UNCONFIRMED);
    } catch (error) {
      if (statusOf(error) === 412 && (await this.head(key)) !== null) return true;
      if (statusOf(error) !== 501) throw error;
    }
    throw new BackupError(
      "refused",
      `${this.title} does not support conditional writes (If-None-Match), so two archivers ` +
        "could overwrite each other. If only one writes, add singleWriter=true to the location",
    );
  }

  #keyOf(key: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#location.bucket, Key: key };
  }
}

function nullIfMissing(error: unknown): null {
  if (statusOf(error) === 404 && nameOf(error) === "NoSuchKey") return null;
  throw error;
}
