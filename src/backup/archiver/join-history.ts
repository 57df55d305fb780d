/** Finds the history that an ensemble continues, or begins a new one, and follows the leader. */
import { messageOf, type Clock } from "../../base/index.ts";
import {
  latestTimeUpTo,
  withBadObjects,
  type Archive,
  type BadObject,
} from "../archive/archive.ts";
import { claimHistory, membersOfFamily } from "../archive/histories.ts";
import { isKeyMissing } from "../archive/log-content.ts";
import type { Manifest } from "../archive/manifest-format.ts";
import { scanArchive } from "../archive/open-archive.ts";
import { originOf } from "../archive/origin.ts";
import { checkBase } from "../archive/read-base.ts";
import { readSegments } from "../archive/read-logs.ts";
import { chainFrom, findRanges, usableBases } from "../archive/recovery-ranges.ts";
import { lastObjects } from "../archive/segment-packs.ts";
import { isUnavailable, requireAvailable } from "../archive/store-failures.ts";
import { recordSuccession, type Succession } from "../archive/succession.ts";
import { BackupError } from "../backup-error.ts";
import { describeBadObjects } from "../point-in-time/unrestorable-error.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { ArchiveLink, LogUnavailableError, OtherHistoryError } from "./archive-link.ts";
import type { ArchivePosition, LinkDeps } from "./archive-link.ts";
import type { EnsembleSource, Leader, OpenTail } from "./ensemble-source.ts";
import { findPlaintextProblem, hasArchive } from "./plaintext-consent.ts";
import { evaluateByLog, evaluateBySnapshot, readCandidate, readEarlier } from "./prove-history.ts";
import { findResumeZxid, type Candidate } from "./prove-history.ts";

export interface ArchiverOptions {
  readonly store: ArchiveStore;
  /** Name in the archive for an ensemble without an `ensemble.id` of its own. */
  readonly name: string;
  readonly source: EnsembleSource;
  readonly clock: Clock;
  /** A history, and then those that it continues. Ignored while another history is written. */
  readonly continues?: readonly string[] | undefined;
  /** The last transaction that some of those had when they were restored. */
  readonly restoredTo?: Succession["ends"];
  /** Whether an ensemble that is encrypted at rest may get a plaintext archive. @default false */
  readonly allowsPlaintext?: boolean | undefined;
}

export interface Joined {
  readonly link: ArchiveLink;
  /** Null if the log is continued. */
  readonly base: Manifest | null;
  /** Warnings for the user: why a new history has begun, or what is corrupt. */
  readonly notices: readonly string[];
  /** The latest recovery point before this connection, unless the history is new. */
  readonly formerEnd?: RecoveryPoint | undefined;
}

export interface JoinOptions extends Pick<LinkDeps, "onBaseReceived"> {
  /** Whether to take a base backup also where the log could be continued. */
  readonly wantsBase: boolean;
  /** Whether to read the newest base backup before the log is continued. @default false */
  readonly checksBase?: boolean;
  /** The newest segments that former calls have found intact, by name. The call updates it. */
  readonly intact?: Set<string>;
  readonly signal?: AbortSignal | undefined;
}

/** Number of recent segments verified before resuming. Restore tests verify the others. */
const CHECKED_MAX = 128;

/** Maximum number of rejected histories to report. */
const REASONS_MAX = 3;

/** @throws BackupError, ZkError, FileError or FailedBaseError */
export async function joinHistory(options: ArchiverOptions, how: JoinOptions): Promise<Joined> {
  const { store, source, clock } = options;
  // List first, so that the leader is not contacted while the store is unreachable.
  const folders = await store.listFolders();
  const connections = new Connections(source, how.signal);
  // The leader would time out during a long listing, so each query uses a new connection.
  const leader = await connections.findLeader();
  const name = leader.ensembleId ?? options.name;
  const family = membersOfFamily(folders, name);
  const plaintext = findPlaintextProblem(options);
  const warnings = plaintext === null ? [] : [plaintext];
  const open = (): Promise<OpenTail> => connections.open();
  const follow = async (
    place: Omit<ArchivePosition, "store">,
    notices: string[],
  ): Promise<Joined> => {
    notices.push(...(await recordLineage(options, place.ensemble)));
    const tools = { clock, touch: () => source.touch(), onBaseReceived: how.onBaseReceived };
    const link = new ArchiveLink(await open(), { store, ...place }, tools);
    return { link, base: await link.ready, notices: [...warnings, ...notices] };
  };
  const { candidates, taken, failure } = await readCandidates(store, family, leader);
  const reasons: string[] = [];
  for (const candidate of candidates) {
    try {
      const verdict = await evaluateByLog(candidate, leader, open);
      if (typeof verdict !== "string") throw new OtherHistoryError(verdict.reason);
      const isProven = verdict === "same";
      // Without the leader's log, waiting for access would save no transaction.
      const { denied } = candidate;
      if (denied !== undefined) throw isProven ? denied : new OtherHistoryError(denied.message);
      const continuesLog = isProven && !how.wantsBase;
      const found = continuesLog ? await checkEnd(store, candidate.archive, how) : [];
      // An object that could not be checked is reported, but neither replaced nor waited for.
      const corrupt = found.filter(({ error }) => !isUnavailable(error));
      const archive = withBadObjects(candidate.archive, corrupt);
      requireAvailable(archive.damage.values(), usableBases(archive).at(-1)?.zxid);
      const lastZxid = continuesLog ? await findResumeZxid(archive, open) : null;
      const place = findPosition({ ...candidate, archive }, leader, lastZxid);
      const notices = describeBadObjects(withBadObjects(archive, found).damage.values());
      const proof = isProven ? {} : { proof: await prepareProof(store, candidate, leader) };
      const formerEnd = findRanges(archive).at(-1)?.to;
      const requiresLog = lastZxid !== null && lastZxid !== formerEnd?.zxid;
      const joined = await follow({ ...place, ...proof, requiresLog }, notices).catch(
        (error: unknown) => {
          // This connection may have reached another member, with a shorter log.
          if (!(error instanceof LogUnavailableError)) throw error;
          return follow({ ...place, lastZxid: formerEnd?.zxid ?? null }, notices);
        },
      );
      return { ...joined, formerEnd };
    } catch (error) {
      if (!(error instanceof OtherHistoryError)) throw error;
      reasons.push(`Cannot continue history '${candidate.archive.ensemble}'. ${error.message}`);
    }
  }
  if (failure !== null) throw failure;
  if (plaintext !== null && !(await hasArchive(options, folders, leader)))
    throw new BackupError("usage", plaintext);
  const origin = originOf(leader);
  const ensemble = await claimHistory(store, name, origin, taken);
  const notices =
    reasons.length === 0
      ? []
      : [...reasons.slice(0, REASONS_MAX), `Starting history '${ensemble}'`];
  // Without a record, its znodes would make it look like the successor of the others.
  if (reasons.length > 0) notices.push(...(await recordLineage(options, ensemble, true)));
  return follow(
    { ensemble, lastZxid: null, lineage: { origin, follows: 0n, latestMs: 0 } },
    notices,
  );
}

/** Records what a history continues. Returns a warning if that fails. */
async function recordLineage(
  options: ArchiverOptions,
  ensemble: string,
  isFork = false,
): Promise<string[]> {
  const { store, clock, continues: [successor, ...named] = [], restoredTo } = options;
  if (successor !== ensemble && !isFork) return [];
  const earlier = successor === ensemble ? named : [];
  return recordSuccession(store, ensemble, { earlier, restoredTo }, clock.wallMs()).then(
    () => [],
    (error: unknown) => [`Cannot record what '${ensemble}' continues: ${messageOf(error)}`],
  );
}

/**
 * Returns the histories in the order of their likelihood, and the directories that are not free. It
 * stops at a transient failure or a failed listing, which matters only if no newer history matches.
 */
async function readCandidates(
  store: ArchiveStore,
  folders: readonly string[],
  { historyId }: Leader,
): Promise<{ candidates: Candidate[]; taken: string[]; failure: Error | null }> {
  const taken: string[] = [];
  const candidates: Candidate[] = [];
  let failure: Error | null = null;
  try {
    for (const folder of folders.toReversed()) {
      const archive = await scanArchive(store, folder, { from: { kind: "latest" } });
      const candidate = await readCandidate(store, archive);
      if (candidate !== null) candidates.push(candidate);
      if (candidate !== null || archive.damage.size > 0) taken.push(folder);
    }
  } catch (error) {
    if (!isUnavailable(error)) throw error;
    failure = error;
  }
  // An unreadable origin may be the leader's, so no older history goes before it.
  if (candidates.some(({ denied }) => denied !== undefined)) return { candidates, taken, failure };
  const rank = ({ origin }: Candidate): number => Number(origin.historyId === historyId);
  return { candidates: candidates.sort((left, right) => rank(right) - rank(left)), taken, failure };
}

function findPosition(
  { archive, end }: Candidate,
  leader: Leader,
  lastZxid: bigint | null,
): Omit<ArchivePosition, "store"> {
  const latestMs = latestTimeUpTo(archive, end.zxid);
  const lineage = { origin: originOf(leader), follows: end.zxid, latestMs };
  return { ensemble: archive.ensemble, lastZxid, lineage, damaged: new Set(archive.damage.keys()) };
}

async function prepareProof(
  store: ArchiveStore,
  candidate: Candidate,
  leader: Leader,
): Promise<NonNullable<ArchivePosition["proof"]>> {
  const earlier = await readEarlier(store, candidate);
  return { earlier, evaluate: (stamps) => evaluateBySnapshot(candidate, earlier, leader, stamps) };
}

/** Returns those of the newest objects that fail. */
async function checkEnd(
  store: ArchiveStore,
  archive: Archive,
  how: JoinOptions,
): Promise<BadObject[]> {
  const base = usableBases(archive).at(-1);
  const newest =
    base === undefined ? [] : lastObjects(chainFrom(archive, base.exactFrom), CHECKED_MAX);
  const parts = base !== undefined && how.checksBase === true ? await checkBase(store, base) : [];
  const found = parts.filter(({ error }) => !isKeyMissing(error));
  const { intact = new Set<string>() } = how;
  const names = new Set(newest.map(({ name }) => name));
  for (const name of intact) if (!names.has(name)) intact.delete(name);
  const unread = newest.filter(({ name }) => !intact.has(name));
  for await (const { segment, error } of readSegments(store, unread)) {
    if (error === null) intact.add(segment.name);
    // Another archiver may have merged it meanwhile.
    if (error === null || (error instanceof BackupError && error.code === "not-found")) continue;
    if (isKeyMissing(error)) break;
    found.push({ name: segment.name, zxid: segment.first.zxid, error });
  }
  return found;
}

/** Connections to one leader. What was proven of it does not hold for another. */
class Connections {
  readonly #source: EnsembleSource;
  readonly #signal: AbortSignal | undefined;
  #leader: Leader | undefined;

  constructor(source: EnsembleSource, signal: AbortSignal | undefined) {
    this.#source = source;
    this.#signal = signal;
  }

  async findLeader(): Promise<Leader> {
    const tail = await this.open();
    tail.close(new Error("the leader is known"));
    await tail.ended;
    return tail.leader;
  }

  /** The connection ends when the signal aborts. */
  async open(): Promise<OpenTail> {
    const signal = this.#signal;
    const tail = await this.#source.open();
    const stop = (): void => tail.close(new Error("stopped"));
    signal?.addEventListener("abort", stop);
    void tail.ended.then(() => signal?.removeEventListener("abort", stop));
    const { epoch, ensembleId, historyId } = (this.#leader ??= tail.leader);
    const { leader } = tail;
    const isSame =
      leader.epoch === epoch && leader.ensembleId === ensembleId && leader.historyId === historyId;
    if (isSame && signal?.aborted !== true) return tail;
    stop();
    throw new BackupError("refused", "The leader changed while the archiver was connecting");
  }
}
