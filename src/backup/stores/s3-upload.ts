/** Writes one object to S3: a small one in one request, a large one in parts. */
import { hash } from "node:crypto";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { PutObjectCommand, type S3Client } from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { statusOf } from "./bucket-errors.ts";
import { PART_BYTES, type Part, type Parts } from "./bucket-parts.ts";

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

/** Returns whether the reply confirms the object. After a failure, no part stays in the bucket. */
export async function uploadObject(
  client: S3Client,
  object: NewObject,
  parts: Parts,
): Promise<boolean> {
  const first = (await parts.next()).value as Part;
  if (first.isLast) return putObject(client, object, first.bytes);
  const params = { ...object, Body: Readable.from(join(first, parts), { highWaterMark: 1 }) };
  const { ETag } = await new Upload({ client, params, queueSize: 2, partSize: PART_BYTES }).done();
  // This ETag is from the store's XML result, and not from a header.
  return ETag !== undefined;
}

export async function putObject(client: S3Client, to: NewObject, Body: Buffer): Promise<boolean> {
  for (let conflicts = 0; ; conflicts++) {
    try {
      const reply = await client.send(new PutObjectCommand({ ...to, Body }));
      // With SSE-KMS, the ETag is no MD5 of the content.
      const isKms = reply.ServerSideEncryption?.startsWith("aws:kms") === true;
      return (
        reply.ETag !== undefined && (isKms || reply.ETag.toLowerCase().includes(hash("md5", Body)))
      );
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
