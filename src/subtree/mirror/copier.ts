/**
 * Reconciles the target with the source, many paths at a time. A visit reads one relative path on
 * both sides, updates the copy, and returns the paths to visit next. So parents are created
 * before their children and deleted after them, in whatever order the visits begin.
 */
import { ZkError, hasCode } from "../../client/index.ts";
import { ReadBacklog } from "../../recipes/index.ts";
import { NodeKind, nodeKind } from "../../tree/index.ts";
import { counterOf, isSameAcl, openAcl } from "../../wire/index.ts";
import { AclReplaced, isInterim, type Target } from "../rules/index.ts";
import { pathAt } from "../subtree-format.ts";
import { parentSubpath } from "../subtree-table.ts";
import type { Counters } from "./counters.ts";
import { HeldCopies } from "./held-copies.ts";
import { Interruption, MirrorError } from "./mirror-error.ts";
import type { MirrorOptions } from "./mirror-options.ts";
import type { MirrorStatus } from "./mirror-status.ts";
import { MisfitCopies } from "./misfit-copies.ts";
import type { PairReader, SeenPair } from "./pair-reader.ts";
import { planStep, type Pair, type Plan, type Step } from "./plan-step.ts";
import { isLeftOut, readSpentParents } from "./spent-parents.ts";
import type { Problem } from "./state-format.ts";
import type { PathStep, TargetWriter } from "./target-writer.ts";

/** Errors that concern one node. The mirror reports them and copies the other nodes. */
const refusals = [
  "noAuth",
  "invalidAcl",
  "badArguments",
  "quotaExceeded",
  "noChildrenForEphemerals",
  "unimplemented",
] as const;

const NO_TTL = "TTL znodes are disabled at the target. Set extendedTypesEnabled=true there";

export interface CopierParts {
  readonly target: Target;
  readonly counters: Counters;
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
  /** Whether it has created or deleted the copy, so that the ACL that was read is gone. */
  isReplaced?: boolean;
}

interface Followed {
  /** The paths to visit next. */
  readonly next: readonly string[];
  readonly hasCopy: boolean;
}

export class Copier {
  /**
   * Set while a replay runs. It resolves when the replay has passed all that was read so far, so
   * that the copier never writes a part of a transaction ahead of it.
   */
  awaitReplay: (() => Promise<void>) | undefined;
  /** How many visits were asked for. */
  requestCount = 0;
  readonly #visits = new Map<string, Visit>();
  /** Paths whose copy may have a stale ACL, each with a token for the latest invalidation. */
  readonly #stale = new Map<string, object>();
  readonly #parts: CopierParts;
  readonly #backlog = new ReadBacklog((subpath) => this.#guardedVisit(subpath));
  /** The paths that wait for the end of the first scan, whose writes they must not overtake. */
  #waiting: Set<string> | null = new Set();
  /** Paths whose next visit is recursive. */
  readonly #deep = new Set<string>();
  /** Paths that could not be written, by the parent that they wait for. */
  readonly #orphans = new Map<string, Set<string>>();
  readonly #held: HeldCopies;
  readonly #misfits = new MisfitCopies();
  /** Paths whose next refusal is final, because their parent was unlocked if that is possible. */
  readonly #unlockedFor = new Set<string>();
  readonly #overQuota = new Set<string>();
  /** The writer's `freedCount` when those were last tried. */
  #freedCount = 0;
  #isClosed = false;

  constructor(parts: CopierParts) {
    this.#parts = parts;
    this.#held = new HeldCopies(parts.target.writer);
    this.retry();
  }

  /** @param markStale whether the replay must leave the relative path alone until it is visited. */
  add(subpath: string, markStale = false): void {
    if (!this.#isClosed) this.#add(subpath, markStale);
  }

  #add(subpath: string, markStale: boolean): void {
    if (!this.#parts.reader.covers(subpath)) return;
    if (markStale) this.#stale.set(subpath, {});
    if (this.#waiting === null) this.visit(subpath);
    else this.#waiting.add(subpath);
  }

  /**
   * Takes an event of the target. This mirror's own writes need no visit, except at a misfit: its
   * deletion must lead to a new copy, and a create below it may have been in flight.
   */
  targetChanged(subpath: string): void {
    const { writer, counters } = this.#parts;
    const isDone = writer.takeEcho(subpath) && !this.#misfits.covers(subpath);
    if (!isDone && !counters.isTemporary(subpath)) this.add(subpath);
  }

  /** Visits a path soon, even during the first scan. */
  visit(subpath: string): void {
    this.requestCount += 1;
    this.#backlog.add(subpath, false);
  }

  /** Ends the first scan. */
  begin(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = null;
    for (const subpath of waiting) this.visit(subpath);
  }

  /** Visits the paths with problems again. */
  retry(): void {
    for (const subpath of this.#parts.status.problemPaths()) this.add(subpath);
  }

  /** Makes the next visit to a path recursive. */
  markRecursive(subpath: string): void {
    this.#deep.add(subpath);
  }

  isStale(subpath: string): boolean {
    return this.#stale.has(subpath) || this.#misfits.covers(subpath);
  }

  replaying(subpath: string): void {
    const visit = this.#visits.get(subpath);
    if (visit?.replay === "none") visit.replay = "begun";
  }

  replayed(subpath: string, steps: readonly PathStep[]): void {
    const visit = this.#visits.get(subpath);
    if (visit === undefined) return;
    visit.replay = "done";
    visit.isReplaced ||= steps.some(({ step }) => ["create", "delete"].includes(step.type));
  }

  /** Resolves when all paths that were added before the call are dealt with. */
  async settled(): Promise<void> {
    await this.#backlog.settled();
    this.#parts.ending.signal.throwIfAborted();
  }

  /**
   * Does what must follow the other writes: those that needed room in a quota, the counters, and
   * the ACLs of read-only parents. Call it after `settled`.
   */
  async finish(): Promise<void> {
    const { counters, writer } = this.#parts;
    if (writer.freedCount !== this.#freedCount) {
      this.#freedCount = writer.freedCount;
      await this.#retryOverQuota();
      counters.retry();
    }
    const held = this.#held.paths;
    if (held.length > 0) {
      // A copy that was held a moment ago may still have children on their way.
      await this.awaitReplay?.();
      await this.settled();
    }
    await counters.raise((subpath) => {
      this.#held.hold(subpath);
      held.push(subpath);
      return this.#visitAll([subpath]);
    });
    if (held.length > 0) await this.#held.release(held, () => this.#visitAll(held));
  }

  /** Accepts no more paths, and completes those that it has, so that no interim ACL remains. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.settled();
    while (this.#held.paths.length > 0) await this.finish();
  }

  /** Stops at the first refusal, so that a quota that is still full costs few writes. */
  async #retryOverQuota(): Promise<void> {
    const all = [...this.#overQuota];
    for (let count = 1; all.length > 0; count *= 2) {
      const next = all.splice(0, count);
      const expected = this.#overQuota.size - next.length;
      for (const subpath of next) this.#overQuota.delete(subpath);
      await this.#visitAll(next);
      if (this.#overQuota.size > expected) return;
    }
  }

  #visitAll(subpaths: readonly string[]): Promise<void> {
    for (const subpath of subpaths) this.#add(subpath, true);
    return this.settled();
  }

  async #guardedVisit(subpath: string): Promise<Iterable<string>> {
    const { ending } = this.#parts;
    const done = Promise.withResolvers<undefined>();
    const visit: Visit = { replay: "none" };
    this.#visits.set(subpath, visit);
    try {
      return ending.signal.aborted ? [] : await this.#visit(subpath, visit, done.promise);
    } catch (error) {
      ending.abort(error);
      return [];
    } finally {
      this.#visits.delete(subpath);
      done.resolve(undefined);
    }
  }

  async #visit(subpath: string, visit: Visit, done: Promise<void>): Promise<Iterable<string>> {
    const { reader, counters, status } = this.#parts;
    const isDeep = this.#deep.delete(subpath);
    const orphans = [...(this.#orphans.get(subpath) ?? [])];
    this.#orphans.delete(subpath);
    const keepForNextVisit = (): void => {
      if (isDeep) this.#deep.add(subpath);
      for (const orphan of orphans) this.#waitFor(subpath, orphan);
    };
    const staleToken = this.#stale.get(subpath);
    const seen = await reader.read(subpath, done);
    if (typeof seen === "string") {
      this.#report(subpath, "unreadable", seen);
      counters.suspectParentOf(subpath);
      // No event has told of the changes below it.
      this.#deep.add(subpath);
      return orphans.filter((orphan) => this.#unlockedFor.has(orphan));
    }
    if (this.#misfits.note(subpath, seen)) {
      keepForNextVisit();
      this.#deep.add(subpath);
      return [subpath];
    }
    const leavesOut = isLeftOut(seen, status.clock.wallMs());
    const pair = leavesOut || this.#misfits.covers(subpath) ? { ...seen, original: null } : seen;
    const { step, conflict } = this.plan(subpath, pair);
    if (step !== undefined || conflict !== undefined) await this.awaitReplay?.();
    // An ACL takes several requests, and the replay must not write between them, nor end them.
    const mustExcludeReplay =
      this.#leadsToAcl(step, pair) && staleToken === undefined && visit.isReplaced !== true;
    // The replay has left the ACL alone, and what was read is out of date.
    const isOutdated = visit.replay === "done" && this.#stale.has(subpath);
    if (mustExcludeReplay || isOutdated) {
      this.#stale.set(subpath, {});
      keepForNextVisit();
      return [subpath];
    }
    const { next, hasCopy } =
      visit.replay === "done"
        ? { next: [], hasCopy: true }
        : await this.#follow(subpath, pair, visit);
    const isSettled = !next.includes(subpath) && this.#stale.get(subpath) === staleToken;
    if (isSettled) this.#stale.delete(subpath);
    if (!hasCopy) {
      counters.suspectParentOf(subpath);
      if (pair.original !== null) keepForNextVisit();
      if (!leavesOut) return next;
      return this.#descend(
        [...next, ...orphans],
        isDeep ? await reader.children(subpath, seen) : [],
      );
    }
    const children = isDeep || pair.copy === null ? await reader.children(subpath, pair) : [];
    return this.#descend([...next, ...orphans], children);
  }

  /** Whether a step changes the ACL of a copy, or such a step must follow it. */
  #leadsToAcl(step: Step | undefined, { original, copy }: Pair): boolean {
    if (step === undefined || original === null || copy === null) return false;
    return step.type === "setAcl" || !this.#parts.target.writer.isStoredAs(original.acl, copy.acl);
  }

  *#descend(first: readonly string[], children: Iterable<string>): Generator<string> {
    yield* first;
    for (const child of children) {
      this.#deep.add(child);
      yield child;
    }
  }

  /** Plans the next step for what was read on both sides, and notes what must follow it. */
  plan(subpath: string, pair: SeenPair): Plan {
    const { original, copy } = pair;
    const { counters, options } = this.#parts;
    if (original !== null) {
      const copied = options.filter.hasAll ? original.stat.numChildren : 0;
      const reached = copy === null ? copied : counterOf(copy.stat);
      if (counterOf(original.stat) > reached) counters.suspect(subpath);
    } else if (copy === null) counters.suspectParentOf(subpath);
    return this.planStep(subpath, pair, this.#held.keepsOpen(subpath, pair));
  }

  /** Notes what a stop must do if it comes before the end of a plan. */
  prepare(subpath: string, pair: Pair, { step, conflict }: Plan): void {
    const { status, ending } = this.#parts;
    // The clean-up may have overtaken this visit.
    ending.signal.throwIfAborted();
    if (step === undefined && conflict !== undefined && isInterim(pair.copy?.acl ?? [])) return;
    status.unlocked.note(subpath, pair, step, this.#held.has(subpath));
  }

  planStep(subpath: string, pair: Pair, fills = false): Plan {
    const { target, options } = this.#parts;
    if (subpath === "" && pair.original === null) throw new Interruption("The source was deleted");
    if (pathAt(target.root, subpath) === "/") return {};
    const { onConflict: policy, isExclusive } = options;
    return planStep(pair, { policy, writer: target.writer, fills, isExclusive });
  }

  /**
   * Follows the plan for a relative path.
   *
   * @param parents are created in the transaction of its step.
   */
  async #follow(
    subpath: string,
    pair: SeenPair,
    visit: Visit,
    parents: readonly PathStep[] = [],
  ): Promise<Followed> {
    const { reader, writer, status, options } = this.#parts;
    const { original, copy, receipt } = pair;
    const plan = this.plan(subpath, pair);
    const { step, conflict } = plan;
    this.prepare(subpath, pair, plan);
    if (step !== undefined) {
      try {
        await writer.execute(subpath, step, receipt !== null, parents);
      } catch (error) {
        if (options.isExclusive && parents.length === 0 && lacksParent(step, error)) {
          const spent = await readSpentParents(reader, subpath, status.clock.wallMs());
          if (spent.size > 0) return this.#followWithParents(subpath, pair, visit, spent);
        }
        return { next: this.#afterFailure(subpath, step, parents, error), hasCopy: copy !== null };
      }
      for (const parent of parents) {
        status.wrote("create", pathAt(options.target.root, parent.subpath), undefined);
      }
      status.wrote(step.type, pathAt(options.target.root, subpath), conflict);
      // The replay may have looked at the target before this write.
      if (visit.replay !== "none") this.add(subpath);
    } else if (conflict !== undefined) {
      this.#report(subpath, "conflict", conflict);
      return { next: [], hasCopy: true };
    }
    status.solved(subpath);
    this.#unlockedFor.delete(subpath);
    this.#overQuota.delete(subpath);
    if (original === null) {
      const hasCopy = copy !== null && step?.type !== "delete";
      return { next: hasCopy ? [] : [parentSubpath(subpath)], hasCopy };
    }
    if (this.#leadsToAcl(step, pair)) {
      // All steps lead to the same original, or a busy znode would never get its own ACL.
      const found = await reader.readCopy(subpath);
      if (typeof found === "string" || found.copy === null)
        return { next: [subpath], hasCopy: true };
      return this.#follow(subpath, { ...pair, ...found }, visit);
    }
    // A new copy may have inherited an ACL that it must not keep, such as an interim one.
    const mayInherit =
      step?.type === "create" &&
      isSameAcl(original.acl, openAcl) &&
      (reader.allowsOpen || this.#held.has(parentSubpath(subpath)));
    return { next: mayInherit ? [subpath] : [], hasCopy: true };
  }

  async #followWithParents(
    subpath: string,
    pair: SeenPair,
    visit: Visit,
    parents: ReadonlyMap<string, SeenPair>,
  ): Promise<Followed> {
    await this.awaitReplay?.();
    const steps = [...parents].flatMap(([parent, seen]) => {
      const plan = this.plan(parent, seen);
      this.prepare(parent, seen, plan);
      return plan.step ? { subpath: parent, step: plan.step, hasReceipt: false } : [];
    });
    const { next, hasCopy } = await this.#follow(subpath, pair, visit, steps);
    // The replay may have passed them since they were read.
    for (const parent of parents.keys()) this.#stale.set(parent, {});
    return { next: [...parents.keys(), ...next], hasCopy };
  }

  #afterFailure(
    subpath: string,
    step: Step,
    parents: readonly PathStep[],
    error: unknown,
  ): string[] {
    const parent = parentSubpath(parents[0]?.subpath ?? subpath);
    const isOrphan = lacksParent(step, error);
    if (isOrphan && subpath === "") throw new Interruption("The parent of the target was deleted");
    const isLockedOut =
      ["create", "delete"].includes(step.type) &&
      hasCode(error, "noAuth") &&
      subpath !== "" &&
      !this.#unlockedFor.delete(subpath);
    if (isLockedOut) {
      this.#unlockedFor.add(subpath);
      this.#held.hold(parent);
      this.#stale.set(parent, {});
    }
    if (isOrphan || isLockedOut) {
      this.#waitFor(parent, subpath);
      return [parent];
    }
    if (error instanceof AclReplaced && error.isExplained) return [subpath];
    if (hasCode(error, "noNode", "nodeExists", "badVersion", "notEmpty")) {
      this.#deep.add(subpath);
      return [subpath];
    }
    const isRefusal = error instanceof ZkError && hasCode(error, ...refusals);
    if (!isRefusal && !(error instanceof AclReplaced)) throw error;
    if (hasCode(error, "quotaExceeded")) this.#overQuota.add(subpath);
    const steps = [step, ...parents.map((one) => one.step)];
    const lacksTtl = hasCode(error, "unimplemented") && steps.some(createsTtl);
    this.#report(subpath, "refused", lacksTtl ? NO_TTL : error.message);
    return [];
  }

  #waitFor(parent: string, subpath: string): void {
    this.#orphans.set(parent, (this.#orphans.get(parent) ?? new Set<string>()).add(subpath));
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

function lacksParent(step: Step, error: unknown): boolean {
  return step.type === "create" && hasCode(error, "noNode");
}

function createsTtl(step: Step): boolean {
  return step.type === "create" && nodeKind(step.original.storedOwner) === NodeKind.ttl;
}
