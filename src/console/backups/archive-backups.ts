/** Backups in an archive that the console reads directly: a directory or a bucket. */
import { setTimeout as sleep } from "node:timers/promises";
import type { AskedEnsemble } from "../../admin/index.ts";
import {
  createBase,
  familyOf,
  findProblems,
  findRanges,
  isEncrypted,
  listHistories,
  openArchive,
  runApart,
  usableBases,
} from "../../backup/index.ts";
import type { ArchiverOptions, Moment, StoreKeys } from "../../backup/index.ts";
import { pathAt, placeIn, type Subtree } from "../../subtree/index.ts";
import { formatHex, isZooKeeperPath } from "../../wire/index.ts";
import type { DeletionView, Holdings, When } from "../api/backups.ts";
import { ConsoleError } from "../console-error.ts";
import type { Backups } from "./backups.ts";
import { askRunning, chooseArchive, chooseHistory } from "./choose-archive.ts";
import type { Choice, Running } from "./choose-archive.ts";
import { parseSubtree } from "./parse-subtree.ts";

export interface ArchiveOptions extends ArchiverOptions {
  /** The location of `store` and its keys, so that a worker thread can reopen it. */
  readonly archive: string;
  readonly keys: StoreKeys;
  /** The archive in the store that the user has named. */
  readonly named: string | undefined;
  readonly target: AskedEnsemble;
  /** The node that the console shows as the root. */
  readonly root: string;
}

/** An archiver writes once a second. */
const CATCH_UP_MS = 1500;
const PROBLEMS_MAX = 3;
const AHEAD =
  "The archive has newer transactions than the servers. " +
  "It belongs to another ensemble, or the servers have lost data.";
const PLAIN =
  "The archive is not encrypted, and an encrypted backup would lock out archivers without a key. " +
  "Start the console without --identity and --recipient.";

export class ArchiveBackups implements Backups {
  readonly fullRestore: string;
  readonly #options: ArchiveOptions;
  /** The last response of the servers. It still identifies them while they are down. */
  #running: Running | undefined;
  /** The archive's last zxid after the previous wait for it to catch up. */
  #stuckAt: bigint | undefined;

  constructor(options: ArchiveOptions) {
    this.#options = options;
    this.fullRestore = `ensemble restore '${options.store.title}' restored --time <time>`;
  }

  readonly describe = async (): Promise<Holdings> => {
    const { store, clock } = this.#options;
    const { ensemble, warnings, isForeign, zxid } = await this.#choose();
    let held = await this.#list(ensemble);
    const lacks = (end?: Moment): end is Moment => end !== undefined && end.zxid < (zxid ?? 0n);
    // After a quiet hour, one new transaction must not make the archive seem an hour behind.
    if (!isForeign && lacks(held.end) && held.end.zxid !== this.#stuckAt) {
      await sleep(CATCH_UP_MS);
      held = await this.#list(ensemble);
      this.#stuckAt = held.end?.zxid;
    }
    const { archive, ranges, end } = held;
    const unknown =
      (end === undefined && "Nothing is archived") ||
      (isForeign && "The archive belongs to another ensemble") ||
      (zxid === null && "There is no leader, so the latest transaction is unknown");
    const behindMs = lacks(end) ? Math.max(1, clock.wallMs() - end.timeMs) : 0;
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
          ? await this.#others()
          : [...warnings, ...problems, ...(isAhead ? [AHEAD] : [])],
    };
  };

  readonly backUp = async (): Promise<void> => {
    const { name, ensemble, warnings, isForeign, zxid } = await this.#choose();
    if (isForeign) throw refusal(warnings.join(" "));
    const { end } = await this.#list(ensemble);
    if (await this.#isAhead(end, zxid)) throw refusal(AHEAD);
    if (await this.#wouldBeginEncryption()) throw refusal(PLAIN);
    await createBase({ ...this.#options, name: familyOf(name) });
  };

  readonly read = async (path: string, when: When, signal: AbortSignal): Promise<Subtree> => {
    const { root, store } = this.#options;
    const place = pathAt(root, path === "/" ? "" : path);
    if (isZooKeeperPath(place)) {
      throw new ConsoleError("badInput", `Cannot restore '${path}': it is a reserved path`);
    }
    const target = "zxid" in when ? { ...when, zxid: BigInt(when.zxid) } : when;
    const order = {
      ...(await this.#order()),
      path: place,
      target,
    };
    return { ...(await parseSubtree(await runApart("export", order, signal), store.title)), path };
  };

  readonly findDeletions = async (
    signal: AbortSignal,
    withinMs: number,
  ): Promise<DeletionView[]> => {
    const order = { ...(await this.#order()), path: this.#options.root, withinMs };
    const found = await runApart("deletions", order, signal);
    return found.map(({ root, nodeCount, session, zxid, timeMs }) => {
      const path = pathAt("/", placeIn(order.path, root) ?? "");
      return { path, nodeCount, session: formatHex(session), zxid: formatHex(zxid), timeMs };
    });
  };

  async #choose(): Promise<Choice & Pick<Running, "zxid"> & { readonly ensemble: string }> {
    const { store, target, named, name } = this.#options;
    const running = await askRunning(target);
    this.#running = running ?? this.#running;
    if (this.#running === undefined) {
      const message = "Cannot identify the ensemble's archive: no server is reachable";
      throw new ConsoleError("notServing", message);
    }
    const choice = chooseArchive(this.#running.identity, named, name);
    return { ...(await chooseHistory(store, choice, this.#running)), zxid: running?.zxid ?? null };
  }

  async #order() {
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
  async #isAhead(end: Moment | undefined, zxid: bigint | null): Promise<boolean> {
    if (end === undefined || zxid === null || end.zxid <= zxid) return false;
    return end.zxid > ((await askRunning(this.#options.target))?.zxid ?? end.zxid);
  }

  async #wouldBeginEncryption(): Promise<boolean> {
    const { store } = this.#options;
    if (store.encrypts !== true || (await isEncrypted(store))) return false;
    return (await listHistories(store)).names.length > 0;
  }

  async #others(): Promise<string[]> {
    const names = (await listHistories(this.#options.store)).names.map((name) => `'${name}'`);
    if (names.length === 0) return [];
    const advice = "To restore from one of them, start the console with --ensemble and its name.";
    return [`This location has only other archives: ${names.join(", ")}. ${advice}`];
  }
}

function refusal(reason: string): ConsoleError {
  return new ConsoleError("conflict", `No backup was made. ${reason}`);
}
