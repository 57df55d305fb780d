/** Writes one object to S3: a small one in one request, a large one in parts. */
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { PutObjectCommand, type S3Client } from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { statusOf } from "./s3-errors.ts";

/** Size of a part, in bytes; S3 takes up to 10,000 of them. */
const PART_BYTES = 8 * 1024 * 1024;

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

/** Rejects with the error of `source` or of the SDK; no part stays in the bucket then. */
export async function uploadObject(
  client: S3Client,
  object: NewObject,
  source: Readable,
): Promise<void> {
  const chunks = source[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  const { begin, isAll } = await readBegin(chunks);
  if (isAll) {
    await put(client, object, Buffer.concat(begin));
    return;
  }
  const params = { ...object, Body: Readable.from(join(begin, chunks)) };
  await new Upload({ client, params, queueSize: 2, partSize: PART_BYTES }).done();
}

async function put(client: S3Client, object: NewObject, Body: Buffer): Promise<void> {
  for (let conflicts = 0; ; conflicts++) {
    try {
      await client.send(new PutObjectCommand({ ...object, Body }));
      return;
    } catch (error) {
      if (statusOf(error) !== 409 || conflicts === CONFLICTS_MAX) throw error;
      await sleep(CONFLICT_MS);
    }
  }
}

/** Reads chunks until they are more than a part, or end. */
async function readBegin(
  source: AsyncIterator<Buffer>,
): Promise<{ readonly begin: readonly Buffer[]; readonly isAll: boolean }> {
  const begin: Buffer[] = [];
  for (let bytes = 0; bytes <= PART_BYTES;) {
    const next = await source.next();
    if (next.done === true) return { begin, isAll: true };
    begin.push(next.value);
    bytes += next.value.length;
  }
  return { begin, isAll: false };
}

async function* join(
  begin: readonly Buffer[],
  rest: AsyncIterator<Buffer>,
): AsyncGenerator<Buffer> {
  yield* begin;
  for (let next = await rest.next(); next.done !== true; next = await rest.next()) {
    yield next.value;
  }
}
