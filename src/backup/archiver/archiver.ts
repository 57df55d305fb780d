/**
 * Follows an ensemble and archives each transaction. It keeps no state of its own, and continues
 * where the archive ends. If the ensemble no longer has what the archive lacks, a new base begins,
 * and the recovery points in between are a gap.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { extendStreak, hasTimedOut, toError, type Streak } from "../../base/index.ts";
import { ZkError } from "../../client/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { Manifest } from "../archive/manifest-format.ts";
import { describeGap, pointOfBase } from "../archive/recovery-ranges.ts";
import { BackupError } from "../backup-error.ts";
import { FailedBaseError } from "./archive-link.ts";
import { joinHistory, type ArchiverOptions, type Joined } from "./join-history.ts";
import { isPermanent, isUnanswered } from "./permanent-error.ts";
import { LinkRecorder } from "./link-recorder.ts";
import { retryWithin, type Patience } from "./retry-within.ts";
import { LostLinkError } from "./tail-link.ts";

/** Pause between two segments, in ms. */
const SEGMENT_MS = 1000;
const CATCH_UP_MS = 50;
const RETRY_MS = 1000;
/** A buffer without progress is reported after this long, in ms. A request can take minutes. */
const STALL_MS = 40_000;
/** Maximum backoff after failed base backups, in ms. Each costs the leader a full snapshot. */
const BASE_RETRY_MS_MAX = 300_000;

export type ArchiverEvent =
  | { readonly kind: "following"; readonly ensemble: string; readonly from: bigint | null }
  | { readonly kind: "storingBase" }
  | { readonly kind: "base"; readonly ensemble: string; readonly manifest: Manifest }
  | ArchivedEvent
  | { readonly kind: "notice" | "warning"; readonly message: string }
  | ({ readonly kind: "lost"; readonly reason: string } & LossFacts);

interface LossFacts {
  readonly ensemble?: string | undefined;
  /** Whether the store does not take the buffered transactions. */
  readonly isWrite?: true;
}

/** Emitted about once a second, when everything received so far is archived. */
export interface ArchivedEvent {
  readonly kind: "archived";
  readonly zxid: bigint | null;
  /** Time of the last transaction by the leader's clock; null before the first one. */
  readonly timeMs: number | null;
  /** The archive is complete up to this time; null while a catch-up has stored nothing. */
  readonly atMs: number | null;
}

/** The archiver has stopped, and its buffer is lost. */
class DroppedError extends BackupError {}

export interface CreatedBase {
  readonly ensemble: string;
  readonly manifest: Manifest;
  /** Warnings for the user: why a new history has begun, or what is corrupt. */
  readonly notices: readonly string[];
}

/**
 * Writes one base.
 * @param waitMs how long to try again while the store or the members are unreachable.
 * @throws BackupError
 */
export async function createBase(
  options: ArchiverOptions & Pick<Patience, "onWait">,
  waitMs = 0,
  signal?: AbortSignal,
): Promise<CreatedBase> {
  const { link, base, notices } = await retryWithin(
    { ...options, waitMs, signal },
    () => joinHistory(options, { wantsBase: true, signal }).catch(throwLoss),
    isWorthWaiting,
  ).catch((error: unknown) => throwLoss(error instanceof FailedBaseError ? error.cause : error));
  link.close(new Error("the base backup is complete"));
  if (base === null) throw new BackupError("refused", "The leader did not send a snapshot");
  // The base backup is valid without the progress record.
  await new LinkRecorder(link, options.clock, () => undefined).note().catch(() => undefined);
  return { ensemble: link.place.ensemble, manifest: base, notices };
}

/**
 * Archives until `signal` aborts; connects again whenever the connection ends.
 * @throws the last error, if it persists and nothing has been archived since the start;
 * BackupError if it stops with transactions that the store does not take.
 */
export async function runArchiver(
  options: ArchiverOptions,
  signal: AbortSignal,
  onEvent: (event: ArchiverEvent) => void,
): Promise<void> {
  let pauseMs = RETRY_MS;
  // Once is enough: objects may be large, and each election brings a new connection.
  let checksBase = true;
  const intact = new Set<string>();
  let hasWorked = false;
  let failures: Streak | undefined;
  const report = (event: ArchiverEvent): void => {
    hasWorked ||= event.kind === "archived" || event.kind === "base";
    onEvent(event);
  };
  const fail = (error: Error, facts?: LossFacts): void => {
    failures = extendStreak(failures, error.message, options.clock.monotonicMs());
    if (!hasWorked && !signal.aborted && (isPermanent(error) || hasTimedOut(failures))) throw error;
    onEvent({ kind: "lost", reason: error.message, ...facts });
  };
  const onBaseReceived = (): void => onEvent({ kind: "storingBase" });
  while (!signal.aborted) {
    try {
      const how = { wantsBase: false, checksBase, intact, signal, onBaseReceived };
      const joined = await joinHistory(options, how);
      checksBase = false;
      const close = (): void => joined.link.close(new Error("stopped"));
      await follow(joined, { ...options, signal }, report, fail).finally(close);
    } catch (error) {
      if (!(error instanceof Error) || error instanceof DroppedError) throw error;
      if (signal.aborted) return;
      const isBase = error instanceof FailedBaseError;
      if (isBase) fail(toError(error.cause), { ensemble: error.ensemble });
      else fail(error);
      pauseMs = isBase ? Math.min(2 * pauseMs, BASE_RETRY_MS_MAX) : RETRY_MS;
    }
    await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
  }
}

/**
 * Writes what comes to the archive. The buffer may be the last copy, so it outlives the connection
 * until it is stored or `signal` aborts. @throws the reason why the connection has ended.
 */
async function follow(
  { link, base, notices, formerEnd }: Joined,
  { clock, signal }: ArchiverOptions & { readonly signal: AbortSignal },
  onEvent: (event: ArchiverEvent) => void,
  fail: (error: Error, facts: LossFacts) => void,
): Promise<never> {
  const { ensemble } = link.place;
  const notify = (message: string): void => onEvent({ kind: "notice", message });
  const warn = (message: string): void => onEvent({ kind: "warning", message });
  const recorder = new LinkRecorder(link, clock, notify);
  for (const notice of notices) notify(notice);
  if (base !== null) onEvent({ kind: "base", ensemble, manifest: base });
  if (base && formerEnd && base.exactFrom > formerEnd.zxid + 1n)
    warn(describeGap(ensemble, { from: formerEnd, to: pointOfBase(base) }));
  onEvent({ kind: "following", ensemble, from: link.segments.archivedTo });
  const end = new AbortController();
  void link.ended.then(() => end.abort());
  let isUnreachable = false;
  let isBehind = false;
  for (;;) {
    const wake = { signal: isUnreachable ? signal : end.signal };
    await sleep(isBehind ? CATCH_UP_MS : SEGMENT_MS, undefined, wake).catch(() => undefined);
    const hasEnded = end.signal.aborted;
    const isStopped = signal.aborted;
    const liveMs = link.isLive ? clock.wallMs() : null;
    let storedZxid = link.segments.archivedTo;
    const stall = setTimeout(() => {
      const { archivedTo, waitingBytes } = link.segments;
      const isStalled = archivedTo === storedZxid && waitingBytes > 0;
      storedZxid = archivedTo;
      if (!isStalled) {
        stall.refresh();
        return;
      }
      isUnreachable = true;
      onEvent({
        kind: "lost",
        reason: `Still waiting for the store after ${STALL_MS / 1000} s`,
        isWrite: true,
      });
    }, STALL_MS);
    try {
      await recorder.flush().finally(() => clearTimeout(stall));
    } catch (error) {
      [isUnreachable, isBehind] = [true, false];
      fail(toError(error), { isWrite: true });
      if (!isStopped) continue;
      const last = formatHex(link.segments.archivedTo);
      const lines = [
        `The transactions after ${last} could not be stored: ${toError(error).message}`,
        "To avoid a gap, fix the store and restart the archiver promptly",
      ];
      throw new DroppedError("unavailable", lines.join("\n"), { cause: error });
    }
    if (hasEnded) break;
    const zxid = link.segments.archivedTo;
    const timeMs = link.archived?.timeMs ?? null;
    if (isUnreachable) onEvent({ kind: "following", ensemble, from: zxid });
    [isUnreachable, isBehind] = [false, link.resume()];
    onEvent({ kind: "archived", zxid, timeMs, atMs: liveMs ?? timeMs });
  }
  await recorder.note().catch(() => undefined);
  const cause = await link.ended;
  if (!(cause instanceof LostLinkError)) throw cause;
  throw new LostLinkError(`${link.server}: ${cause.message}`, { cause });
}

/** During an election, servers accept no session either. */
function isWorthWaiting(error: unknown): boolean {
  return (
    (error instanceof BackupError && error.code === "refused") ||
    (error instanceof ZkError && error.code === "connectionLoss") ||
    isUnanswered(error)
  );
}

function throwLoss(cause: unknown): never {
  if (!(cause instanceof LostLinkError)) throw toError(cause);
  const lines = [
    `The snapshot transfer was interrupted: ${cause.message}`,
    "The server may have stopped, lost its leader, or dropped a slow reader. See its log and retry",
  ];
  throw new BackupError("refused", lines.join("\n"), { cause });
}
