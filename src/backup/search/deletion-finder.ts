/**
 * Finds the deletions at and below a path in a history. Its memory grows with the sessions that are
 * open at a time, and not with the history.
 */
import { OpCode, effectiveParts, parentPath, type DecodedTxn } from "../../wire/index.ts";
import { createdBy, deletedNodes } from "./deleted-nodes.ts";
import { Tally, commonAncestor } from "./deletion.ts";
import type { Cause, DeletedNode, Deletion, Session } from "./deletion.ts";
import { EphemeralNodes } from "./ephemeral-nodes.ts";
import { filterTxn, isWithin, type TxnFilter } from "./filter-txn.ts";
import { LostParents } from "./lost-parents.ts";
import { OpenDeletions } from "./open-deletions.ts";

const OWNED_MAX = 3;

/** A deletion that overlaps the time range is found whole. */
export interface DeletionQuery extends Omit<TxnFilter, "path" | "type"> {
  readonly limit: number;
  /** Only these deletions are counted. @default all */
  readonly accepts?: ((deletion: Deletion) => boolean) | undefined;
}

export interface FoundDeletion extends Deletion {
  /** The path to export for an undo: the deletion's root, or an ancestor that is gone too. */
  readonly undoRoot: string;
}

export interface Findings {
  /** The last deletion of the node itself, and then the largest ones. */
  readonly deletions: readonly FoundDeletion[];
  /** The number of all deletions, also of those beyond the limit. */
  readonly count: number;
}

/** A session, and the deletions that it may continue. */
interface Actor {
  readonly session: Session;
  /** Its runs at the ancestors of the searched path. */
  readonly above: Map<string, Tally>;
  open?: { readonly cause: Cause; readonly deletions: OpenDeletions } | undefined;
}

export class DeletionFinder {
  readonly ephemerals = new EphemeralNodes();
  readonly #path: string;
  readonly #ancestors: string[] = [];
  readonly #filter: TxnFilter;
  readonly #query: DeletionQuery;
  readonly #actors = new Map<bigint, Actor>();
  readonly #lostParents: LostParents;
  #largest: Deletion[] = [];
  #ofNode: Deletion | undefined;
  #count = 0;

  constructor(path: string, query: DeletionQuery) {
    this.#path = path;
    this.#query = query;
    this.#filter = { ...query, since: -Infinity, until: Infinity, type: ["delete"] };
    this.#lostParents = new LostParents(path);
    for (let at = path; at !== "/"; at = parentPath(at)) this.#ancestors.push(parentPath(at));
  }

  /** Takes the next transaction of the history. */
  add(decoded: DecodedTxn): void {
    const { header, txn } = decoded;
    const actor = this.#actorOf(header.clientId);
    const whole = this.ephemerals.complete(decoded);
    if (filterTxn(whole, this.#filter) !== null) this.#addDeleted(actor, whole);
    this.ephemerals.apply(decoded);
    this.#lostParents.apply(decoded);
    if (actor.open !== undefined || actor.above.size > 0) this.#addCreated(actor, decoded);
    if (txn.type === OpCode.createSession) {
      actor.session.began = { timeMs: header.timeMs, timeoutMs: txn.timeoutMs };
    } else if (txn.type === OpCode.closeSession) {
      actor.session.endedMs = header.timeMs;
      this.#close(actor);
      this.#actors.delete(header.clientId);
    }
  }

  /** Must be called at the end of the history. */
  end(): Findings {
    for (const actor of this.#actors.values()) this.#close(actor);
    const first = this.#ofNode === undefined ? [] : [this.#ofNode];
    const ranked = [...new Set([...first, ...this.#largest.sort(bySizeAndAge)])];
    const deletions = ranked.slice(0, this.#query.limit).map((deletion) => {
      const { root } = deletion.whole ?? deletion.tally;
      return { ...deletion, undoRoot: this.#lostParents.topOf(root) };
    });
    return { deletions, count: this.#count };
  }

  #actorOf(id: bigint): Actor {
    const actor = this.#actors.get(id) ?? { session: { id }, above: new Map<string, Tally>() };
    this.#actors.set(id, actor);
    return actor;
  }

  #addDeleted(actor: Actor, decoded: DecodedTxn): void {
    const nodes = deletedNodes(decoded, this.#path, (path) => this.ephemerals.has(path));
    const inside = nodes.filter(({ path }) => isWithin(path, this.#path));
    if (inside.length > 0) {
      const deletions = this.#openFor(actor, causeOf(decoded));
      const scope = inside.map(({ path }) => path).reduce(commonAncestor);
      for (const node of inside) deletions.addDeleted(node, scope);
    }
    for (const node of nodes) this.#addAbove(actor, node);
  }

  #addAbove({ above, open }: Actor, node: DeletedNode): void {
    for (const ancestor of this.#ancestors.filter((each) => isWithin(node.path, each))) {
      const earlier = above.get(ancestor);
      const run = earlier?.isContinuedBy(node) === true ? earlier : new Tally(node);
      run.add(node);
      above.set(ancestor, run);
      if (node.path !== ancestor) continue;
      above.delete(ancestor);
      for (const deletion of open?.deletions.list() ?? []) {
        if (run.first.zxid <= deletion.tally.first.zxid) deletion.whole = run;
      }
    }
  }

  #addCreated({ above, open }: Actor, { txn }: DecodedTxn): void {
    for (const path of effectiveParts(txn).flatMap((part) => createdBy(part) ?? [])) {
      if (isWithin(path, this.#path)) open?.deletions.addCreated(path);
      for (const ancestor of above.keys()) if (isWithin(path, ancestor)) above.delete(ancestor);
    }
  }

  #openFor(actor: Actor, cause: Cause): OpenDeletions {
    if (actor.open?.cause !== cause) this.#close(actor);
    const { session } = actor;
    const begin = (tally: Tally): Deletion => {
      return { cause, session, owned: this.ephemerals.of(session.id, OWNED_MAX), tally };
    };
    const report = (deletion: Deletion): void => this.#rank(deletion);
    actor.open ??= { cause, deletions: new OpenDeletions(this.#path, begin, report) };
    return actor.open.deletions;
  }

  #close(actor: Actor): void {
    for (const deletion of actor.open?.deletions.list() ?? []) this.#rank(deletion);
    actor.open = undefined;
  }

  #rank(deletion: Deletion): void {
    const { limit, accepts, since = -Infinity, until = Infinity } = this.#query;
    const { root, isRootDeleted, first, last } = deletion.tally;
    if (last.timeMs < since || first.timeMs > until || accepts?.(deletion) === false) return;
    this.#count += 1;
    const isNewest = last.zxid >= (this.#ofNode?.tally.last.zxid ?? 0n);
    if (root === this.#path && isRootDeleted && isNewest) this.#ofNode = deletion;
    if (this.#largest.push(deletion) < 2 * limit) return;
    this.#largest = this.#largest.sort(bySizeAndAge).slice(0, limit);
  }
}

function causeOf({ header: { cxid }, txn: { type } }: DecodedTxn): Cause {
  if (type === OpCode.deleteContainer) return "nodeExpired";
  if (type !== OpCode.closeSession) return "request";
  // Clients number their requests from 1.
  return cxid === 0 ? "sessionExpired" : "sessionClosed";
}

/** Sorts the largest first, and the newest of equally large ones. */
function bySizeAndAge({ tally: left }: Deletion, { tally: right }: Deletion): number {
  return right.count - left.count || Number(right.last.zxid - left.last.zxid);
}
