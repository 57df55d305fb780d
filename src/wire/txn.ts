/**
 * Transactions, which the leader proposes, logs store and every server applies (ZooKeeper 3.9
 * `zookeeper.jute`, module `org.apache.zookeeper.txn`; `SerializeUtils`). A payload is TxnHeader +
 * record + optional TxnDigest; PROPOSAL packets and log records carry payloads. A transaction
 * contains what to do and no checks, because the leader made all checks before.
 */
import { longAt } from "./big-endian.ts";
import { JuteReader } from "./jute-reader.ts";
import type { JuteWriter } from "./jute-writer.ts";
import { OpCode } from "./protocol.ts";
import { readAcl, writeAcl, type Acl } from "./records.ts";
import { WireError } from "./wire-error.ts";

/** Position of a transaction in the history, and the request that it comes from (32 bytes). */
export interface TxnHeader {
  /** Session that sent the request. */
  readonly clientId: bigint;
  /** The request's xid in that session. */
  readonly cxid: number;
  readonly zxid: bigint;
  /** The leader's wall clock, in ms since 1970. */
  readonly timeMs: number;
  readonly type: number;
}

export interface CreateTxn {
  readonly type: typeof OpCode.create | typeof OpCode.create2;
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly Acl[] | null;
  readonly ephemeral: boolean;
  /** The parent's stored cversion after this creation; -1 in very old logs: add one. */
  readonly parentCVersion: number;
}

export interface CreateContainerTxn {
  readonly type: typeof OpCode.createContainer;
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly Acl[] | null;
  readonly parentCVersion: number;
}

export interface CreateTtlTxn {
  readonly type: typeof OpCode.createTTL;
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly Acl[] | null;
  readonly parentCVersion: number;
  readonly ttlMs: number;
}

export interface DeleteTxn {
  readonly type: typeof OpCode.delete | typeof OpCode.deleteContainer;
  readonly path: string;
}

/** setData and reconfig: `version` is the node's version after the transaction. */
export interface SetDataTxn {
  readonly type: typeof OpCode.setData | typeof OpCode.reconfig;
  readonly path: string;
  readonly data: Buffer | null;
  readonly version: number;
}

/** `version` is the node's aversion after the transaction. */
export interface SetAclTxn {
  readonly type: typeof OpCode.setACL;
  readonly path: string;
  readonly acl: readonly Acl[] | null;
  readonly version: number;
}

export interface CheckVersionTxn {
  readonly type: typeof OpCode.check;
  readonly path: string;
  readonly version: number;
}

export interface CreateSessionTxn {
  readonly type: typeof OpCode.createSession;
  readonly timeoutMs: number;
}

/**
 * `paths` are the session's ephemeral nodes. Null means that the tree must find them: in logs of
 * ZooKeeper 3.5, and of leaders with `closeSessionTxn.enabled=false`.
 */
export interface CloseSessionTxn {
  readonly type: typeof OpCode.closeSession;
  readonly paths: readonly string[] | null;
}

/** A request that failed its checks; all servers record the same outcome. */
export interface ErrorTxn {
  readonly type: typeof OpCode.error;
  readonly err: number;
}

/** A transaction other than a multi. */
export type SingleTxn =
  | CreateTxn
  | CreateContainerTxn
  | CreateTtlTxn
  | DeleteTxn
  | SetDataTxn
  | SetAclTxn
  | CheckVersionTxn
  | CreateSessionTxn
  | CloseSessionTxn
  | ErrorTxn;

/** Operations that all succeed or all fail. Ensemble leaders log a failed multi as `ErrorTxn`s. */
export interface MultiTxn {
  readonly type: typeof OpCode.multi;
  readonly txns: readonly SingleTxn[];
}

export type Txn = SingleTxn | MultiTxn;

/** Digest of the whole tree after a transaction: see `tree/digest.ts`. */
export interface TxnDigest {
  readonly version: number;
  /** Unsigned 64 bits. */
  readonly treeDigest: bigint;
}

/** Bytes that a `TxnDigest` takes in a payload. */
export const DIGEST_BYTES = 12;
/** Bytes of the record of an `ErrorTxn`. */
export const ERROR_BYTES = 4;

export interface DecodedTxn {
  readonly header: TxnHeader;
  readonly txn: Txn;
  readonly digest: TxnDigest | null;
}

export function readTxnHeader(reader: JuteReader): TxnHeader {
  return {
    clientId: reader.readLong(),
    cxid: reader.readInt(),
    zxid: reader.readLong(),
    timeMs: reader.readLongNumber(),
    type: reader.readInt(),
  };
}

export function writeTxnHeader(writer: JuteWriter, header: TxnHeader): void {
  writer.writeLong(header.clientId);
  writer.writeInt(header.cxid);
  writer.writeLong(header.zxid);
  writer.writeLongNumber(header.timeMs);
  writer.writeInt(header.type);
}

function readPath(reader: JuteReader): string {
  return reader.readRequiredString("transaction path");
}

function readSingleTxn(reader: JuteReader, type: number): SingleTxn {
  switch (type) {
    case OpCode.create:
    case OpCode.create2:
      return {
        type,
        path: readPath(reader),
        data: reader.readBuffer(),
        acl: readAcl(reader),
        ephemeral: reader.readBool(),
        // CreateTxnV0, written before 3.4, ends here.
        parentCVersion: reader.remaining >= 4 ? reader.readInt() : -1,
      };
    case OpCode.createContainer:
      return {
        type,
        path: readPath(reader),
        data: reader.readBuffer(),
        acl: readAcl(reader),
        parentCVersion: reader.readInt(),
      };
    case OpCode.createTTL:
      return {
        type,
        path: readPath(reader),
        data: reader.readBuffer(),
        acl: readAcl(reader),
        parentCVersion: reader.readInt(),
        ttlMs: reader.readLongNumber(),
      };
    case OpCode.delete:
    case OpCode.deleteContainer:
      return { type, path: readPath(reader) };
    case OpCode.setData:
    case OpCode.reconfig:
      return { type, path: readPath(reader), data: reader.readBuffer(), version: reader.readInt() };
    case OpCode.setACL:
      return { type, path: readPath(reader), acl: readAcl(reader), version: reader.readInt() };
    case OpCode.check:
      return { type, path: readPath(reader), version: reader.readInt() };
    case OpCode.createSession:
      return { type, timeoutMs: reader.readInt() };
    case OpCode.closeSession:
      return { type, paths: readClosedPaths(reader) };
    case OpCode.error:
      return { type, err: reader.readInt() };
    default:
      throw unknownTxn(type);
  }
}

export function unknownTxn(type: number): WireError {
  return new WireError("unknown-type", `Cannot decode transaction: unknown type ${type}`);
}

export function readClosedPaths(reader: JuteReader): readonly string[] | null {
  return hasClosedPaths(reader) ? reader.readVector(readPath, 4) : null;
}

/**
 * Whether paths come next, each of which takes at least 5 bytes. If 12 bytes remain, they are
 * either one path after its count, 1, or a digest alone, which begins with its version, 2.
 */
function hasClosedPaths(reader: JuteReader): boolean {
  if (reader.remaining !== DIGEST_BYTES) return reader.remaining >= 4;
  const start = reader.offset;
  const count = reader.readInt();
  reader.rewind(start);
  return count === 1;
}

function readTxn(reader: JuteReader, type: number): Txn {
  if (type !== OpCode.multi) return readSingleTxn(reader, type);
  const readPart = (r: JuteReader): SingleTxn => {
    const partType = r.readInt();
    const data = r.readBuffer() ?? Buffer.alloc(0);
    // ZooKeeper changes the type of the parts before a failing one, and keeps their longer records.
    if (partType === OpCode.error && data.length > ERROR_BYTES) return { type: partType, err: 0 };
    return readSingleTxn(new JuteReader(data), partType);
  };
  return { type, txns: reader.readVector(readPart, 8) ?? [] };
}

/** Decodes a payload; buffers in the result are views of `payload`. */
export function decodeTxn(payload: Buffer): DecodedTxn {
  const reader = new JuteReader(payload);
  const header = readTxnHeader(reader);
  const txn = readTxn(reader, header.type);
  const hasDigest = reader.remaining >= DIGEST_BYTES;
  const digest = hasDigest
    ? { version: reader.readInt(), treeDigest: BigInt.asUintN(64, reader.readLong()) }
    : null;
  return { header, txn, digest };
}

function writeSingleTxn(writer: JuteWriter, txn: SingleTxn): void {
  switch (txn.type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      writer.writeString(txn.path);
      writer.writeBuffer(txn.data);
      writeAcl(writer, txn.acl);
      if (txn.type === OpCode.create || txn.type === OpCode.create2) {
        writer.writeBool(txn.ephemeral);
      }
      writer.writeInt(txn.parentCVersion);
      if (txn.type === OpCode.createTTL) writer.writeLongNumber(txn.ttlMs);
      break;
    case OpCode.delete:
    case OpCode.deleteContainer:
      writer.writeString(txn.path);
      break;
    case OpCode.setData:
    case OpCode.reconfig:
      writer.writeString(txn.path);
      writer.writeBuffer(txn.data);
      writer.writeInt(txn.version);
      break;
    case OpCode.setACL:
      writer.writeString(txn.path);
      writeAcl(writer, txn.acl);
      writer.writeInt(txn.version);
      break;
    case OpCode.check:
      writer.writeString(txn.path);
      writer.writeInt(txn.version);
      break;
    case OpCode.createSession:
      writer.writeInt(txn.timeoutMs);
      break;
    case OpCode.closeSession:
      if (txn.paths === null) break;
      writer.writeVector(txn.paths, (path) => {
        writer.writeString(path);
      });
      break;
    case OpCode.error:
      writer.writeInt(txn.err);
      break;
  }
}

/** Appends TxnHeader + record + digest (when given) to `writer`. */
export function writeTxn(
  writer: JuteWriter,
  header: TxnHeader,
  txn: Txn,
  digest: TxnDigest | null,
): void {
  writeTxnHeader(writer, header);
  if (txn.type === OpCode.multi) {
    writer.writeVector(txn.txns, (part) => {
      writer.writeInt(part.type);
      const length = writer.reserveInt();
      writeSingleTxn(writer, part);
      writer.patchLength(length);
    });
  } else {
    writeSingleTxn(writer, txn);
  }
  if (digest === null) return;
  writer.writeInt(digest.version);
  writer.writeLong(digest.treeDigest);
}

/** Returns the operations of a transaction that take effect: none if one of them has failed. */
export function effectiveParts(txn: Txn): readonly SingleTxn[] {
  const parts = txn.type === OpCode.multi ? txn.txns : [txn];
  return parts.some(({ type }) => type === OpCode.error) ? [] : parts;
}

/** Returns the zxid of a payload without decoding the rest. */
export function payloadZxid(payload: Buffer): bigint {
  if (payload.length < 32) {
    throw new WireError("truncated", `Cannot read zxid: payload has ${payload.length} bytes`);
  }
  return longAt(payload, 12);
}
