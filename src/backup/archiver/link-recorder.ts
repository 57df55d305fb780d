/** Flushes a connection's transactions, records progress, and checks the archive's tail. */
import { toError, type Clock } from "../../base/index.ts";
import { zxidEpoch } from "../../wire/index.ts";
import { findFork } from "../archive/find-fork.ts";
import { PeriodicListing } from "../archive/periodic-listing.ts";
import { originOf } from "../archive/origin.ts";
import { findRanges } from "../archive/recovery-ranges.ts";
import { listProgress, removeOldProgress, writeProgress } from "../archive/progress-records.ts";
import type { ArchiveLink } from "./archive-link.ts";

/** Pause between two rounds of notes and removals, in ms. */
const ROUND_MS = 60_000;
/** A step is reported after this many failed rounds in a row. Each round retries it. */
const FAILURES_MAX = 3;
/** The interval between progress records grows by a round per this many undeleted ones. */
const NOTES_PER_ROUND = 500;

const FAILURES = {
  note: "Cannot record the archiver's progress",
  oldNotes: "Cannot delete outdated progress records",
  oldSegments: "Segment merging is paused until objects can be deleted",
};

/** Rounds between checks that the last archived transaction is still restorable. */
const ROUNDS_PER_CHECK = 5;

const SHARED = "Another ensemble writes to this history";
const BROKEN = "The archive is missing objects required for its latest recovery point";

export class LinkRecorder {
  readonly #link: ArchiveLink;
  readonly #clock: Clock;
  readonly #listing = new PeriodicListing();
  readonly #notify: (message: string) => void;
  #roundMs: number;
  #roundCount = 0;
  readonly #failures = { note: 0, oldNotes: 0, oldSegments: 0 };
  #noteCount = 0;
  /** The name of its own last stored note. */
  #noteName = "";
  /** What the link knew in the last round. */
  #quiet: ArchiveLink["quiet"] = null;
  /** The zxid of its own last note. */
  #ownZxid = 0n;
  /** The zxid of the highest note of anybody in the last round. */
  #notedZxid = 0n;

  /** @param link one that is ready. */
  constructor(link: ArchiveLink, clock: Clock, notify: (message: string) => void) {
    this.#link = link;
    this.#clock = clock;
    this.#notify = notify;
    this.#roundMs = clock.monotonicMs();
  }

  /** Writes all that has arrived. Calls must not overlap. @throws if the store does not take it. */
  async flush(): Promise<void> {
    const { segments } = this.#link;
    await segments.flush().finally(async () => {
      // Merging without deleting would fill the store. A restore test merges what is left out here.
      if (this.#failures.oldSegments >= FAILURES_MAX) segments.recent.forget();
      else await segments.recent.merge().catch(() => undefined);
    });
    if (this.#clock.monotonicMs() - this.#roundMs < ROUND_MS) return;
    this.#roundMs = this.#clock.monotonicMs();
    this.#roundCount += 1;
    // The next connection proves the history again, and asks for what is missing.
    const problem = await this.#findProblem().catch(() => null);
    if (problem !== null) this.#link.close(new Error(problem));
    else await this.#cleanUp();
  }

  /** Notes in the archive how far it is complete. */
  async note(): Promise<void> {
    const { store, ensemble } = this.#link.place;
    await this.#writeNote();
    await removeOldProgress(store, ensemble, this.#noteName);
  }

  async #writeNote(): Promise<void> {
    const { archived, quiet, place, leader } = this.#link;
    const before = this.#quiet;
    this.#quiet = quiet;
    if (archived === null) return;
    // A leader keeps pinging briefly after losing its quorum, so trust only an earlier PING.
    const isQuiet = before?.zxid === archived.zxid && quiet !== before;
    const note = { ...archived, untilMs: isQuiet ? before.untilMs : archived.timeMs };
    this.#ownZxid = note.zxid;
    this.#noteName = await writeProgress(place.store, place.ensemble, note, originOf(leader));
  }

  async #cleanUp(): Promise<void> {
    const { store, ensemble } = this.#link.place;
    const interval = 1 + Math.floor(this.#noteCount / NOTES_PER_ROUND);
    if (this.#roundCount % interval === 0) await this.#track("note", this.#writeNote());
    await this.#track("oldNotes", removeOldProgress(store, ensemble, this.#noteName));
    await this.#track("oldSegments", this.#link.segments.recent.removeReplaced());
  }

  async #track(step: keyof typeof FAILURES, work: Promise<void>): Promise<void> {
    try {
      await work;
      this.#failures[step] = 0;
    } catch (error) {
      if (++this.#failures[step] !== FAILURES_MAX) return;
      this.#notify(`${FAILURES[step]}: ${toError(error).message}`);
    }
  }

  /** Returns why this connection must not continue; null if it may. */
  async #findProblem(): Promise<string | null> {
    const { place, leader, segments } = this.#link;
    const { store, ensemble, lineage } = place;
    // A cloned ensemble shows up first in the progress records: another archiver of this ensemble
    // would not stay ahead for a whole round.
    const isCaughtUp = segments.archivedTo >= lineage.follows;
    if (isCaughtUp && this.#notedZxid > segments.archivedTo) return SHARED;
    const notes = await listProgress(store, ensemble);
    this.#noteCount = notes.length;
    this.#notedZxid = notes.at(-1)?.zxid ?? 0n;
    if (zxidEpoch(this.#notedZxid) > leader.epoch) return SHARED;
    const isAlone = notes.every(({ zxid }) => zxid === this.#ownZxid || zxid <= lineage.follows);
    if (this.#roundCount % ROUNDS_PER_CHECK !== 0 && isAlone) return null;
    const archive = await this.#listing.open(store, ensemble, { from: { kind: "latest" } });
    if (findFork(archive) !== null) return SHARED;
    return findRanges(archive).some(({ to }) => to.zxid >= segments.archivedTo) ? null : BROKEN;
  }
}
