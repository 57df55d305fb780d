/**
 * Downloads the data that `offer-restored.ts` serves, all or nothing. The member may be serving, so
 * this leaves free space on its disk. It avoids `fetch()`, which costs a process about 40 MB.
 */
import { createHash } from "node:crypto";
import { mkdir, rm } from "node:fs/promises";
import { get, type IncomingMessage } from "node:http";
import { get as getSecurely } from "node:https";
import path from "node:path";
import { toError } from "../../base/index.ts";
import { parseSnapshotNames, writeSnapshotFile, type Folder } from "../../storage/index.ts";
import { PRIVATE_FOLDER_MODE } from "../../system/files/index.ts";
import { readStream } from "../../system/index.ts";
import { BackupError } from "../backup-error.ts";
import { memberNameOf, readContext, type MemberTls } from "./offer-access.ts";
import type { Offer, OfferedFile } from "./offer-restored.ts";

/** Idle timeout, in ms. */
const IDLE_MS_MAX = 15_000;

/** The offer, and each file besides the snapshot. They have a few lines. */
const SMALL_BYTES_MAX = 1024 * 1024;

const NOT_A_MEMBER =
  "the restore pod does not recognise this member. Without TLS, it must see the address that the " +
  "member's name resolves to. If the network translates that address, set spec.tls.enabled";

export interface FetchOptions {
  /** Throws if the offered data is not wanted, or does not fit. Nothing was written by then. */
  readonly accept?: (offer: Offer) => Promise<void>;
  readonly signal?: AbortSignal;
  /** With it, the source is asked over mutual TLS, whatever its scheme. */
  readonly tls?: MemberTls | undefined;
}

/**
 * Writes all offered files into `folder`, which it replaces, and syncs them. The directory's keys
 * encrypt the snapshot.
 *
 * @param source the address of the offer, with its token.
 * @throws BackupError `not-found`; the directory is then gone.
 */
export async function fetchRestored(
  source: string,
  folder: Folder,
  { accept, ...options }: FetchOptions = {},
): Promise<void> {
  const remove = (): Promise<void> => rm(folder.path, { recursive: true, force: true });
  try {
    await remove();
    const answer = await readStream(await ask(source, options), SMALL_BYTES_MAX, "the offer");
    const offer = JSON.parse(answer.toString()) as Offer;
    await accept?.(offer);
    await mkdir(folder.path, { recursive: true, mode: PRIVATE_FOLDER_MODE });
    for (const file of offer.files) {
      // The name is untrusted input.
      const name = path.basename(file.name);
      const chunks = checked(await ask(`${source}${name}`, options), file);
      if (parseSnapshotNames([name]).length > 0) await writeSnapshotFile(folder, name, chunks);
      else await folder.replaceBytes(name, await readStream(chunks, SMALL_BYTES_MAX, name));
    }
    await folder.sync();
  } catch (error) {
    await remove();
    const reason = toError(error).message;
    const message = `Cannot download the restored data from ${new URL(source).host}: ${reason}`;
    throw new BackupError("not-found", message, { cause: error });
  }
}

/** Whether `fetchRestored` has failed because the offering pod still reads the archive. */
export function isAskedToWait(error: unknown): boolean {
  return error instanceof BackupError && error.cause instanceof NotYetError;
}

/** Asks the pod of a bootstrap whether its store is still empty. Returns why not, or else null. */
export async function whyNotEmpty(url: string): Promise<string | null> {
  try {
    (await ask(url, {})).resume();
    return null;
  } catch (error) {
    return toError(error).message;
  }
}

class NotYetError extends Error {}

async function* checked(body: IncomingMessage, file: OfferedFile): AsyncGenerator<Buffer> {
  const sum = createHash("sha256");
  for await (const chunk of body as AsyncIterable<Buffer>) {
    sum.update(chunk);
    yield chunk;
  }
  if (sum.digest("hex") !== file.sha256) throw new Error(`${file.name} has a wrong checksum`);
}

function ask(url: string, { signal, tls }: FetchOptions): Promise<IncomingMessage> {
  const options = { signal, agent: false, timeout: IDLE_MS_MAX };
  const secure = tls && {
    protocol: "https:",
    secureContext: readContext(tls),
    servername: memberNameOf(tls),
  };
  return new Promise((resolve, reject) => {
    const request = (secure ? getSecurely : get)(url, { ...options, ...secure }, (answer) => {
      if (answer.statusCode === 200) resolve(answer);
      else if (answer.statusCode === 503)
        request.destroy(new NotYetError("the store is being read"));
      else if (answer.statusCode === 403) request.destroy(new Error(NOT_A_MEMBER));
      else request.destroy(new Error(`HTTP status ${answer.statusCode ?? 0}`));
    });
    request.on("error", reject).on("timeout", () => {
      request.destroy(new Error("timed out. Check that no NetworkPolicy blocks the members"));
    });
  });
}
