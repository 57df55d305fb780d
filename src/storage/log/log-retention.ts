/**
 * Decides which log files must stay: those with transactions after the oldest snapshot, and those
 * that somebody reads.
 *
 * It also knows which files make up the log. A directory listing does not: after an external
 * purge, the first transaction of an epoch seems to follow any earlier one.
 */
import { assert } from "../../base/index.ts";
import type { NamedFile } from "../folders/file-names.ts";
import type { Folder } from "../folders/folder.ts";
import { indexOfFileWith, listLogs } from "./log-folder.ts";

export class LogRetention {
  readonly #folder: Folder;
  /** The zxids from which open histories read. */
  readonly #holds = new Set<() => bigint>();
  /** Above this zxid, the log holds the complete history and nothing else. */
  floor = 0n;
  /** The files that the server has recovered or created, and has not purged. Oldest first. */
  files: NamedFile[] = [];

  constructor(folder: Folder) {
    this.#folder = folder;
  }

  /** Keeps the log files from `position()` on, until the returned function is called. */
  hold(position: () => bigint): () => void {
    this.#holds.add(position);
    return () => void this.#holds.delete(position);
  }

  /**
   * Removes the log files that hold only transactions up to `oldestKept` and that nobody reads;
   * returns their number. The log's history then begins with the first remaining file. The
   * transaction before that file is unknown, because nothing marks the last transaction of an
   * epoch.
   */
  async purge(oldestKept: bigint): Promise<number> {
    const files = await listLogs(this.#folder);
    // Do not `await` between here and the new floor: a history opened before is in `held`, and one
    // opened afterwards uses the new floor.
    const held = [...this.#holds].map((position) => position());
    const needed = held.reduce((low, zxid) => (zxid < low ? zxid : low), oldestKept);
    const old = files.slice(0, indexOfFileWith(files, needed)).map((file) => file.name);
    const first = files[old.length];
    if (old.length === 0 || first === undefined) return 0;
    assert(first.zxid <= needed, "A purge keeps all that a snapshot or a reader needs");
    if (first.zxid > this.floor) this.floor = first.zxid - 1n;
    this.files = this.files.filter(({ zxid }) => zxid >= first.zxid);
    await this.#folder.removeInOrder(old);
    return old.length;
  }
}
