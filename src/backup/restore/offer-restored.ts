/**
 * Serves restored data to the members of an ensemble that the operator is restoring. The token only
 * names the restore: `offer-access.ts` decides who gets its files. The client is
 * `fetch-restored.ts`.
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
import { RECORDED_HEADER, VERDICT_PATH, formatHex } from "../../wire/index.ts";
import { acceptTls, isMember, type OfferAccess } from "./offer-access.ts";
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
  /** The last transaction of each history that the data supersedes, in hexadecimal. */
  readonly ends?: Readonly<Record<string, string>> | undefined;
  /** The id of the first voter, if the data is of the ensemble that it is for. */
  readonly firstId?: number | undefined;
}

export interface RestoredFolder extends Pick<
  Offer,
  "footprintBytes" | "archive" | "ends" | "firstId"
> {
  /** The `dataDir` with the restored data. */
  readonly dataDir: string;
  readonly restored: Restored;
}

/** An offer, and the directory with its files. */
export interface OfferedData {
  readonly offer: Offer;
  readonly folder: string;
}

/** Decides what is served. */
export interface OfferSource {
  /** Returns the data for a member; `empty` if there is none; null if the member must wait. */
  take(): OfferedData | "empty" | null;
  /** Returns the page for the operator, which has recorded the offer with this checksum. */
  observe(recorded: string): object;
}

export async function describeOffer({
  dataDir,
  restored,
  ...facts
}: RestoredFolder): Promise<OfferedData> {
  const folder = path.join(dataDir, VERSION_FOLDER);
  const files: OfferedFile[] = [];
  for (const name of await readdir(folder)) files.push(await describe(folder, name));
  const offer: Offer = {
    zxid: formatHex(restored.zxid),
    time: new Date(restored.timeMs).toISOString(),
    nodeCount: restored.nodeCount,
    ...facts,
    files,
    checksum: createHash("sha256").update(JSON.stringify(files)).digest("hex"),
  };
  return { offer, folder };
}

/** Returns the source of data that never changes. */
export function fixedOffer(data: OfferedData): OfferSource {
  return { take: () => data, observe: () => data.offer };
}

/** Serves until the server is closed. `port` is 0 for any free one. */
export async function offerRestored(
  source: OfferSource,
  token: string,
  port: number,
  access: OfferAccess = {},
): Promise<Server> {
  let taken: OfferedData | undefined;
  const give = (name: string, response: ServerResponse): void => {
    if (name === "") {
      const data = source.take();
      if (data === null || data === "empty") response.writeHead(503).end("Not yet\n");
      else response.end(JSON.stringify((taken = data).offer));
    } else if (taken?.offer.files.some((file) => file.name === name)) {
      void send(path.join(taken.folder, name), response);
    } else response.writeHead(404).end("Not found\n");
  };
  const answer = withoutBody(({ url = "/", headers, socket }, response) => {
    const name = url.startsWith(`/${token}/`) ? url.slice(token.length + 2) : null;
    const recorded = headers[RECORDED_HEADER];
    if (url === "/readyz") response.end("ok\n");
    else if (url === VERDICT_PATH) response.writeHead(source.take() === "empty" ? 200 : 503).end();
    else if (name === null) response.writeHead(404).end("Not found\n");
    else if (name === "" && typeof recorded === "string") {
      response.end(JSON.stringify(source.observe(recorded)));
    } else {
      isMember(socket, access).then(
        (isSo) => (isSo ? give(name, response) : response.writeHead(403).end("Only for members\n")),
        () => response.destroy(),
      );
    }
  });
  const server = createServer(answer);
  if (access.tls !== undefined) acceptTls(server, access.tls);
  server.listen(port);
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
