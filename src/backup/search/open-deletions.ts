/**
 * Joins the znodes that one session deletes into deletions. The log has no recursive deletion, only
 * its steps, children first. So each znode has a run: what the session has deleted at and below it
 * since it last paused, or created a znode there. A run becomes one deletion when
 *
 * - the session deletes the znode itself,
 * - one transaction deletes below two of its children, or
 * - the run reaches below many of its children, as a loop over them does.
 *
 * A deletion is therefore always all that a session deleted below one path between two zxids, which
 * is how an undo names it.
 */
import { Pace, Tally, isSoonAfter, type DeletedNode, type Deletion } from "./deletion.ts";

/** Fewer siblings are deleted for separate reasons, and are few enough to be listed separately. */
const SWEEP_CHILDREN_MIN = 5;
/** Bounds the memory for a session that never pauses. */
const ENDED_MAX = 1000;

/** A znode at or below which the session has deleted. */
class Branch extends Pace {
  run: Tally | undefined;
  /** Set once the run is one deletion. The branch then has no children. */
  deletion: Deletion | undefined;
  isDeleted = false;
  /** By path, the least recently used first. */
  readonly children = new Map<string, Branch>();
  /** Deletions below it that have ended, but may still become a part of a larger one. */
  readonly ended: Deletion[] = [];

  /** Returns the deletions at and below it. */
  list(): Deletion[] {
    const found: Deletion[] = [];
    // A set visits what is added during the loop.
    const branches = new Set<Branch>([this]);
    for (const { deletion, ended, children } of branches) {
      found.push(...ended, ...(deletion === undefined ? [] : [deletion]));
      for (const child of children.values()) branches.add(child);
    }
    return found;
  }
}

export class OpenDeletions {
  readonly #root: string;
  readonly #begin: (tally: Tally) => Deletion;
  readonly #report: (deletion: Deletion) => void;
  /** Stands above the root, and has it as its only child. */
  #top: Branch | undefined;

  /** @param report gets each deletion when it can no longer grow. */
  constructor(
    root: string,
    begin: (tally: Tally) => Deletion,
    report: (deletion: Deletion) => void,
  ) {
    this.#root = root;
    this.#begin = begin;
    this.#report = report;
  }

  /** Returns those that were not reported yet. */
  list(): Deletion[] {
    return this.#top?.list() ?? [];
  }

  /** @param scope the lowest znode at or above all that the node's transaction deletes. */
  addDeleted(node: DeletedNode, scope: string): void {
    let parent = (this.#top ??= new Branch(node.decoded.header));
    for (const path of this.#pathsDownTo(node.path)) {
      const branch = this.#enter(parent, path, node);
      if (branch === null) return;
      const run = (branch.run ??= new Tally(node));
      run.add(node);
      branch.isDeleted = path === node.path;
      if (branch.isDeleted || path === scope) this.#join(branch, run);
      if (branch.deletion !== undefined) return;
      parent = branch;
    }
  }

  /** Ends the runs at and above a new znode, so that each release of a lock counts separately. */
  addCreated(created: string): void {
    let parent = this.#top;
    for (const path of this.#pathsDownTo(created)) {
      const branch = parent?.children.get(path);
      if (branch === undefined) return;
      if (branch.deletion !== undefined) {
        parent?.children.delete(path);
        this.#report(branch.deletion);
      }
      for (const deletion of branch.ended.splice(0)) this.#report(deletion);
      branch.run = undefined;
      parent = branch;
    }
  }

  /** Returns the branch to continue in; null if it has made its parent's run one deletion. */
  #enter(parent: Branch, path: string, node: DeletedNode): Branch | null {
    const { header } = node.decoded;
    const { children, run } = parent;
    const known = children.get(path);
    const isContinued = known !== undefined && !known.isDeleted && known.isContinuedBy(node);
    if (!isContinued) this.#endChild(parent, path);
    children.delete(path);
    const [oldest] = children;
    if (oldest !== undefined && children.size + 1 >= SWEEP_CHILDREN_MIN) {
      const [oldestPath, { last }] = oldest;
      const isRecent = isSoonAfter(last.timeMs, header.timeMs);
      if (run !== undefined && last.zxid >= run.first.zxid && isRecent) {
        this.#join(parent, run);
        return null;
      }
      this.#endChild(parent, oldestPath);
    }
    const branch = isContinued ? known : new Branch(header);
    branch.add(node);
    children.set(path, branch);
    return branch;
  }

  #endChild(parent: Branch, path: string): void {
    for (const deletion of parent.children.get(path)?.list() ?? []) {
      if (parent.run !== undefined && parent.ended.length < ENDED_MAX) parent.ended.push(deletion);
      else this.#report(deletion);
    }
    parent.children.delete(path);
  }

  #join(branch: Branch, run: Tally): void {
    if (branch.deletion !== undefined) return;
    for (const deletion of branch.list()) {
      if (deletion.tally.first.zxid < run.first.zxid) this.#report(deletion);
    }
    branch.children.clear();
    branch.ended.length = 0;
    branch.deletion = this.#begin(run);
  }

  /** Yields the root, and each znode from there to `path`. */
  *#pathsDownTo(path: string): Generator<string> {
    yield this.#root;
    for (let end = this.#root.length; end < path.length;) {
      const slash = path.indexOf("/", end + 1);
      end = slash === -1 ? path.length : slash;
      yield path.slice(0, end);
    }
  }
}
