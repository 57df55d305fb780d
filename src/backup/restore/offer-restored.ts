/**
 * Serves restored data over HTTP to the members of an ensemble that the operator is restoring.
 * Access requires the token. The client is `fetch-restored.ts`.
 */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { createServer, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import path from "node:path";
import { pipeline } from "node:stream/promises";
import { VERSION_FOLDER } from "../../storage/index.ts";
import { withoutBody } from "../../system/http/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { Restored } from "./restore.ts";

/** A file of the data directory. */
export interface OfferedFile {
  readonly name: string;
  readonly sha256: string;
  readonly bytes: number;
}

/** The page at `/<token>/`; each file is below it. */
export interface Offer {
  /** Hexadecimal, with 0x. */
  readonly zxid: string;
  readonly time: string;
  readonly nodeCount: number;
  /** The memory that a server needs for the nodes. */
  readonly footprintBytes: number;
  readonly archive: string;
  readonly files: readonly OfferedFile[];
  /** Covers all files. It differs between two restores of the same recovery point. */
  readonly checksum: string;
}

export interface OfferOptions {
  /** The `dataDir` with the restored data. */
  readonly dataDir: string;
  readonly restored: Restored;
  readonly footprintBytes: number;
  readonly archive: string;
  readonly token: string;
  /** 0 for any free port. */
  readonly port: number;
}

/** Serves the data until the server is closed. */
export async function offerRestored(options: OfferOptions): Promise<Server> {
  const { dataDir, restored, footprintBytes, archive, token, port } = options;
  const folder = path.join(dataDir, VERSION_FOLDER);
  const files: OfferedFile[] = [];
  for (const name of await readdir(folder)) files.push(await describe(folder, name));
  const offer: Offer = {
    zxid: formatHex(restored.zxid),
    time: new Date(restored.timeMs).toISOString(),
    nodeCount: restored.nodeCount,
    footprintBytes,
    archive,
    files,
    checksum: createHash("sha256").update(JSON.stringify(files)).digest("hex"),
  };
  const answer = withoutBody(({ url = "/" }, response) => {
    const name = url.startsWith(`/${token}/`) ? url.slice(token.length + 2) : null;
    if (url === "/readyz") response.end("ok\n");
    else if (name === "") response.end(JSON.stringify(offer));
    else if (files.some((file) => file.name === name)) {
      void send(path.join(folder, name ?? ""), response);
    } else response.writeHead(404).end("Not found\n");
  });
  const server = createServer(answer).listen(port);
  await once(server, "listening");
  return server;
}

/** Returns the port of a server that listens. */
export function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}

async function describe(folder: string, name: string): Promise<OfferedFile> {
  const sum = createHash("sha256");
  let bytes = 0;
  for await (const chunk of createReadStream(path.join(folder, name)) as AsyncIterable<Buffer>) {
    sum.update(chunk);
    bytes += chunk.length;
  }
  return { name, sha256: sum.digest("hex"), bytes };
}

async function send(file: string, response: ServerResponse): Promise<void> {
  try {
    await pipeline(createReadStream(file), response);
  } catch {
    // The receiver notices by the length and the checksum, and asks again.
    response.destroy();
  }
}
