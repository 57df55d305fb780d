/**
 * Readers that are fed together, from one point of the history. A transaction costs a look-up for
 * each level of its paths, and is decoded only if it concerns somebody.
 */
import { PathKey, ttlOwner } from "../../../tree/index.ts";
import { OpCode, effectiveParts, formatHex, isZooKeeperPath } from "../../../wire/index.ts";
import { CONTAINER_OWNER, openAcl, parentPath, zxidCounter } from "../../../wire/index.ts";
import type { Change, ChangesRefusal, SingleTxn, TxnView } from "../../../wire/index.ts";
import { SLOT_BYTES, type ChangeReader, type SharedTxn } from "./change-reader.ts";

/** What a decoded transaction, and each of its changes, costs besides the bytes of the log. */
const OBJECT_BYTES = 200;

const UNLISTED: ChangesRefusal = {
  code: "tooOld",
  reason:
    "the log omits a closed session's ephemeral znodes, as with closeSessionTxn.enabled=false",
};

const key = new PathKey();

export function notInHistory(zxid: bigint): ChangesRefusal {
  const reason = `this ensemble has no transaction ${formatHex(zxid)}`;
  return { code: "otherHistory", reason: `${reason}: it was restored or replaced` };
}

export class ReaderGroup {
  /** The last transaction that was offered. */
  position: bigint;
  readonly readers = new Set<ChangeReader>();
  readonly #byPath = new Map<string, Set<ChangeReader>>();

  constructor(position: bigint) {
    this.position = position;
  }

  /** The reader must not be behind `position`. */
  add(reader: ChangeReader): void {
    reader.leaveSource();
    reader.source = this;
    this.readers.add(reader);
    this.#byPath.set(reader.path, (this.#byPath.get(reader.path) ?? new Set()).add(reader));
  }

  delete(reader: ChangeReader): void {
    this.readers.delete(reader);
    const others = this.#byPath.get(reader.path);
    others?.delete(reader);
    if (others?.size === 0) this.#byPath.delete(reader.path);
  }

  /**
   * Queues the transaction after `position` for those whom it concerns, and dismisses those that
   * are full then. Returns the work done, in bytes.
   */
  offer(view: TxnView): number {
    const { zxid } = view;
    if (zxid !== this.position + 1n) this.#checkGap(zxid);
    const isUnlisted = view.type === OpCode.closeSession && view.at(0).paths === null;
    let txn: SharedTxn | undefined;
    for (const reader of isUnlisted ? this.readers : this.#concernedBy(view)) {
      if (zxid <= reader.queuedZxid) continue;
      if (isUnlisted) reader.refuse(UNLISTED);
      else reader.push((txn ??= decode(view)));
      if (reader.isFull) reader.leaveSource();
    }
    this.position = zxid;
    return txn === undefined ? view.payloadBytes : txn.bytes + txn.holders * SLOT_BYTES;
  }

  /** A zxid in the gap between two epochs was truncated, or comes from another ensemble. */
  #checkGap(next: bigint): void {
    for (const reader of this.readers) {
      const zxid = reader.queuedZxid;
      const isInGap = zxid > this.position && zxid < next && zxidCounter(zxid) !== 0;
      if (isInGap) reader.refuse(notInHistory(zxid));
    }
  }

  #concernedBy(view: TxnView): Iterable<ChangeReader> {
    let found: Set<ChangeReader> | undefined;
    let groups: Set<unknown> | undefined;
    for (let path of pathsOf(view)) {
      for (; ; path = parentPath(path)) {
        const group = this.#byPath.get(path);
        if (group !== undefined && groups?.has(group) !== true) {
          (groups ??= new Set()).add(group);
          for (const reader of group) (found ??= new Set()).add(reader);
        }
        if (path === "/") break;
      }
    }
    return found ?? [];
  }
}

function pathsOf(view: TxnView): readonly string[] {
  if (view.firstError !== -1 || view.type === OpCode.createSession) return [];
  if (view.type === OpCode.closeSession) return view.at(0).paths ?? [];
  const paths: string[] = [];
  for (let index = 0; index < view.count; index++) {
    const op = view.at(index);
    if (op.type !== OpCode.check) paths.push(key.setField(op.view, op.pathAt).text);
  }
  return paths;
}

function decode(view: TxnView): SharedTxn {
  const { header, txn } = view.decode();
  const changes = effectiveParts(txn)
    .flatMap((part) => changesOf(part, header.clientId))
    .filter(({ path }) => !isZooKeeperPath(path));
  const bytes = view.payloadBytes + OBJECT_BYTES * (1 + changes.length);
  return { zxid: header.zxid, timeMs: header.timeMs, changes, bytes, holders: 0 };
}

function changesOf(txn: SingleTxn, sessionId: bigint): Change[] {
  if ("parentCVersion" in txn) {
    const { path, data, acl } = txn;
    const ephemeralOwner = "ephemeral" in txn && txn.ephemeral ? sessionId : 0n;
    const mark = txn.type === OpCode.createContainer ? CONTAINER_OWNER : ephemeralOwner;
    const owners = { ephemeralOwner, storedOwner: "ttlMs" in txn ? ttlOwner(txn.ttlMs) : mark };
    return [{ type: "create", path, data, version: 0, acl: acl ?? openAcl, ...owners }];
  }
  switch (txn.type) {
    case OpCode.setData:
      return [{ type: "setData", path: txn.path, data: txn.data, version: txn.version }];
    case OpCode.setACL:
      return [{ type: "setAcl", path: txn.path, acl: txn.acl ?? openAcl }];
    case OpCode.delete:
    case OpCode.deleteContainer:
      return [{ type: "delete", path: txn.path }];
    case OpCode.closeSession:
      return (txn.paths ?? []).map((path) => ({ type: "delete", path }));
    default:
      return [];
  }
}
