/**
 * Reconciles the target with the source, many paths at a time. A visit reads one relative path on
 * both sides, takes one step, and returns the paths to visit next. So parents are created before
 * their children and deleted after them, in whatever order the visits begin.
 */
import { ZkError, hasCode } from "../../client/index.ts";
import { ReadBacklog } from "../../recipes/index.ts";
import { isSameAcl, openAcl } from "../../wire/index.ts";
import { pathAt, parentPlace } from "../subtree-format.ts";
import { Interruption, MirrorError } from "./mirror-error.ts";
import type { MirrorOptions } from "./mirror-options.ts";
import type { MirrorStatus } from "./mirror-status.ts";
import type { PairReader } from "./pair-reader.ts";
import { planStep, type Pair, type Plan, type Step } from "./plan-step.ts";
import type { Problem } from "./state-format.ts";
import type { TargetWriter } from "./target-writer.ts";

/** Errors that concern one node. The mirror reports them and copies the other nodes. */
const refusals = [
  "noAuth",
  "invalidAcl",
  "badArguments",
  "quotaExceeded",
  "noChildrenForEphemerals",
] as const;

export interface CopierParts {
  readonly reader: PairReader;
  readonly writer: TargetWriter;
  readonly status: MirrorStatus;
  readonly options: MirrorOptions;
  /** Ends the work. The copier aborts it with any error that concerns more than one node. */
  readonly ending: AbortController;
}

/** What the replay has done at a relative path since a visit to it began. */
interface Visit {
  replay: "none" | "begun" | "done";
}

export class Copier {
  /**
   * Set while a replay runs. It resolves when the replay has passed all that was read so far, so
   * that the copier never writes a part of a transaction ahead of it.
   */
  awaitReplay: (() => Promise<void>) | undefined;
  readonly #visits = new Map<string, Visit>();
  /** Paths whose copy may have a stale ACL, each with a token for the latest invalidation. */
  readonly #doubted = new Map<string, object>();
  readonly #parts: CopierParts;
  readonly #backlog = this.#backlogOf((place) => {
    const visit: Visit = { replay: "none" };
    this.#visits.set(place, visit);
    return this.#visit(place, visit).finally(() => this.#visits.delete(place));
  });
  /** Paths whose next visit is recursive. */
  readonly #deep = new Set([""]);
  /** Paths that could not be created, by the parent that they wait for. */
  readonly #orphans = new Map<string, Set<string>>();

  /** Begins to visit all paths. */
  constructor(parts: CopierParts) {
    this.#parts = parts;
    for (const place of ["", ...parts.status.troubledPlaces()]) this.add(place);
  }

  /** @param isDoubted whether the replay must leave the relative path alone until it is visited. */
  add(place: string, isDoubted = false): void {
    if (!this.#parts.reader.covers(place)) return;
    if (isDoubted) this.#doubted.set(place, {});
    this.#backlog.add(place, false);
  }

  /** Makes the next visit to a path recursive. */
  deepen(place: string): void {
    this.#deep.add(place);
  }

  doubts(place: string): boolean {
    return this.#doubted.has(place);
  }

  replaying(place: string): void {
    const visit = this.#visits.get(place);
    if (visit?.replay === "none") visit.replay = "begun";
  }

  replayed(place: string): void {
    const visit = this.#visits.get(place);
    if (visit !== undefined) visit.replay = "done";
  }

  /** Resolves when all paths that were added before the call are dealt with. */
  async settled(): Promise<void> {
    await this.#backlog.settled();
    this.#parts.ending.signal.throwIfAborted();
  }

  /** Finds changes that have no events. It has its own backlog, so that events do not wait. */
  async rescan(): Promise<void> {
    const { reader, status } = this.#parts;
    for (const place of status.troubledPlaces()) this.add(place);
    const scan = this.#backlogOf(async (place) => {
      const pair = await reader.read(place);
      if (typeof pair === "string") {
        this.add(place);
        return [];
      }
      const { step, conflict } = this.plan(place, pair);
      if (step !== undefined || conflict !== undefined) this.add(place);
      return pair.copy === null ? [] : reader.children(place, pair);
    });
    scan.add("", false);
    await scan.settled();
  }

  #backlogOf(visit: (place: string) => Promise<string[]>): ReadBacklog {
    return new ReadBacklog(async (place) => {
      const { ending } = this.#parts;
      try {
        return ending.signal.aborted ? [] : await visit(place);
      } catch (error) {
        ending.abort(error);
        return [];
      }
    });
  }

  async #visit(place: string, visit: Visit): Promise<string[]> {
    const { reader } = this.#parts;
    const isDeep = this.#deep.delete(place);
    const orphans = this.#orphans.get(place) ?? [];
    this.#orphans.delete(place);
    const doubt = this.#doubted.get(place);
    const pair = await reader.read(place);
    if (typeof pair === "string") {
      this.#report(place, "unreadable", pair);
      return [];
    }
    const { step, conflict } = this.plan(place, pair);
    if (step !== undefined || conflict !== undefined) await this.awaitReplay?.();
    const { next, hasCopy } =
      visit.replay === "done"
        ? { next: [], hasCopy: true }
        : await this.#follow(place, pair, visit);
    const isSettled = !next.includes(place) && this.#doubted.get(place) === doubt;
    if (isSettled) this.#doubted.delete(place);
    if (!hasCopy) return next;
    const children = isDeep || pair.copy === null ? await reader.children(place, pair) : [];
    for (const child of children) this.#deep.add(child);
    return [...next, ...orphans, ...children];
  }

  plan(place: string, pair: Pair): Plan {
    const { target, onConflict } = this.#parts.options;
    if (place === "" && pair.original === null) throw new Interruption("The source was deleted");
    return pathAt(target.root, place) === "/" ? {} : planStep(pair, onConflict);
  }

  /** Follows the plan for a relative path. Returns the paths to visit because of it. */
  async #follow(
    place: string,
    pair: Pair,
    visit: Visit,
  ): Promise<{ next: string[]; hasCopy: boolean }> {
    const { reader, writer, status, options } = this.#parts;
    const { original, copy, receipt } = pair;
    const { step, conflict } = this.plan(place, pair);
    if (step !== undefined) {
      try {
        await writer.carryOut(place, step, receipt !== null);
      } catch (error) {
        return { next: this.#afterFailure(place, step, error), hasCopy: copy !== null };
      }
      status.wrote(step.type, pathAt(options.target.root, place), conflict);
      // The replay may have looked at the target before this write.
      if (visit.replay !== "none") this.add(place);
    } else if (conflict !== undefined) {
      this.#report(place, "conflict", conflict);
      return { next: [], hasCopy: true };
    }
    status.solved(place);
    if (original === null) {
      const hasCopy = copy !== null && step === undefined;
      return { next: hasCopy ? [] : [parentPlace(place)], hasCopy };
    }
    // A new copy may have inherited an ACL.
    const mayInherit = reader.allowsOpen && isSameAcl(original.acl, openAcl);
    const needsMore =
      step !== undefined && (copy ? !isSameAcl(original.acl, copy.acl) : mayInherit);
    return { next: needsMore ? [place] : [], hasCopy: true };
  }

  #afterFailure(place: string, step: Step, error: unknown): string[] {
    if (step.type === "create" && hasCode(error, "noNode")) {
      if (place === "") throw new Interruption("The parent of the target was deleted");
      const parent = parentPlace(place);
      this.#orphans.set(parent, (this.#orphans.get(parent) ?? new Set<string>()).add(place));
      return [parent];
    }
    if (hasCode(error, "noNode", "nodeExists", "badVersion", "notEmpty")) {
      this.#deep.add(place);
      return [place];
    }
    if (!(error instanceof ZkError) || !hasCode(error, ...refusals)) throw error;
    this.#report(place, "refused", error.message);
    return [];
  }

  #report(place: string, kind: Problem["kind"], reason: string): void {
    const { status, options, ending } = this.#parts;
    // After the end of the run, a late read may see the writes of another process.
    ending.signal.throwIfAborted();
    const path = pathAt(options.target.root, place);
    this.#doubted.set(place, {});
    status.found(place, { kind, path, reason });
    if (kind === "conflict" && options.onConflict === "fail") {
      throw new MirrorError("conflict", `Conflict at '${path}' of the target: ${reason}`);
    }
  }
}
