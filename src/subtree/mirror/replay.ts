/**
 * Replays the source's transactions at the target, if the source streams them (decision 0034). They
 * are batched into multis, and never split. The copier handles those that cannot be replayed, and
 * all that the initial comparison may have seen.
 */
import { MultiError, hasCode, type ChangeSet } from "../../client/index.ts";
import { unlessAborted } from "../../recipes/index.ts";
import { isSameAcl, openAcl, type Change } from "../../wire/index.ts";
import { isHidden } from "../read-subtree.ts";
import { FILL_PERMS } from "../rules/index.ts";
import { pathAt, subpathIn } from "../subtree-format.ts";
import { parentSubpath } from "../subtree-table.ts";
import type { Copier, CopierParts } from "./copier.ts";
import { leastVersion } from "./kinds.ts";
import type { Pair } from "./plan-step.ts";
import { Scan } from "./scan.ts";
import type { PathStep } from "./target-writer.ts";

/** Size limits of a batch. */
const GROUP_PATHS = 200;
const GROUP_BYTES = 256 * 1024;
/** Leaves room below the usual limit of a request. */
const MULTI_BYTES_MAX = 1_000_000;
/** Overhead of a change and its receipt, excluding path and data. */
const CHANGE_BYTES = 400;
/** Share of time for rescans. Limited, because hidden znodes may be excluded or deleted. */
const SEARCH_SHARE = 0.1;
const WAITING_MAX = 256;
const WAITING_BYTES_MAX = 16 * 1024 * 1024;

/** The net effect of a batch of transactions on a znode. */
interface Outcome {
  /** The last change of its data; null if it is gone or ephemeral. */
  readonly last: Extract<Change, { type: "create" | "setData" }> | null;
  readonly wasDeleted: boolean;
}

export class Replay {
  readonly #parts: CopierParts;
  readonly #copier: Copier;
  readonly #waiting: ChangeSet[] = [];
  #waitingBytes = 0;
  #working: Promise<void> | undefined;
  /** The copier deals with the transactions up to this one; null for all. */
  #fromZxid: bigint | null = null;
  #doneZxid = -1n;
  /** By parent, the creations of the present batch that are not repeated yet. */
  readonly #births = new Map<string, number>();
  /** Runs between two batches. */
  #interlude: (() => Promise<void>) | undefined;
  #hasEnded = false;
  #hasHidden = false;
  #searchAtMs = 0;
  #reaching: { readonly zxid: bigint; readonly resolve: () => void }[] = [];

  constructor(parts: CopierParts, copier: Copier) {
    this.#parts = parts;
    this.#copier = copier;
  }

  /** Rejects as `changes` does. */
  async follow(changes: AsyncIterable<ChangeSet>): Promise<void> {
    for await (const set of changes) {
      this.#hasHidden ||= set.hasHidden;
      this.#waiting.push(set);
      for (const change of set.changes) this.#waitingBytes += bytesOf(change);
      this.#working ??= this.#work();
      const isFull = this.#waiting.length >= WAITING_MAX || this.#waitingBytes > WAITING_BYTES_MAX;
      if (isFull) await this.#working;
    }
  }

  /** Ends the first comparison. The copier has read nothing later than `zxid`. */
  beginAfter(zxid: bigint): void {
    this.#fromZxid = zxid;
  }

  /** Resolves when all up to `zxid` is repeated, or given to the copier, or at the end. */
  async reach(zxid: bigint): Promise<void> {
    if (zxid <= this.#doneZxid || this.#hasEnded) return;
    const reached = new Promise<void>((resolve) => this.#reaching.push({ zxid, resolve }));
    await unlessAborted(this.#parts.ending.signal, reached);
  }

  /** Ends the replay between two transactions if `mayEnd` agrees there, and returns its answer. */
  endIf(mayEnd: () => boolean): Promise<boolean> {
    const answer = new Promise<boolean>((resolve) => {
      this.#interlude = () => {
        this.#interlude = undefined;
        this.#hasEnded = mayEnd();
        resolve(this.#hasEnded);
        if (!this.#hasEnded) return Promise.resolve();
        for (const one of this.#reaching) one.resolve();
        return new Promise(() => undefined);
      };
    });
    this.#working ??= this.#work();
    return unlessAborted(this.#parts.ending.signal, answer);
  }

  /** Whether the source has left out changes since the last search for them. */
  takeHidden(): boolean {
    const hasHidden = this.#hasHidden;
    this.#hasHidden = false;
    return hasHidden;
  }

  /** Looks for the nodes whose changes the source has left out, unless problems are reported. */
  async findHidden(): Promise<void> {
    const startMs = performance.now();
    const isKnown = this.#parts.status.problemPaths().length > 0;
    if (!this.#hasHidden || isKnown || startMs < this.#searchAtMs) return;
    this.#hasHidden = false;
    await new Scan(this.#parts, this.#copier, "both").run();
    this.#searchAtMs = startMs + (performance.now() - startMs) / SEARCH_SHARE;
  }

  async #work(): Promise<void> {
    try {
      do {
        if (this.#interlude) await this.#interlude();
        const { outcomes, zxid } = this.#takeGroup();
        await this.#repeat(outcomes);
        for (const [parent, count] of this.#births) {
          if (count > 0) this.#parts.counters.suspect(parent);
        }
        this.#births.clear();
        this.#doneZxid = zxid;
        for (const one of this.#reaching) if (one.zxid <= zxid) one.resolve();
        this.#reaching = this.#reaching.filter((one) => one.zxid > zxid);
      } while (this.#waiting.length > 0 || this.#interlude);
    } catch (error) {
      this.#parts.ending.abort(error);
    }
    this.#working = undefined;
  }

  #takeGroup(): { outcomes: Map<string, Outcome>; zxid: bigint } {
    const outcomes = new Map<string, Outcome>();
    let zxid = this.#doneZxid;
    let bytes = 0;
    for (let set = this.#waiting[0]; set !== undefined; set = this.#waiting[0]) {
      const ownBytes = set.changes.reduce((sum, change) => sum + bytesOf(change), 0);
      if (bytes > 0 && (outcomes.size >= GROUP_PATHS || bytes + ownBytes > GROUP_BYTES)) break;
      this.#waiting.shift();
      this.#waitingBytes -= ownBytes;
      [zxid, bytes] = [set.zxid, bytes + ownBytes];
      const isOwn = zxid > (this.#fromZxid ?? zxid) && ownBytes <= MULTI_BYTES_MAX;
      for (const change of set.changes) this.#note(change, isOwn, outcomes);
    }
    return { outcomes, zxid };
  }

  #note(change: Change, isOwn: boolean, outcomes: Map<string, Outcome>): void {
    const subpath = subpathIn(this.#parts.options.source.root, change.path);
    if (subpath === null) return;
    if (change.type === "create") this.#countBirth(subpath, 1);
    if (!this.#parts.reader.covers(subpath)) return;
    if (!isOwn || change.type === "setAcl") {
      // The previous ACL may have hidden changes below this znode.
      if (change.type === "setAcl") this.#copier.markRecursive(subpath);
      this.#copier.add(subpath, change.type !== "setData");
      return;
    }
    const { last: before, wasDeleted = false } = outcomes.get(subpath) ?? {};
    if (change.type === "delete") outcomes.set(subpath, { last: null, wasDeleted: true });
    else if (change.type === "create") {
      outcomes.set(subpath, { last: change.ephemeralOwner === 0n ? change : null, wasDeleted });
    } else if (before !== null) {
      const { data, version } = change;
      const last = before?.type === "create" ? { ...before, data, version } : change;
      outcomes.set(subpath, { last, wasDeleted });
    }
  }

  #countBirth(subpath: string, count: number): void {
    const parent = parentSubpath(subpath);
    if (subpath !== "") this.#births.set(parent, (this.#births.get(parent) ?? 0) + count);
  }

  async #repeat(outcomes: ReadonlyMap<string, Outcome>): Promise<void> {
    const { reader, writer, status, options } = this.#parts;
    const subpaths = [...outcomes].sort(([one], [other]) => (one < other ? -1 : 1));
    for (const [subpath] of subpaths) this.#copier.replaying(subpath);
    const copies = await Promise.all(subpaths.map(([subpath]) => reader.readCopy(subpath)));
    const plans = new Map<string, PathStep[]>();
    const deletedChildren = new Map<string, number>();
    // Children come first, because their parent can be deleted only after them.
    for (const [at, [subpath, outcome]] of [...subpaths.entries()].reverse()) {
      const steps = this.#plan(subpath, outcome, copies[at]!, deletedChildren);
      if (steps === null) this.#copier.add(subpath, outcome.last?.type !== "setData");
      else plans.set(subpath, steps);
    }
    const opened: string[] = [];
    for (;;) {
      const all = [...plans.values()].flat();
      const isDeletion = ({ step }: PathStep): boolean => step.type === "delete";
      const steps = [...all.filter(isDeletion), ...all.filter((one) => !isDeletion(one)).reverse()];
      try {
        if (steps.length > 0) await writer.executeAll(await this.#withStoredAcls(steps));
        for (const { subpath, step, conflict } of steps) {
          status.wrote(step.type, pathAt(options.target.root, subpath), conflict);
          if (step.type !== "create") continue;
          this.#countBirth(subpath, -1);
          if (reader.allowsOpen && isSameAcl(step.original.acl, openAcl)) opened.push(subpath);
        }
        break;
      } catch (error) {
        // The target's request limit may be lower than the usual one.
        if (!(error instanceof MultiError) && hasCode(error, "badArguments")) {
          for (const subpath of plans.keys()) this.#copier.add(subpath, true);
          return;
        }
        const subpath =
          error instanceof MultiError && subpathIn(options.target.root, error.path ?? "");
        if (typeof subpath !== "string" || !plans.delete(subpath)) throw error;
        this.#copier.add(subpath, true);
      }
    }
    for (const [subpath, steps] of plans) this.#copier.replayed(subpath, steps);
    // Such a copy may have inherited an ACL.
    if (opened.length === 0 || !(await this.#parts.target.isProtected())) return;
    for (const subpath of opened) this.#copier.add(subpath, true);
  }

  async #withStoredAcls(steps: readonly PathStep[]): Promise<PathStep[]> {
    const { root } = this.#parts.options.target;
    const creates = steps.flatMap(({ subpath, step }) =>
      step.type === "create" ? { path: pathAt(root, subpath), acl: step.original.acl } : [],
    );
    const kept = await this.#parts.reader.storedAcls(creates);
    return steps.map(({ step, ...rest }) => {
      const acl = kept.get(pathAt(root, rest.subpath));
      if (step.type !== "create" || acl === undefined) return { ...rest, step };
      return { ...rest, step: { ...step, original: { ...step.original, acl } } };
    });
  }

  /** Returns null if the copier must look at the relative path. */
  #plan(
    subpath: string,
    { last, wasDeleted }: Outcome,
    found: Omit<Pair, "original"> | string,
    deletedChildren: Map<string, number>,
  ): PathStep[] | null {
    if (typeof found === "string" || this.#copier.isStale(subpath)) return null;
    const steps: PathStep[] = [];
    let { copy, receipt } = found;
    if (copy !== null && (wasDeleted || last === null)) {
      const numChildren = copy.stat.numChildren - (deletedChildren.get(subpath) ?? 0);
      const emptied = { ...copy, stat: { ...copy.stat, numChildren } };
      const { step, conflict } = this.#copier.planStep(subpath, {
        original: null,
        copy: emptied,
        receipt,
      });
      if (step?.type !== "delete") return null;
      steps.push({ subpath, step, conflict, hasReceipt: receipt !== null });
      deletedChildren.set(
        parentSubpath(subpath),
        (deletedChildren.get(parentSubpath(subpath)) ?? 0) + 1,
      );
      [copy, receipt] = [null, null];
    }
    const { options, target } = this.#parts;
    const asked = options.acl ?? (last?.type === "create" ? last.acl : copy?.acl);
    if (last === null) return steps;
    if (asked === undefined || asked.some(isHidden)) return null;
    const acl = target.tenants.imposedAcl(pathAt(target.root, subpath), asked) ?? asked;
    // A read-only parent needs an interim ACL, which no transaction can take back.
    if (copy === null && this.#births.has(subpath) && !target.writer.may(acl, FILL_PERMS)) {
      return null;
    }
    if (copy === null ? last.type !== "create" : !isSameAcl(acl, copy.acl)) return null;
    // The copy may be of another kind.
    if (options.isExclusive && copy !== null && last.type === "create") return null;
    const written = { version: last.version, mtimeMs: Infinity };
    const version = options.isExclusive ? leastVersion(written, copy) : undefined;
    const storedOwner = (last.type === "create" ? last : copy)?.storedOwner ?? 0n;
    const original = { data: last.data, acl, version, storedOwner };
    const { step, conflict } = this.#copier.planStep(subpath, { original, copy, receipt });
    if (step === undefined) return conflict === undefined ? steps : null;
    if (step.type === "setAcl") return null;
    return [...steps, { subpath, step, conflict, hasReceipt: receipt !== null }];
  }
}

function bytesOf(change: Change): number {
  const dataBytes = "data" in change ? (change.data?.length ?? 0) : 0;
  const acl = "acl" in change ? change.acl : [];
  return acl.reduce(
    (sum, { id }) => sum + id.id.length,
    CHANGE_BYTES + change.path.length + dataBytes,
  );
}
