/**
 * The one history that all servers must share. It is built from the transactions that they apply to
 * their trees while they serve. A transaction is decided as soon as a server in service has applied
 * it. Clients may learn of it from then on, so it must be in the history of every server that
 * serves. The model gets the transactions in this order.
 *
 * Checks that prefixes agree, that nothing decided is lost, that each epoch has one leader, and
 * that each transaction is a client's request that was done once.
 */
import { MOVE_CXID } from "../../../src/server/sessions/session-service.ts";
import type { DataTree } from "../../../src/tree/index.ts";
import { ErrorCode, JuteWriter, OpCode, formatHex, writeTxn } from "../../../src/wire/index.ts";
import { zxidCounter, type Txn, type TxnHeader } from "../../../src/wire/index.ts";
import { Violation } from "../violation.ts";
import { ModelMembers, votersOf } from "./model-members.ts";
import { ModelTree, type Outcome } from "./model-tree.ts";
import { QuorumChecker } from "./quorum-checker.ts";
import { showRequest, type MemberRequest, type Roles, type WriteRequest } from "./request.ts";

/** A transaction as one server applied it. */
interface Applied {
  readonly header: TxnHeader;
  readonly txn: Txn;
  /** The newest zxid in the tree before this transaction. */
  readonly after: bigint;
}

interface Asked {
  readonly request: WriteRequest;
  /** xid of the previous write on the same connection; 0 for the first write. */
  readonly afterXid: number;
}

interface Decided {
  readonly index: number;
  readonly bytes: Buffer;
}

/** Is notified when sessions expire, and of events that may delay signs of life. */
export interface SessionWatcher {
  /** Called when a fault starts or ends, or when a server may get another leader. */
  disturbed(): void;
  /** Called when a session expires. @throws Violation if the session should still be alive. */
  expired(sessionId: bigint, zxid: bigint): void;
}

export class History {
  readonly model = new ModelTree();
  readonly members: ModelMembers;
  readonly quorums = new QuorumChecker();
  readonly #decided = new Map<bigint, Decided>();
  readonly #order: bigint[] = [0n];
  /** Every transaction that any tree has applied, by zxid, with its closest predecessor. */
  readonly #seen = new Map<bigint, Applied>();
  /** Transactions that a tree has applied and that are not known to be decided. */
  readonly #pending = new WeakMap<DataTree, Applied[]>();
  readonly #leaders = new Map<number, string>();
  /** Requests of clients, by session and xid. */
  readonly #asked = new Map<bigint, Map<number, Asked>>();
  /** Outcomes of the decided requests, by zxid. */
  readonly #outcomes = new Map<bigint, Outcome>();
  readonly #zxids = new Map<WriteRequest, bigint>();
  readonly #sessionWatcher: SessionWatcher;
  /** xid of each session's newest decided request. */
  readonly #lastXids = new Map<bigint, number>();
  /** xid of each session's newest request that was refused because the session had moved. */
  readonly #refusedXids = new Map<bigint, number>();
  /** xid of each session's newest answered sync. No earlier write may take effect afterwards. */
  readonly #syncedXids = new Map<bigint, number>();
  readonly #writer = new JuteWriter(1024);

  /** @param first the members at the start. */
  constructor(first: Roles, sessionWatcher: SessionWatcher) {
    this.members = new ModelMembers(first);
    this.#sessionWatcher = sessionWatcher;
  }

  /** The zxid of the newest decided transaction. */
  get newestZxid(): bigint {
    return this.#order[this.#order.length - 1]!;
  }

  get count(): number {
    return this.#order.length - 1;
  }

  get epochCount(): number {
    return this.#leaders.size;
  }

  asks(sessionId: bigint, xid: number, asked: Asked): void {
    let requests = this.#asked.get(sessionId);
    if (requests === undefined) {
      requests = new Map();
      this.#asked.set(sessionId, requests);
    }
    requests.set(xid, asked);
  }

  synced(sessionId: bigint, xid: number): void {
    this.#syncedXids.set(sessionId, xid);
  }

  /** @throws Violation unless a reply or an event may have this zxid. */
  shown(zxid: bigint, who: string): void {
    if (zxid < 0n || zxidCounter(zxid) === 0 || this.#decided.has(zxid)) return;
    throw new Violation("clients see only decided transactions", `${who} sees ${formatHex(zxid)}`);
  }

  /** Returns the zxid at which a request was carried out, with or without success. */
  zxidOf(request: WriteRequest): bigint | undefined {
    return this.#zxids.get(request);
  }

  outcomeOf(zxid: bigint): Outcome | undefined {
    return this.#outcomes.get(zxid);
  }

  /** Records that a tree has applied a transaction. Nobody may know yet whether it is decided. */
  applied(tree: DataTree, after: bigint, header: TxnHeader, txn: Txn): void {
    let pending = this.#pending.get(tree);
    if (pending === undefined) {
      pending = [];
      this.#pending.set(tree, pending);
    }
    const one: Applied = { header, txn, after };
    pending.push(one);
    const { zxid } = header;
    if (after < zxid && after >= (this.#seen.get(zxid)?.after ?? 0n)) this.#seen.set(zxid, one);
  }

  /** Marks everything that a tree has applied as decided, because its server serves. */
  serves(tree: DataTree, who: string): void {
    const pending = this.#pending.get(tree) ?? [];
    this.#decideUpTo(pending[0]?.after ?? tree.lastProcessedZxid, who);
    for (const applied of pending) this.#decide(applied, who);
    pending.length = 0;
  }

  /**
   * Marks what a tree got from a snapshot as decided. Possibly no server in service has applied
   * these transactions: the leader that logged them can be gone before its epoch is established,
   * and a server that got a snapshot from it can lead the next epoch.
   */
  #decideUpTo(zxid: bigint, who: string): void {
    const missing: Applied[] = [];
    for (let at = zxid; at > this.newestZxid;) {
      const one = this.#seen.get(at);
      if (one === undefined) break;
      missing.push(one);
      at = one.after;
    }
    for (const applied of missing.reverse()) this.#decide(applied, who);
  }

  /** Records that a server leads an epoch and serves. */
  leads(epoch: number, sid: bigint, who: string): void {
    const voters = votersOf(this.members.newest.roles);
    if (!voters.includes(sid)) {
      throw new Violation("leaders are voters", `${who} leads voters ${voters.join(" ")}`);
    }
    const before = this.#leaders.get(epoch);
    if (before !== undefined && before !== who) {
      throw new Violation("one leader per epoch", `${before} and ${who} lead epoch ${epoch}`);
    }
    this.#leaders.set(epoch, who);
  }

  #decide(applied: Applied, who: string): void {
    const { header, after, txn } = applied;
    const { zxid } = header;
    this.#writer.rewind(0);
    writeTxn(this.#writer, header, txn, null);
    const known = this.#decided.get(zxid);
    if (known !== undefined) {
      // A snapshot may already contain this transaction. The server then applies it a second time.
      if (!known.bytes.equals(this.#writer.peek())) {
        throw new Violation("committed prefixes agree", `${who} has another ${formatHex(zxid)}`);
      }
      this.#expectNoGap(known.index, after, who, zxid);
      return;
    }
    const { newestZxid } = this;
    if (after < newestZxid) {
      const text =
        `${who} serves ${formatHex(zxid)} after ${formatHex(after)}, ` +
        `without the decided ${formatHex(newestZxid)}`;
      throw new Violation("acknowledged writes survive", text);
    }
    this.#decided.set(zxid, { index: this.#order.length, bytes: this.#writer.takeCopy() });
    this.#order.push(zxid);
    this.#feed(applied, who);
    this.quorums.decided(zxid, this.members.decidersOf(zxid), who);
  }

  #expectNoGap(index: number, after: bigint, who: string, zxid: bigint): void {
    const previous = this.#order[index - 1]!;
    if (after >= previous) return;
    const text = `${who} applies ${formatHex(zxid)} after ${formatHex(after)}, without ${formatHex(previous)}`;
    throw new Violation("no gaps", text);
  }

  /** Passes a transaction to the model, which must get the same outcome. */
  #feed({ header, txn }: Applied, who: string): void {
    const { clientId, cxid, zxid } = header;
    if (txn.type === OpCode.createSession) {
      if (this.model.hasSession(clientId)) {
        throw new Violation("session ids are one session's", `${formatHex(clientId)} is in use`);
      }
      this.model.openSession(clientId);
      this.#lastXids.delete(clientId);
      this.#refusedXids.delete(clientId);
      this.#syncedXids.delete(clientId);
      return;
    }
    if (cxid === MOVE_CXID && errorOf(txn) === ErrorCode.sessionMoved) return;
    const asked = this.#asked.get(clientId)?.get(cxid);
    const request = asked?.request;
    if (txn.type === OpCode.closeSession && request?.kind !== "close") {
      if (this.model.hasSession(clientId)) this.#sessionWatcher.expired(clientId, zxid);
      this.model.closeSession(clientId, zxid);
      return;
    }
    if (asked === undefined || request === undefined) {
      const text = `${formatHex(zxid)}, type ${txn.type}, session ${formatHex(clientId)}, xid ${cxid}`;
      throw new Violation("transactions are asked for", text);
    }
    const err = errorOf(txn);
    if (err === ErrorCode.sessionMoved) {
      this.#outcomes.set(zxid, { err });
      this.#refusedXids.set(clientId, cxid);
      return;
    }
    // A request that comes after the end of its session changes nothing and gets no reply.
    if (this.model.hasSession(clientId)) this.#expectInOrder(header, asked, who);
    const outcome =
      request.kind === "reconfig"
        ? this.#changeMembers(request, header, txn)
        : this.model.apply(clientId, request, zxid);
    this.#outcomes.set(zxid, outcome);
    if (!this.#zxids.has(request)) this.#zxids.set(request, zxid);
    if (outcome.err === err || (request.kind === "close" && err === 0)) return;
    const text = `${showRequest(request)} as ${formatHex(zxid)} came to ${err}, expected ${outcome.err}`;
    throw new Violation("requests do what they say", text);
  }

  /** Applies a reconfiguration to the model, and compares the text of the new configuration. */
  #changeMembers(request: MemberRequest, { clientId, zxid }: TxnHeader, txn: Txn): Outcome {
    if (!this.model.hasSession(clientId)) return { err: ErrorCode.sessionExpired };
    const err = errorOf(txn);
    const outcome = this.members.apply(request, zxid, err);
    if (outcome.err === 0) this.#sessionWatcher.disturbed();
    const text = txn.type === OpCode.reconfig ? txn.data?.toString() : undefined;
    if (err !== 0 || outcome.text === text) return outcome;
    const problem = `${showRequest(request)} makes '${text}', expected '${outcome.text}'`;
    throw new Violation("requests do what they say", problem);
  }

  /**
   * Checks the order of a client's requests, whose numbers ascend. Each request is done once, none
   * before an earlier one, and none without the earlier writes of the same connection.
   */
  #expectInOrder({ clientId, cxid, zxid }: TxnHeader, { afterXid }: Asked, who: string): void {
    const before = this.#lastXids.get(clientId) ?? 0;
    this.#lastXids.set(clientId, cxid);
    const text = `${who} does request ${cxid} of ${formatHex(clientId)} as ${formatHex(zxid)}, after ${before}`;
    if (cxid === before) throw new Violation("requests are done once", text);
    if (cxid < before) throw new Violation("requests are done in order", text);
    if (cxid < (this.#syncedXids.get(clientId) ?? 0)) {
      throw new Violation("a sync settles all earlier writes", text);
    }
    if (afterXid <= Math.max(before, this.#refusedXids.get(clientId) ?? 0)) return;
    throw new Violation("no request is left out", `${text}, without ${afterXid}`);
  }
}

/** Returns the error code of a refused request; 0 if it was not refused. */
function errorOf(txn: Txn): number {
  if (txn.type === OpCode.error) return txn.err;
  if (txn.type !== OpCode.multi) return 0;
  for (const part of txn.txns) if (part.type === OpCode.error && part.err !== 0) return part.err;
  return 0;
}
