/**
 * Reconciles the target with the source, many paths at a time. A visit reads one relative path on
 * both sides, takes one step, and returns the paths to visit next. So parents are created before
 * their children and deleted after them, in whatever order the visits begin.
 */
import { ZkError, hasCode } from "../../client/index.ts";
import { ReadBacklog } from "../../recipes/index.ts";
import { isSameAcl, openAcl } from "../../wire/index.ts";
import { pathAt } from "../subtree-format.ts";
import { parentSubpath } from "../subtree-table.ts";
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
  readonly #stale = new Map<string, object>();
  readonly #parts: CopierParts;
  readonly #backlog = this.#backlogOf((subpath, done) => {
    const visit: Visit = { replay: "none" };
    this.#visits.set(subpath, visit);
    return this.#visit(subpath, visit, done).finally(() => this.#visits.delete(subpath));
  });
  /** Paths whose next visit is recursive. */
  readonly #deep = new Set([""]);
  /** Paths that could not be created, by the parent that they wait for. */
  readonly #orphans = new Map<string, Set<string>>();

  /** Begins to visit all paths. */
  constructor(parts: CopierParts) {
    this.#parts = parts;
    for (const subpath of ["", ...parts.status.problemPaths()]) this.add(subpath);
  }

  /** @param markStale whether the replay must leave the relative path alone until it is visited. */
  add(subpath: string, markStale = false): void {
    if (!this.#parts.reader.covers(subpath)) return;
    if (markStale) this.#stale.set(subpath, {});
    this.#backlog.add(subpath, false);
  }

  /** Makes the next visit to a path recursive. */
  markRecursive(subpath: string): void {
    this.#deep.add(subpath);
  }

  isStale(subpath: string): boolean {
    return this.#stale.has(subpath);
  }

  replaying(subpath: string): void {
    const visit = this.#visits.get(subpath);
    if (visit?.replay === "none") visit.replay = "begun";
  }

  replayed(subpath: string): void {
    const visit = this.#visits.get(subpath);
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
    for (const subpath of status.problemPaths()) this.add(subpath);
    const scan = this.#backlogOf(async (subpath, done) => {
      const pair = await reader.read(subpath, done);
      if (typeof pair === "string") {
        this.add(subpath);
        return [];
      }
      const { step, conflict } = this.plan(subpath, pair);
      if (step !== undefined || conflict !== undefined) this.add(subpath);
      return pair.copy === null ? [] : reader.children(subpath, pair);
    });
    scan.add("", false);
    await scan.settled();
  }

  #backlogOf(
    visit: (subpath: string, done: Promise<void>) => Promise<Iterable<string>>,
  ): ReadBacklog {
    return new ReadBacklog(async (subpath) => {
      const { ending } = this.#parts;
      const done = Promise.withResolvers<undefined>();
      try {
        return ending.signal.aborted ? [] : await visit(subpath, done.promise);
      } catch (error) {
        ending.abort(error);
        return [];
      } finally {
        done.resolve(undefined);
      }
    });
  }

  async #visit(subpath: string, visit: Visit, done: Promise<void>): Promise<Iterable<string>> {
    const { reader } = this.#parts;
    const isDeep = this.#deep.delete(subpath);
    const orphans = this.#orphans.get(subpath) ?? [];
    this.#orphans.delete(subpath);
    const staleToken = this.#stale.get(subpath);
    const pair = await reader.read(subpath, done);
    if (typeof pair === "string") {
      this.#report(subpath, "unreadable", pair);
      return [];
    }
    const { step, conflict } = this.plan(subpath, pair);
    if (step !== undefined || conflict !== undefined) await this.awaitReplay?.();
    const { next, hasCopy } =
      visit.replay === "done"
        ? { next: [], hasCopy: true }
        : await this.#follow(subpath, pair, visit);
    const isSettled = !next.includes(subpath) && this.#stale.get(subpath) === staleToken;
    if (isSettled) this.#stale.delete(subpath);
    if (!hasCopy) return next;
    const children = isDeep || pair.copy === null ? await reader.children(subpath, pair) : [];
    return this.#descend([...next, ...orphans], children);
  }

  *#descend(first: readonly string[], children: Iterable<string>): Generator<string> {
    yield* first;
    for (const child of children) {
      this.#deep.add(child);
      yield child;
    }
  }

  plan(subpath: string, pair: Pair): Plan {
    const { target, onConflict } = this.#parts.options;
    if (subpath === "" && pair.original === null) throw new Interruption("The source was deleted");
    return pathAt(target.root, subpath) === "/" ? {} : planStep(pair, onConflict);
  }

  /** Follows the plan for a relative path. Returns the paths to visit because of it. */
  async #follow(
    subpath: string,
    pair: Pair,
    visit: Visit,
  ): Promise<{ next: string[]; hasCopy: boolean }> {
    const { reader, writer, status, options } = this.#parts;
    const { original, copy, receipt } = pair;
    const { step, conflict } = this.plan(subpath, pair);
    if (step !== undefined) {
      try {
        await writer.execute(subpath, step, receipt !== null);
      } catch (error) {
        return { next: this.#afterFailure(subpath, step, error), hasCopy: copy !== null };
      }
      status.wrote(step.type, pathAt(options.target.root, subpath), conflict);
      // The replay may have looked at the target before this write.
      if (visit.replay !== "none") this.add(subpath);
    } else if (conflict !== undefined) {
      this.#report(subpath, "conflict", conflict);
      return { next: [], hasCopy: true };
    }
    status.solved(subpath);
    if (original === null) {
      const hasCopy = copy !== null && step === undefined;
      return { next: hasCopy ? [] : [parentSubpath(subpath)], hasCopy };
    }
    // A new copy may have inherited an ACL.
    const mayInherit = reader.allowsOpen && isSameAcl(original.acl, openAcl);
    const needsMore =
      step !== undefined && (copy ? !isSameAcl(original.acl, copy.acl) : mayInherit);
    return { next: needsMore ? [subpath] : [], hasCopy: true };
  }

  #afterFailure(subpath: string, step: Step, error: unknown): string[] {
    if (step.type === "create" && hasCode(error, "noNode")) {
      if (subpath === "") throw new Interruption("The parent of the target was deleted");
      const parent = parentSubpath(subpath);
      this.#orphans.set(parent, (this.#orphans.get(parent) ?? new Set<string>()).add(subpath));
      return [parent];
    }
    if (hasCode(error, "noNode", "nodeExists", "badVersion", "notEmpty")) {
      this.#deep.add(subpath);
      return [subpath];
    }
    if (!(error instanceof ZkError) || !hasCode(error, ...refusals)) throw error;
    this.#report(subpath, "refused", error.message);
    return [];
  }

  #report(subpath: string, kind: Problem["kind"], reason: string): void {
    const { status, options, ending } = this.#parts;
    // After the end of the run, a late read may see the writes of another process.
    ending.signal.throwIfAborted();
    const path = pathAt(options.target.root, subpath);
    this.#stale.set(subpath, {});
    status.found(subpath, { kind, path, reason });
    if (kind === "conflict" && options.onConflict === "fail") {
      throw new MirrorError("conflict", `Conflict at '${path}' of the target: ${reason}`);
    }
  }
}
