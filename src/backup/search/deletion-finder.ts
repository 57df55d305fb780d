/**
 * Finds the deletions at and below a path in a history. A recursive deletion is many transactions,
 * children first, so the finder joins those of one session. Its memory grows with the sessions that
 * are open at a time, and not with the history.
 */
import { OpCode, effectiveParts, parentPath } from "../../wire/index.ts";
import type { DecodedTxn, SingleTxn } from "../../wire/index.ts";
import { Tally, type Cause, type Deletion, type Session } from "./deletion.ts";
import { EphemeralNodes } from "./ephemeral-nodes.ts";
import { changeTypeOf, filterTxn, isWithin, type TxnFilter } from "./filter-txn.ts";

const OWNED_MAX = 3;

export interface Findings {
  /** The last deletion of the node itself, and then the largest ones. */
  readonly deletions: readonly Deletion[];
  /** The number of all deletions, also of those beyond the limit. */
  readonly count: number;
}

/** A session, and the deletion that it may continue. */
interface Actor {
  readonly session: Session;
  /** Keyed by ancestor of the searched path. */
  readonly above: Map<string, Tally>;
  open?: Deletion | undefined;
}

export class DeletionFinder {
  readonly #path: string;
  readonly #ancestors: string[] = [];
  readonly #filter: TxnFilter;
  readonly #limit: number;
  readonly #ephemerals = new EphemeralNodes();
  readonly #actors = new Map<bigint, Actor>();
  #largest: Deletion[] = [];
  #ofNode: Deletion | undefined;
  #count = 0;

  constructor(path: string, filter: Omit<TxnFilter, "path" | "type">, limit: number) {
    this.#path = path;
    this.#filter = { ...filter, type: ["delete"] };
    this.#limit = limit;
    for (let at = path; at !== "/"; at = parentPath(at)) this.#ancestors.push(parentPath(at));
  }

  /** Takes the next transaction of the history. */
  add(decoded: DecodedTxn): void {
    const { header, txn } = decoded;
    const actor = this.#actorOf(header.clientId);
    const whole = this.#ephemerals.complete(decoded);
    const deleting = filterTxn(whole, this.#filter);
    for (const part of deleting === null ? [] : effectiveParts(deleting.txn)) {
      const paths = "paths" in part ? (part.paths ?? []) : "path" in part ? [part.path] : [];
      for (const path of paths) this.#deleted(actor, causeOf(part, header.cxid), whole, path);
    }
    this.#ephemerals.apply(decoded);
    // A create ends the deletion, so that each release of a lock counts separately.
    if (effectiveParts(txn).some((part) => this.#isCreation(part))) this.#close(actor);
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
    const deletions = [...new Set([...first, ...this.#largest])].slice(0, this.#limit);
    return { deletions, count: this.#count };
  }

  #actorOf(id: bigint): Actor {
    const actor = this.#actors.get(id) ?? { session: { id }, above: new Map<string, Tally>() };
    this.#actors.set(id, actor);
    return actor;
  }

  #isCreation(part: SingleTxn): boolean {
    return changeTypeOf(part) === "create" && "path" in part && isWithin(part.path, this.#path);
  }

  #deleted(actor: Actor, cause: Cause, decoded: DecodedTxn, path: string): void {
    const { header } = decoded;
    const isEphemeral = cause.startsWith("session") || this.#ephemerals.has(path);
    for (const ancestor of this.#ancestors.filter((each) => isWithin(path, each))) {
      const earlier = actor.above.get(ancestor);
      const tally = earlier?.isContinuedBy(header) === true ? earlier : new Tally(header, path);
      tally.add(header, path, isEphemeral);
      actor.above.set(ancestor, tally);
      if (path !== ancestor) continue;
      actor.above.delete(ancestor);
      const { open } = actor;
      if (open !== undefined && tally.first.zxid <= open.tally.first.zxid) open.whole = tally;
    }
    if (!isWithin(path, this.#path)) return;
    if (actor.open?.cause !== cause || !actor.open.tally.isContinuedBy(header)) this.#close(actor);
    const proof = { decoded, path };
    actor.open ??= {
      cause,
      session: actor.session,
      owned: this.#ephemerals.of(header.clientId, OWNED_MAX),
      tally: new Tally(header, path),
      proof,
    };
    actor.open.tally.add(header, path, isEphemeral);
    actor.open.proof = proof;
    if (path === this.#path) this.#ofNode = actor.open;
  }

  #close(actor: Actor): void {
    if (actor.open === undefined) return;
    this.#count += 1;
    this.#largest = [...this.#largest, actor.open].sort(bySizeAndAge).slice(0, this.#limit);
    actor.open = undefined;
  }
}

function causeOf({ type }: SingleTxn, cxid: number): Cause {
  if (type === OpCode.deleteContainer) return "nodeExpired";
  if (type !== OpCode.closeSession) return "request";
  // Clients number their requests from 1.
  return cxid === 0 ? "sessionExpired" : "sessionClosed";
}

/** Sorts the largest first, and the newest of equally large ones. */
function bySizeAndAge({ tally: left }: Deletion, { tally: right }: Deletion): number {
  return right.count - left.count || Number(right.last.zxid - left.last.zxid);
}
