/**
 * Quarantine for a corrupt history, in a server that can fetch the history again from a leader. All
 * files of the history are moved into a directory `quarantine-<n>` beside them,
 * and the server begins without data. The server has lost transactions that it acknowledged. A mark
 * on the disk therefore forbids it to vote until a leader has sent it the whole history. A crash at
 * any moment leaves either the mark or an unchanged disk. A healthy history that gives way to
 * another one goes the same way, into `given-up-<n>`.
 *
 * The mark is written before the first file is moved. A start that finds the mark continues to move
 * the files. Once all files were moved, any later files of a history are an unfinished copy of the
 * leader's, and a start removes them. The mark is removed when the first `currentEpoch` is saved,
 * because the initial history of a leader is then on the disk.
 *
 * `acceptedEpoch` stays if it can be read, because it is a promise that outlives the lost data.
 */
import { rm } from "node:fs/promises";
import type { Logger } from "../../base/index.ts";
import { readEpochs } from "../epoch-files.ts";
import { isHistoryFile } from "../folders/file-names.ts";
import { readFile, type Folder } from "../folders/folder.ts";
import { isCorruption, type StorageError } from "../storage-error.ts";
import { isQuarantineName, moveAside, type FolderPair } from "./set-aside.ts";

export const MARK_NAME = "quarantined";
const DAMAGED = "quarantine-";
const GIVEN_UP = "given-up-";
const UNPROVEN = "given-up-unproven-";
const PLAN_NAME = "given-up-unproven-next";

/**
 * How many corrupt histories are kept, because a faulty machine produces them without end. A quorum
 * that did not need this disk has replaced each older one. A history that was given up may have
 * writes that no quorum has, so only a user removes it.
 */
const DAMAGED_MAX = 3;

/** Larger than any mark. */
const MARK_BYTES_MAX = 64;

/** Why a history is set aside. */
export interface QuarantineReason extends Partial<Pick<StorageError, "file" | "offset">> {
  readonly message: string;
  /** Whether the history is intact, but superseded by another. @default false */
  readonly isGivenUp?: boolean | undefined;
}

/** The quarantine of one server's directories. */
export class Quarantine {
  unprovenCount = 0;
  readonly #folders: readonly Folder[];
  readonly #home: Folder;
  readonly #logger: Logger;
  #isMarked = false;
  #isGivenUp = false;
  #count = 0;

  constructor({ snapshots, logs }: FolderPair, logger: Logger) {
    this.#home = snapshots;
    this.#folders = snapshots === logs ? [snapshots] : [snapshots, logs];
    this.#logger = logger;
  }

  /** Whether the disk lost its history and no leader has replaced it yet. */
  get isMarked(): boolean {
    return this.#isMarked;
  }

  /** Whether it is marked because of corruption. */
  get isDamaged(): boolean {
    return this.#isMarked && !this.#isGivenUp;
  }

  /** Number of corrupt histories in the directories, for users to examine and remove. */
  get count(): number {
    return this.#count;
  }

  /** Updates `count` from the disk. */
  async recount(): Promise<void> {
    this.#count = (await this.#numbers(DAMAGED)).size;
    this.unprovenCount = (await this.#numbers(UNPROVEN)).size;
  }

  /** Returns the size of the files in all kinds of directories. @throws StorageError */
  async measure(): Promise<number> {
    let bytes = 0;
    for (const parent of this.#folders) {
      for (const folder of (await parent.names())
        .filter(isQuarantineName)
        .map((name) => parent.within(name))) {
        for (const name of await folder.names())
          bytes += await readFile(folder.files, folder.fileOf(name), (opened) => opened.size());
      }
    }
    return bytes;
  }

  /** Durably notes where the files go that the next snapshot replaces. A retry keeps the place. */
  async planUnproven(): Promise<void> {
    if ((await this.#home.names()).includes(PLAN_NAME)) return;
    await this.#home.replaceText(PLAN_NAME, await this.#freeName(UNPROVEN));
  }

  /** Carries out or resumes that move if the snapshot was decided. The server keeps its vote. */
  async finishUnproven(isDecided: boolean): Promise<void> {
    const name = await this.#home.readText(PLAN_NAME, MARK_BYTES_MAX);
    if (name === null) return;
    if (isDecided && isQuarantineName(name)) await this.#keepUnproven(name);
    await this.#home.removeInOrder([PLAN_NAME]);
  }

  async #keepUnproven(name: string): Promise<void> {
    await this.#move(name, (file) => isHistoryFile(file) && /^(?:log|snapshot)\./u.test(file));
    this.#logger.warn("The leader's snapshot may not continue this history: old files set aside", {
      folder: this.#home.fileOf(name),
    });
    await this.recount();
  }

  async #removeOldestDamaged(): Promise<void> {
    const numbers = [...(await this.#numbers(DAMAGED))].sort((left, right) => right - left);
    for (const number of numbers.slice(DAMAGED_MAX)) {
      const paths = this.#folders.map((folder) => folder.fileOf(`${DAMAGED}${number}`));
      this.#logger.warn("Removing the oldest data that was set aside", { folder: paths[0] });
      // A directory that cannot be removed must not stop the server.
      await Promise.allSettled(paths.map((path) => rm(path, { recursive: true })));
    }
  }

  /** Continues a quarantine that the previous process did not finish. */
  async resume(): Promise<void> {
    await this.recount();
    const mark = await this.#readMark();
    if (mark === undefined) return;
    this.#isMarked = true;
    this.#isGivenUp = mark.name.startsWith(GIVEN_UP);
    if (mark.isMoving && isQuarantineName(mark.name)) return this.#moveAll(mark.name);
    for (const folder of this.#folders) await removeHistory(folder);
  }

  /** Moves the whole history aside. Nothing may be written meanwhile. */
  async begin({
    message: reason,
    file,
    offset,
    isGivenUp = false,
  }: QuarantineReason): Promise<void> {
    // Resume a move that a full disk interrupted, or the history would be split in two.
    const mark = await this.#readMark();
    const name = mark?.isMoving ? mark.name : await this.#freeName(isGivenUp ? GIVEN_UP : DAMAGED);
    const folder = this.#home.fileOf(name);
    const next = "resyncing from the leader";
    if (isGivenUp) this.#logger.warn(`Superseded history moved aside: ${next}`, { reason, folder });
    else
      this.#logger.error(`Damaged history moved aside: ${next}`, { file, offset, reason, folder });
    await this.#home.replaceText(MARK_NAME, `moving ${name}\n`);
    this.#isMarked = true;
    this.#isGivenUp = isGivenUp;
    await this.#moveAll(name);
  }

  /** Ends the quarantine, because a leader's whole history is on the disk. */
  async end(): Promise<void> {
    if (!this.#isMarked) return;
    await this.#home.removeInOrder([MARK_NAME]);
    this.#isMarked = false;
    const former = this.#isGivenUp ? "superseded" : "corrupt";
    this.#logger.info(`Replaced the ${former} history with the leader's`);
  }

  async #readMark(): Promise<{ readonly isMoving: boolean; readonly name: string } | undefined> {
    const text = await this.#home.readText(MARK_NAME, MARK_BYTES_MAX);
    if (text === null) return undefined;
    // Releases up to 0.6.0 wrote an unused name before that of a `given-up-<n>`.
    const [state, ...names] = text.trim().split(" ");
    return { isMoving: state === "moving", name: names.at(-1) ?? "" };
  }

  async #freeName(prefix: string): Promise<string> {
    return `${prefix}${Math.max(0, ...(await this.#numbers(prefix))) + 1}`;
  }

  /** Returns the numbers of the existing directories of one kind. */
  async #numbers(prefix: string): Promise<Set<number>> {
    const numbers = new Set<number>();
    for (const folder of this.#folders) {
      for (const name of await folder.names()) {
        if (!isQuarantineName(name) || name.slice(0, name.lastIndexOf("-") + 1) !== prefix)
          continue;
        numbers.add(Number(name.slice(prefix.length)));
      }
    }
    return numbers;
  }

  async #isAcceptedEpochLost(): Promise<boolean> {
    try {
      await readEpochs(this.#home);
      return false;
    } catch (error) {
      if (isCorruption(error)) return error.file === this.#home.fileOf("acceptedEpoch");
      throw error;
    }
  }

  #move(name: string, isMoved: (file: string) => boolean): Promise<void> {
    const snapshots = this.#home;
    const logs = this.#folders.at(-1) ?? this.#home;
    const to = { snapshots: snapshots.within(name), logs: logs.within(name) };
    return moveAside({ from: { snapshots, logs }, to, isMoved });
  }

  async #moveAll(name: string): Promise<void> {
    const isLost = await this.#isAcceptedEpochLost();
    await this.#move(name, (file) => isHistoryFile(file) || (isLost && file === "acceptedEpoch"));
    await this.#home.replaceText(MARK_NAME, `moved ${name}\n`);
    if (!this.#isGivenUp) await this.#removeOldestDamaged();
    await this.recount();
  }
}

async function removeHistory(folder: Folder): Promise<void> {
  const files = (await folder.names()).filter(isHistoryFile);
  for (const file of files) await folder.remove(file);
  if (files.length > 0) await folder.sync();
}
