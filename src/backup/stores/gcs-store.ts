/** An archive in Google Cloud Storage. With `ifGenerationMatch=0`, an upload never overwrites. */
import { createHash } from "node:crypto";
import * as v from "valibot";
import { parseRecord } from "../../base/index.ts";
import { UNCONFIRMED, interruption, statusOf } from "./bucket-errors.ts";
import { parseBucketLocation } from "./bucket-location.ts";
import type { Part, Parts } from "./bucket-parts.ts";
import type { RetryOptions } from "./bucket-retry-policy.ts";
import { BucketStore, type Download, type Head, type Listing, type Page } from "./bucket-store.ts";
import { BucketTransport, readText } from "./bucket-transport.ts";
import type { Reply, RequestLimits, Sending } from "./bucket-transport.ts";
import { GcsClient } from "./gcs-client.ts";

type JsonReply = Reply & { readonly json: Readonly<Record<string, unknown>> };

const PAGE = v.object({
  kind: v.literal("storage#objects"),
  items: v.nullish(v.array(v.object({ name: v.string(), size: v.optional(v.string(), "0") })), []),
  prefixes: v.nullish(v.array(v.string()), []),
  nextPageToken: v.optional(v.string(), ""),
});
const PAGE_FIELDS = "kind,items(name,size),prefixes,nextPageToken";
const WRITTEN = v.object({ metadata: v.object({ writer: v.string() }) });

export class GcsStore extends BucketStore {
  readonly #client: GcsClient;
  readonly #objects: string;
  readonly #uploads: string;

  /** Sends no request yet. @throws BackupError `usage` for a wrong location or setting. */
  constructor(text: string, waiting: RetryOptions, limits?: RequestLimits) {
    const location = parseBucketLocation(text, "gs");
    super("gs", location, waiting);
    this.#client = new GcsClient(location.endpoint, new BucketTransport({ ...waiting, limits }));
    const path = `storage/v1/b/${location.bucket}/o`;
    this.#objects = `${this.#client.endpoint}/${path}`;
    this.#uploads = `${this.#client.endpoint}/upload/${path}?ifGenerationMatch=0&uploadType=`;
  }

  protected async listPage({ after, ...listing }: Listing, token?: string): Promise<Page> {
    const query = new URLSearchParams({ ...listing, fields: PAGE_FIELDS });
    if (after !== undefined) query.set("startOffset", after);
    if (token !== undefined) query.set("pageToken", token);
    const { json } = await this.#call(`${this.#objects}?${query.toString()}`, { method: "GET" });
    const page = v.parse(PAGE, json, { message: "the response is not a GCS listing" });
    const objects = page.items.map(({ name, size }) => ({ name, bytes: Number(size) }));
    return { objects, folders: page.prefixes, next: page.nextPageToken };
  }

  protected async download(key: string, offset: number): Promise<Download | null> {
    const request = { method: "GET", headers: offset > 0 ? { range: `bytes=${offset}-` } : {} };
    const found = await this.#ifExists(key, (url) =>
      this.retryPolicy.run(() => this.#client.send(`${url}?alt=media`, request)),
    );
    const { "content-length": length, "x-goog-generation": generation } = found?.headers ?? {};
    return found && { ...found, length: Number(length), isObject: generation !== undefined };
  }

  protected async upload(name: string, parts: Parts, writer: string): Promise<boolean> {
    const object = { name, metadata: { writer } };
    const hash = createHash("md5");
    let session: string | undefined;
    for await (const part of parts) {
      const md5Hash = hash.update(part.bytes).copy().digest("base64");
      if (!part.isLast) session ??= await this.#beginSession(object);
      const { json } = await (session === undefined
        ? this.#putWhole({ ...object, md5Hash }, part.bytes, writer)
        : this.#putPart(session, part, md5Hash));
      const size = part.offset + part.bytes.length;
      if (part.isLast) return json["name"] === name && Number(json["size"]) === size;
    }
    return false;
  }

  protected async head(key: string): Promise<Head | null> {
    const found = await this.#ifExists(key, (url) => this.#call(url, { method: "GET" }));
    const json: unknown = found?.json;
    const writer = v.is(WRITTEN, json) ? json.metadata.writer : undefined;
    return found && { writer, bytes: Number(found.json["size"]) };
  }

  protected async delete(key: string): Promise<boolean> {
    const reply = await this.#ifExists(key, (url) => this.#call(url, { method: "DELETE" }));
    return reply === null || reply.status === 204;
  }

  /** A missing bucket has the same status and error code as a missing object: a listing decides. */
  async #ifExists<T>(key: string, request: (url: string) => Promise<T>): Promise<T | null> {
    const url = `${this.#objects}/${encodeURIComponent(key)}`;
    return request(url).catch(async (error: unknown) => {
      if (statusOf(error) !== 404) throw error;
      return (await this.findListed(key)) && request(url);
    });
  }

  #putWhole(object: object, bytes: Buffer, boundary: string): Promise<JsonReply> {
    const head = (type: string) => `--${boundary}\r\nContent-Type: application/${type}\r\n\r\n`;
    const before = `${head("json")}${JSON.stringify(object)}\r\n${head("octet-stream")}`;
    const body = Buffer.concat([Buffer.from(before), bytes, Buffer.from(`\r\n--${boundary}--`)]);
    const headers = { "content-type": `multipart/related; boundary=${boundary}` };
    return this.#call(`${this.#uploads}multipart`, { method: "POST", headers, body });
  }

  /** Returns the URL of a resumable upload. An abandoned one expires after a week. */
  async #beginSession(object: object): Promise<string> {
    const headers = { "content-type": "application/json" };
    const request = { method: "POST", headers, body: JSON.stringify(object) };
    const { location } = (await this.#call(`${this.#uploads}resumable`, request)).headers;
    if (location === undefined) throw new Error("the store did not begin a resumable upload");
    return location;
  }

  /** GCS may keep fewer bytes than it was sent. A request without bytes asks how many it has. */
  #putPart(session: string, { bytes, offset, isLast }: Part, md5: string): Promise<JsonReply> {
    const end = offset + bytes.length;
    let next = offset;
    const attempt = async (): Promise<JsonReply> => {
      const from = next;
      // After a lost or unclear reply, the next request asks.
      next = end;
      const headers = {
        "content-range": `bytes ${from < end ? `${from}-${end - 1}` : "*"}/${isLast ? end : "*"}`,
        ...(isLast && { "x-goog-hash": `md5=${md5}` }),
      };
      const request = { method: "PUT", headers, body: bytes.subarray(from - offset) };
      const reply = await this.#send(session, request).catch((error: unknown) => {
        // A refused request is repeated: GCS ignores the bytes that it already has.
        if (statusOf(error) !== undefined) next = from;
        throw error;
      });
      if (isLast && reply.status !== 308 && "size" in reply.json) return reply;
      if (reply.status !== 308) throw interruption(UNCONFIRMED);
      const kept = Number(/^bytes=0-(\d+)$/u.exec(reply.headers["range"] ?? "")?.[1] ?? -1) + 1;
      if (kept === end && !isLast) return reply;
      const progress = `the store kept ${kept} of ${end} bytes`;
      if (kept > end || (from === end && kept < offset)) throw new Error(progress);
      if (kept === end || (from < end && kept <= from)) throw interruption(progress);
      next = kept;
      return attempt();
    };
    return this.retryPolicy.run(attempt);
  }

  #call(url: string, request: Sending): Promise<JsonReply> {
    return this.retryPolicy.run(() => this.#send(url, request));
  }

  async #send(url: string, request: Sending): Promise<JsonReply> {
    const reply = await this.#client.send(url, request);
    return { ...reply, json: parseRecord(await readText(reply)) };
  }
}
