/**
 * The file `sessionKey.json` beside the volume record: the state of the generated session key.
 * ZooKeeper ignores it. Format 1 is one line with `format`, and `plain` or `encrypted`. Both hold
 * the state in base64, as on the wire; `encrypted` wraps it like an encrypted snapshot.
 */
import { Readable } from "node:stream";
import type { Logger } from "../base/index.ts";
import { readStream } from "../system/index.ts";
import { WireError, decodeSessionKey, encodeSessionKey } from "../wire/index.ts";
import type { SessionKeyState } from "../wire/index.ts";
import type { DiskKey } from "./encryption/disk-keys.ts";
import { decryptSnapshot, encryptSnapshot } from "./encryption/snapshot-cipher.ts";
import type { Folder } from "./folders/folder.ts";
import { StorageError, isCorruption } from "./storage-error.ts";

export const SESSION_KEY_NAME = "sessionKey.json";

const FORMAT = 1;
/** Larger than any state. */
const BYTES_MAX = 128 * 1024;

const PATTERN = /^\{"format":1,"(plain|encrypted)":"([\w+/=]+)"\}\n$/u;

/** Returns the text of the file. */
export async function formatSessionKey(
  state: SessionKeyState,
  key: DiskKey | null,
): Promise<string> {
  const plain = encodeSessionKey(state);
  const bytes = key === null ? plain : await collect(encryptSnapshot(Readable.from([plain]), key));
  const field = key === null ? "plain" : "encrypted";
  return `${JSON.stringify({ format: FORMAT, [field]: bytes.toString("base64") })}\n`;
}

/**
 * Returns the state in `folder`, or undefined when there is none.
 * @throws StorageError when the file cannot be read, decrypted or decoded.
 */
export async function readSessionKey(folder: Folder): Promise<SessionKeyState | undefined> {
  const file = folder.fileOf(SESSION_KEY_NAME);
  const text = await folder.readText(SESSION_KEY_NAME, BYTES_MAX);
  if (text === null) return undefined;
  const message = `Cannot read '${file}': it is corrupt, or not of format ${FORMAT}`;
  const [, field, base64] = PATTERN.exec(text) ?? [];
  if (base64 === undefined) throw new StorageError("unknown-format", message, { file });
  const bytes = Buffer.from(base64, "base64");
  try {
    if (field === "plain") return decodeSessionKey(bytes);
    const chunks = Readable.from([bytes]);
    return decodeSessionKey(await collect(decryptSnapshot(file, chunks, folder.keys)));
  } catch (cause) {
    if (!(cause instanceof WireError)) throw cause;
    throw new StorageError("unknown-format", message, { file, cause });
  }
}

/**
 * Like `readSessionKey`, for a start, which replaces a missing key. Only an invalid file counts as
 * missing, and only if other voters have the key. A read error may pass, and may affect them all.
 * @throws StorageError
 */
export async function loadSessionKey(
  folder: Folder,
  isSoleVoter: boolean,
  logger: Logger,
): Promise<SessionKeyState | undefined> {
  try {
    return await readSessionKey(folder);
  } catch (cause) {
    if (!(cause instanceof StorageError)) throw cause;
    const file = folder.fileOf(SESSION_KEY_NAME);
    if (isSoleVoter || !(cause.code === "unknown-format" || isCorruption(cause))) {
      const message =
        `${cause.message}. Make the session key readable, or delete '${file}', ` +
        "which ends all sessions unless another member has the key";
      throw new StorageError(cause.code, message, { file, cause });
    }
    logger.warn("Ignoring the stored session key", {
      reason: cause.message,
      advice: "Unless another member has the key, the clients must open new sessions",
    });
    return undefined;
  }
}

function collect(chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  return readStream(chunks, BYTES_MAX, "The session key");
}
