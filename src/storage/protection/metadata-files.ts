/** Caches a server's small metadata files in memory, so that they can be recreated. */
import path from "node:path";
import type { DataFolders } from "../folders/data-folders.ts";
import { Folder } from "../folders/folder.ts";
import { LOG_FOLDER_ID_NAME, NEWEST_LOG_NAME } from "../folders/lost-log.ts";
import { MARK_NAME } from "../recovery/quarantine.ts";
import { SESSION_KEY_NAME } from "../session-key-file.ts";
import { VOLUME_NAME } from "../volume-file.ts";
import { isMissing } from "./protected-file.ts";

/** Files that reveal a data loss at startup come first, so that they are recreated first. */
const NAMES = [
  NEWEST_LOG_NAME,
  MARK_NAME,
  VOLUME_NAME,
  LOG_FOLDER_ID_NAME,
  "acceptedEpoch",
  "currentEpoch",
  "activeConfig",
  SESSION_KEY_NAME,
];
const MYID_NAME = "myid";

/** Larger than any of these files. */
const TEXT_BYTES_MAX = 1024 * 1024;

interface MetadataFile {
  readonly folder: Folder;
  readonly name: string;
  text: string | null;
}

export class MetadataFiles {
  readonly #folders: DataFolders;
  readonly #texts: readonly MetadataFile[];
  #queue: Promise<unknown> = Promise.resolve();

  constructor(folders: DataFolders) {
    const { snapshots, logs } = folders;
    const dataDir = new Folder(snapshots.files, path.dirname(snapshots.path));
    this.#folders = folders;
    this.#texts = [
      ...NAMES.map((name) => ({ folder: snapshots, name, text: null })),
      ...(logs === snapshots ? [] : [{ folder: logs, name: LOG_FOLDER_ID_NAME, text: null }]),
      { folder: dataDir, name: MYID_NAME, text: null },
    ];
  }

  /** Serializes operations. Every write must run inside one. */
  serialize<T>(operation: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(operation);
    this.#queue = result.catch(() => undefined);
    return result;
  }

  /** Returns what a file in the snapshots' directory should have, even if it was just deleted. */
  async readText(name: string, bytesMax: number): Promise<string | null> {
    const known = this.#texts.find((kept) => kept.name === name)?.text;
    return known ?? this.#folders.snapshots.readText(name, bytesMax);
  }

  fileOf(name: string): string {
    return this.#folders.snapshots.fileOf(name);
  }

  /** Like `Folder.replaceText` on the snapshot directory, which is recreated if deleted. */
  async replaceText(name: string, text: string): Promise<void> {
    const { snapshots } = this.#folders;
    try {
      await snapshots.replaceText(name, text);
    } catch (error) {
      if (!isMissing(error)) throw error;
      await this.#folders.reclaim();
      await snapshots.replaceText(name, text);
    }
    for (const kept of this.#texts) if (kept.name === name) kept.text = text;
  }

  /** Stops keeping files that the server itself changes or removes. */
  forget(...names: string[]): void {
    for (const kept of this.#texts) if (names.includes(kept.name)) kept.text = null;
  }

  /** Reads the files whose texts are not known. */
  async track(): Promise<void> {
    for (const kept of this.#texts) {
      kept.text ??= await kept.folder.readText(kept.name, TEXT_BYTES_MAX);
    }
  }

  /** Returns the files that are gone or have another text. */
  async findMissing(): Promise<string[]> {
    const missing: string[] = [];
    for (const { folder, name, text } of this.#texts) {
      if (text === null) continue;
      const found = await folder.readText(name, Buffer.byteLength(text) + 1);
      // An administrator may change the id for the next start.
      if (name === MYID_NAME ? found === null : found !== text) missing.push(folder.fileOf(name));
    }
    return missing;
  }

  async recreate(files: readonly string[]): Promise<void> {
    for (const { folder, name, text } of this.#texts) {
      if (text === null || !files.includes(folder.fileOf(name))) continue;
      await folder.replaceText(name, text);
    }
  }
}
