/** Backups in an archive that the console reads directly: a directory or a bucket. */
import { setTimeout as sleep } from "node:timers/promises";
import type { TargetEnsemble } from "../../admin/index.ts";
import {
  createBase,
  familyOf,
  findProblems,
  findRanges,
  isEncrypted,
  listHistories,
  openArchive,
  runInWorker,
  usableBases,
} from "../../backup/index.ts";
import type {
  ArchiverOptions,
  RecentSearch,
  RecoveryPoint,
  StoreKeys,
} from "../../backup/index.ts";
import type { DeletionSpan, RecoveryTarget } from "../../backup/index.ts";
import { pathAt } from "../../subtree/index.ts";
import { formatHex, isZooKeeperPath } from "../../wire/index.ts";
import type { DeletionList, ArchiveSummary, RecoveryTargetInput } from "../api/backups.ts";
import { ConsoleError } from "../console-error.ts";
import type { Backups, SourceSubtree } from "./backups.ts";
import { queryLiveIdentity, chooseArchive, chooseHistory } from "./choose-archive.ts";
import type { ArchiveChoice, LiveIdentity } from "./choose-archive.ts";
import { listDeletions } from "./list-deletions.ts";
import { inflateLines, parseSubtree } from "./parse-subtree.ts";

export interface ArchiveOptions extends ArchiverOptions {
  /** The location of `store` and its keys, so that a worker thread can reopen it. */
  readonly archive: string;
  readonly keys: StoreKeys;
  /** The archive in the store that the user has named. */
  readonly named: string | undefined;
  readonly target: TargetEnsemble;
  /** The node that the console shows as the root. */
  readonly root: string;
}

/** An archiver writes once a second. */
const CATCH_UP_MS = 1500;
const PROBLEMS_MAX = 3;
const AHEAD =
  "The archive has newer transactions than the servers. " +
  "It belongs to another ensemble, or the servers have lost data.";
const NOT_ENCRYPTED =
  "The archive is not encrypted, and an encrypted backup would lock out archivers without a key. " +
  "Start the console without --identity and --recipient.";

export class ArchiveBackups implements Backups {
  readonly fullRestore: string;
  readonly #options: ArchiveOptions;
  /** The last response of the servers. It still identifies them while they are down. */
  #running: LiveIdentity | undefined;
  /** The archive's last zxid after the previous wait for it to catch up. */
  #stuckAt: bigint | undefined;

  constructor(options: ArchiveOptions) {
    this.#options = options;
    this.fullRestore = `ensemble restore '${options.store.title}' restored --time <time>`;
  }

  readonly describe = async (): Promise<ArchiveSummary> => {
    const { store, clock } = this.#options;
    const { ensemble, warnings, isForeign, zxid } = await this.#choose();
    let contents = await this.#list(ensemble);
    const isBehind = (end?: RecoveryPoint): end is RecoveryPoint =>
      end !== undefined && end.zxid < (zxid ?? 0n);
    // After a quiet hour, one new transaction must not make the archive seem an hour behind.
    if (!isForeign && isBehind(contents.end) && contents.end.zxid !== this.#stuckAt) {
      await sleep(CATCH_UP_MS);
      contents = await this.#list(ensemble);
      this.#stuckAt = contents.end?.zxid;
    }
    const { archive, ranges, end } = contents;
    const unknown =
      (end === undefined && "Nothing is archived") ||
      (isForeign && "The archive belongs to another ensemble") ||
      (zxid === null && "There is no leader, so the latest transaction is unknown");
    const behindMs = isBehind(end) ? Math.max(1, clock.wallMs() - end.timeMs) : 0;
    const isAhead = !isForeign && (await this.#isAhead(end, zxid));
    const problems = findProblems(archive).slice(0, PROBLEMS_MAX);
    return {
      place: store.title,
      archive: end === undefined ? null : ensemble,
      ranges: ranges.map(({ from, to }) => ({ fromMs: from.timeMs, toMs: to.timeMs })),
      bases: usableBases(archive)
        .toReversed()
        .map(({ exactFrom, timeMs, nodeCount, snapshot, log }) => {
          const bytes = snapshot.bytes + (log?.bytes ?? 0);
          return { zxid: formatHex(exactFrom), timeMs, nodeCount, bytes };
        }),
      behindMs: unknown === false ? behindMs : { unknown },
      verifiedMs: archive.verifiedMs,
      warnings:
        end === undefined
          ? await this.#warnOfOtherArchives()
          : [...warnings, ...problems, ...(isAhead ? [AHEAD] : [])],
    };
  };

  readonly backUp = async (): Promise<void> => {
    const { name, ensemble, warnings, isForeign, zxid } = await this.#choose();
    if (isForeign) throw refusal(warnings.join(" "));
    const { end } = await this.#list(ensemble);
    if (await this.#isAhead(end, zxid)) throw refusal(AHEAD);
    if (await this.#wouldBeginEncryption()) throw refusal(NOT_ENCRYPTED);
    await createBase({ ...this.#options, name: familyOf(name) });
  };

  readonly read = async (
    path: string,
    when: RecoveryTargetInput,
    signal: AbortSignal,
  ): Promise<SourceSubtree> => {
    const { store } = this.#options;
    const place = this.#placeOf(path);
    if (isZooKeeperPath(place)) {
      throw new ConsoleError("badInput", `Cannot restore '${path}': it is a reserved path`);
    }
    const request = { ...(await this.#baseRequest()), path: place, target: targetOf(when) };
    const { blocks, warnings } = await runInWorker("export", request, signal);
    return { ...(await parseSubtree(inflateLines(blocks), store.title)), path, warnings };
  };

  readonly findDeletions = async (
    search: RecentSearch,
    signal: AbortSignal,
  ): Promise<DeletionList> => {
    const request = { ...(await this.#baseRequest()), ...search, path: this.#placeOf(search.path) };
    return listDeletions(await runInWorker("deletions", request, signal), this.#options.root);
  };

  /** Returns the path that the archive has for one of the console. */
  #placeOf(path: string): string {
    return pathAt(this.#options.root, path === "/" ? "" : path);
  }

  async #choose(): Promise<
    ArchiveChoice & Pick<LiveIdentity, "zxid"> & { readonly ensemble: string }
  > {
    const { store, target, named, name } = this.#options;
    const running = await queryLiveIdentity(target);
    this.#running = running ?? this.#running;
    if (this.#running === undefined) {
      const message = "Cannot identify the ensemble's archive: no server is reachable";
      throw new ConsoleError("notServing", message);
    }
    const choice = chooseArchive(this.#running.identity, named, name);
    return { ...(await chooseHistory(store, choice, this.#running)), zxid: running?.zxid ?? null };
  }

  async #baseRequest() {
    const { archive, keys } = this.#options;
    return { archive, keys, ensemble: (await this.#choose()).ensemble };
  }

  async #list(ensemble: string) {
    const { store } = this.#options;
    const archive = await openArchive(store, ensemble);
    const ranges = findRanges(archive);
    return { archive, ranges, end: ranges.at(-1)?.to };
  }

  /** Queries the leader again, because the archive may have grown since it reported `zxid`. */
  async #isAhead(end: RecoveryPoint | undefined, zxid: bigint | null): Promise<boolean> {
    if (end === undefined || zxid === null || end.zxid <= zxid) return false;
    return end.zxid > ((await queryLiveIdentity(this.#options.target))?.zxid ?? end.zxid);
  }

  async #wouldBeginEncryption(): Promise<boolean> {
    const { store } = this.#options;
    if (store.encrypts !== true || (await isEncrypted(store))) return false;
    return (await listHistories(store)).names.length > 0;
  }

  async #warnOfOtherArchives(): Promise<string[]> {
    const names = (await listHistories(this.#options.store)).names.map((name) => `'${name}'`);
    if (names.length === 0) return [];
    const advice = "To restore from one of them, start the console with --ensemble and its name.";
    return [`This location has only other archives: ${names.join(", ")}. ${advice}`];
  }
}

function targetOf(when: RecoveryTargetInput): RecoveryTarget | DeletionSpan {
  if (when.kind === "deletion") return { first: BigInt(when.zxid), last: BigInt(when.lastZxid) };
  return "zxid" in when ? { ...when, zxid: BigInt(when.zxid) } : when;
}

function refusal(reason: string): ConsoleError {
  return new ConsoleError("conflict", `No backup was made. ${reason}`);
}
