/** Writes many lines to a file or a stream. */
import { randomUUID } from "node:crypto";
import {
  existsSync,
  fsyncSync,
  lstatSync,
  readlinkSync,
  realpathSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { open, rename, unlink, writeFile as writeInPlace } from "node:fs/promises";
import path from "node:path";
import type { Writable } from "node:stream";
import { errnoOf } from "../../base/index.ts";
import { blocksOf } from "../../subtree/index.ts";
import { FileError, PRIVATE_FILE_MODE, syncUserFile } from "../../system/files/index.ts";

/**
 * Replaces a file by a private one. It gets its name when it is complete and on disk.
 *
 * @throws FileError
 */
export async function writeFile(file: string, lines: Iterable<string>): Promise<void> {
  let tempFile: string | undefined;
  try {
    // A rename would replace a pipe or a device, such as /dev/null.
    if (statSync(file, { throwIfNoEntry: false })?.isFile() === false) {
      await writeInPlace(file, blocksOf(lines));
      return;
    }
    const target = followLinks(file);
    if (typeof target === "number") {
      for (const block of blocksOf(lines)) writeFileSync(target, block);
      fsyncSync(target);
      return;
    }
    tempFile = path.join(path.dirname(target), `.${path.basename(target)}.${randomUUID()}`);
    const handle = await open(tempFile, "wx", PRIVATE_FILE_MODE);
    try {
      for (const block of blocksOf(lines)) await handle.writeFile(block);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(tempFile, target);
  } catch (error) {
    if (tempFile !== undefined) await unlink(tempFile).catch(() => undefined);
    throw errnoOf(error) === undefined ? error : FileError.from(error, "write", file);
  }
  syncUserFile(file);
}

/**
 * The target need not exist. Returns the number of an open descriptor, as for /dev/stdout.
 * Call `stat` first: it rejects loops and protected links.
 */
function followLinks(file: string): string | number {
  const folder = realpathSync.native(path.dirname(file));
  const isOwn = ["/dev/fd", `/proc/${process.pid}/fd`].includes(folder) && existsSync(file);
  if (isOwn) return Number(path.basename(file));
  // A file that another process has open must not be replaced.
  if (folder.startsWith("/proc/")) return file;
  if (lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return file;
  const link = readlinkSync(file);
  // Only the kernel can resolve a `..` that follows a linked directory.
  const next = path.isAbsolute(link) ? link : `${path.dirname(file)}/${link}`;
  return followLinks(path.join(realpathSync.native(path.dirname(next)), path.basename(next)));
}

/** Writes at the pace of the reader. Ends without an error if the reader has closed the pipe. */
export async function writeStream(stream: Writable, lines: Iterable<string>): Promise<void> {
  for (const block of blocksOf(lines)) {
    const failure = await new Promise<Error | null | undefined>((resolve) => {
      stream.once("error", resolve);
      stream.write(block, (error) => {
        if (error === null || error === undefined) stream.off("error", resolve);
        resolve(error);
      });
    });
    if (errnoOf(failure) === "EPIPE") return;
    if (failure !== null && failure !== undefined) throw failure;
  }
}
