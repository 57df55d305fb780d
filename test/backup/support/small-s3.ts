/**
 * A small S3 server on loopback, with one bucket in memory: objects, parts, conditional writes and
 * listings by pages. A test can let requests fail.
 */
import { hash, randomUUID } from "node:crypto";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { Credentials } from "../../support/certificates.ts";

/** An upload in parts. */
interface StartedUpload {
  readonly key: string;
  readonly writer: string;
  readonly beginMs: number;
  readonly parts: Map<number, Buffer>;
}

interface StoredObject {
  readonly content: Buffer;
  readonly writer: string;
}

/** Names in a page of a listing. */
const PAGE_LENGTH = 3;

/** Answers a request in place of the server; returns false to leave it to the server. */
export type Fault = (request: IncomingMessage, response: ServerResponse) => boolean;

export class SmallS3 {
  readonly objects = new Map<string, StoredObject>();
  /** Uploads that are neither complete nor aborted, by their id. */
  readonly uploads = new Map<string, StartedUpload>();
  /** Method and path of each request. */
  readonly requests: string[] = [];
  /** Whether a conditional write is refused, as it should be. */
  refusesOverwrites = true;
  fault: Fault = () => false;
  readonly #server: Server;
  readonly #scheme: string;

  private constructor(tls?: Credentials) {
    const listener = (request: IncomingMessage, response: ServerResponse): void => {
      this.#answer(request, response).catch((error: unknown) => {
        response.destroy(error as Error);
      });
    };
    this.#server = tls === undefined ? createServer(listener) : createSecureServer(tls, listener);
    this.#scheme = tls === undefined ? "http" : "https";
  }

  static async start(tls?: Credentials): Promise<SmallS3> {
    const s3 = new SmallS3(tls);
    await new Promise<void>((resolve) => s3.#server.listen(0, "127.0.0.1", resolve));
    return s3;
  }

  get endpoint(): string {
    return `${this.#scheme}://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams } = new URL(request.url ?? "", this.endpoint);
    const key = decodeURIComponent(pathname.split("/").slice(2).join("/"));
    this.requests.push(`${request.method} ${key}`);
    if (this.fault(request, response)) return;
    const body = await buffer(request);
    const upload = searchParams.get("uploadId");
    if (key === "" && searchParams.has("uploads")) this.#listUploads(searchParams, response);
    else if (key === "") this.#list(searchParams, response);
    else if (searchParams.has("uploads")) this.#beginUpload(request, response, key);
    else if (upload !== null) {
      this.#continueUpload(request, response, { key, upload, body, searchParams });
    } else if (request.method === "PUT") this.#store(request, response, key, body);
    else if (request.method === "DELETE") {
      this.objects.delete(key);
      response.writeHead(204).end();
    } else this.#read(request, response, key);
  }

  #list(query: URLSearchParams, response: ServerResponse): void {
    const after = query.get("continuation-token") ?? query.get("start-after") ?? "";
    const prefix = query.get("prefix") ?? "";
    const shorten = (key: string): string =>
      query.has("delimiter") ? prefix + key.slice(prefix.length).replace(/\/.*/u, "/") : key;
    const below = [...this.objects.keys()].filter((key) => key.startsWith(prefix));
    const keys = [...new Set(below.map(shorten))].filter((key) => key > after).sort();
    const page = keys.slice(0, PAGE_LENGTH);
    const more =
      page.length === keys.length
        ? "<IsTruncated>false</IsTruncated>"
        : `<IsTruncated>true</IsTruncated>${tag("NextContinuationToken", page.at(-1) ?? "")}`;
    const contents = page.map((key) => {
      const size = this.objects.get(key)?.content.length;
      if (size === undefined) return tag("CommonPrefixes", tag("Prefix", key));
      return tag("Contents", tag("Key", key) + tag("Size", `${size}`));
    });
    response.end(tag("ListBucketResult", `${more}${contents.join("")}`));
  }

  #read({ method, headers }: IncomingMessage, response: ServerResponse, key: string): void {
    const object = this.objects.get(key);
    if (object === undefined) {
      refuse(response, 404, "NoSuchKey");
      return;
    }
    const from = Number(/^bytes=(\d+)-$/u.exec(headers.range ?? "")?.[1] ?? 0);
    const content = object.content.subarray(from);
    response.writeHead(from === 0 ? 200 : 206, {
      "content-length": content.length,
      "x-amz-meta-writer": object.writer,
    });
    response.end(method === "HEAD" ? undefined : content);
  }

  #store(request: IncomingMessage, response: ServerResponse, key: string, content: Buffer): void {
    const isRefused = request.headers["if-none-match"] === "*" && this.refusesOverwrites;
    if (isRefused && this.objects.has(key)) {
      refuse(response, 412, "PreconditionFailed");
      return;
    }
    this.objects.set(key, { content, writer: String(request.headers["x-amz-meta-writer"]) });
    const etag = `"${hash("md5", content)}"`;
    response.setHeader("etag", etag);
    response.end(tag("CompleteMultipartUploadResult", tag("Key", key) + tag("ETag", etag)));
  }

  #listUploads(query: URLSearchParams, response: ServerResponse): void {
    const uploads = [...this.uploads]
      .filter(([, { key }]) => key.startsWith(query.get("prefix") ?? ""))
      .map(([upload, { key, beginMs }]) => {
        const begin = tag("Initiated", new Date(beginMs).toISOString());
        return tag("Upload", `${tag("Key", key)}${tag("UploadId", upload)}${begin}`);
      });
    response.end(tag("ListMultipartUploadsResult", uploads.join("")));
  }

  #beginUpload(request: IncomingMessage, response: ServerResponse, key: string): void {
    const upload = randomUUID();
    const writer = String(request.headers["x-amz-meta-writer"]);
    this.uploads.set(upload, { key, writer, beginMs: Date.now(), parts: new Map() });
    response.end(tag("InitiateMultipartUploadResult", tag("UploadId", upload)));
  }

  #continueUpload(
    request: IncomingMessage,
    response: ServerResponse,
    {
      key,
      upload,
      body,
      searchParams,
    }: { key: string; upload: string; body: Buffer; searchParams: URLSearchParams },
  ): void {
    const started = this.uploads.get(upload);
    if (started === undefined) refuse(response, 404, "NoSuchUpload");
    else if (request.method === "PUT") {
      started.parts.set(Number(searchParams.get("partNumber")), body);
      response.writeHead(200, { etag: `"${started.parts.size}"` }).end();
    } else if (request.method === "DELETE") {
      this.uploads.delete(upload);
      response.writeHead(204).end();
    } else if (body.toString().split("<Part>").length - 1 > started.parts.size) {
      refuse(response, 400, "InvalidPart");
    } else {
      const ordered = [...started.parts].sort(([left], [right]) => left - right);
      const content = Buffer.concat(ordered.map(([, part]) => part));
      request.headers["x-amz-meta-writer"] = started.writer;
      this.#store(request, response, key, content);
      if (response.statusCode === 200) this.uploads.delete(upload);
    }
  }
}

export function refuse(response: ServerResponse, status: number, code: string): void {
  response.writeHead(status).end(tag("Error", `${tag("Code", code)}${tag("Message", code)}`));
}

function tag(name: string, content: string): string {
  return `<${name}>${content}</${name}>`;
}
