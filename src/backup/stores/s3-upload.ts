/** Writes one object to S3: a small one in one request, a large one in parts. */
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { PutObjectCommand, type S3Client } from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { statusOf } from "./bucket-errors.ts";
import { PART_BYTES, partsOf, type Part } from "./bucket-parts.ts";

/** Retries after a conflict with a concurrent write (HTTP 409). */
const CONFLICTS_MAX = 5;
const CONFLICT_MS = 200;

/** The new object, without its content. */
export interface NewObject {
  readonly Bucket: string;
  readonly Key: string;
  readonly Metadata: Readonly<Record<string, string>>;
  /** Rejects the object if its name is taken. */
  readonly IfNoneMatch?: "*";
}

/**
 * Returns the ETag of the response, if it has one.
 * Rejects with the error of `source` or of the SDK; no part stays in the bucket then.
 */
export async function uploadObject(
  client: S3Client,
  object: NewObject,
  source: Readable,
): Promise<string | undefined> {
  const parts = partsOf(source);
  const first = (await parts.next()).value as Part;
  if (first.isLast) return put(client, object, first.bytes);
  const params = { ...object, Body: Readable.from(join(first, parts), { highWaterMark: 1 }) };
  return (await new Upload({ client, params, queueSize: 2, partSize: PART_BYTES }).done()).ETag;
}

async function put(client: S3Client, object: NewObject, Body: Buffer): Promise<string | undefined> {
  for (let conflicts = 0; ; conflicts++) {
    try {
      return (await client.send(new PutObjectCommand({ ...object, Body }))).ETag;
    } catch (error) {
      if (statusOf(error) !== 409 || conflicts === CONFLICTS_MAX) throw error;
      await sleep(CONFLICT_MS);
    }
  }
}

async function* join(first: Part, rest: AsyncIterable<Part>): AsyncGenerator<Buffer> {
  yield first.bytes;
  for await (const { bytes } of rest) yield bytes;
}
