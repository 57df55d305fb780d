/**
 * Ensemble's request for the changes of a subtree (decision 0034). A reader pulls one batch after
 * the other over its session. When it has all, the server announces more by a watch event.
 */
import type { JuteReader } from "./jute-reader.ts";
import type { JuteWriter } from "./jute-writer.ts";
import { OpCode } from "./protocol.ts";
import { openAcl, readAcl, writeAcl, type Acl } from "./records.ts";
import { WireError } from "./wire-error.ts";

/** The type of the request; see `FEED_OP`. */
export const CHANGES_OP = 2001;

/**
 * Feature detection, because other servers disconnect on an unknown request. The client syncs the
 * path `question`: they echo it, and a server that supports changes replies with `answer`.
 */
export const CHANGES_PROBE = { question: "/zookeeper/changes", answer: "/zookeeper/changes/1" };

/** Returns the path for the reply to a sync. */
export function syncAnswerOf(path: string): string {
  return path === CHANGES_PROBE.question ? CHANGES_PROBE.answer : path;
}

/** As `after`: the newest transaction of the server. */
export const FROM_NOW = -1n;

/** What a transaction has done to one node. */
export type Change =
  | {
      readonly type: "create";
      readonly path: string;
      readonly data: Buffer | null;
      /** 0, except in a snapshot. */
      readonly version: number;
      readonly acl: readonly Acl[];
      /** The session of an ephemeral node; 0 for other nodes. */
      readonly ephemeralOwner: bigint;
      /** Internal, and only on request: the stored owner, which marks containers and TTLs. */
      readonly storedOwner?: bigint;
    }
  | {
      readonly type: "setData";
      readonly path: string;
      readonly data: Buffer | null;
      readonly version: number;
    }
  | { readonly type: "setAcl"; readonly path: string; readonly acl: readonly Acl[] }
  | { readonly type: "delete"; readonly path: string };

export interface ChangesRequest {
  /** Tells the readers of one connection apart. */
  readonly id: number;
  /** Null ends the reader. */
  readonly path: string | null;
  readonly after: bigint;
  /** The history that `after` belongs to, if the reader knows it. */
  readonly history: string | null;
  /** Asks for `storedOwner`. Servers of 0.6.0 ignore it. */
  readonly wantsOwners?: boolean;
}

export interface ChangedTxn {
  readonly zxid: bigint;
  readonly timeMs: number;
  readonly changes: readonly Change[];
}

export interface ChangeBatch {
  readonly history: string | null;
  /** The reader has all up to this zxid now. */
  readonly position: bigint;
  /** Whether the reader must wait for an event before it asks again. */
  readonly isDrained: boolean;
  /** Whether changes were left out, because the reader may not read them. */
  readonly hasHidden: boolean;
  readonly txns: readonly ChangedTxn[];
}

const REFUSALS = [
  "tooOld",
  "otherHistory",
  "noAuth",
  "badArguments",
  "unimplemented",
  "quotaExceeded",
  "throttledOp",
] as const;

/** Why a reader gets nothing. The library has the same names for its errors. */
export interface ChangesRefusal {
  readonly code: (typeof REFUSALS)[number];
  readonly reason: string;
}

/** Returns the path of the events for a reader. No node has it. */
export function wakePathOf(id: number): string {
  return `${CHANGES_PROBE.question}/reader-${id}`;
}

export function writeChangesRequest(writer: JuteWriter, request: ChangesRequest): void {
  writer.writeInt(request.id);
  writer.writeString(request.path);
  writer.writeLong(request.after);
  writer.writeString(request.history);
  if (request.wantsOwners === true) writer.writeBool(true);
}

/** @throws WireError */
export function readChangesRequest(reader: JuteReader): ChangesRequest {
  const id = reader.readInt();
  const path = reader.readString();
  const position = { after: reader.readLong(), history: reader.readString() };
  return { id, path, ...position, wantsOwners: reader.remaining > 0 && reader.readBool() };
}

export function writeChangesReply(
  writer: JuteWriter,
  reply: ChangeBatch | ChangesRefusal,
  wantsOwners = false,
): void {
  if ("code" in reply) {
    writer.writeString(reply.code);
    writer.writeString(reply.reason);
    return;
  }
  writer.writeString(null);
  writer.writeString(reply.history);
  writer.writeLong(reply.position);
  writer.writeBool(reply.isDrained);
  writer.writeBool(reply.hasHidden);
  writer.writeVector(reply.txns, ({ zxid, timeMs, changes }) => {
    writer.writeLong(zxid);
    writer.writeLongNumber(timeMs);
    writer.writeVector(changes, (change) => writeChange(writer, change, wantsOwners));
  });
}

/** The result has no views of the reader's bytes. @throws WireError */
export function readChangesReply(reader: JuteReader): ChangeBatch | ChangesRefusal {
  const refusal = reader.readString();
  if (refusal !== null) {
    const code = REFUSALS.find((known) => known === refusal) ?? "unimplemented";
    return { code, reason: reader.readRequiredString("reason") };
  }
  const history = reader.readString();
  const position = reader.readLong();
  const isDrained = reader.readBool();
  const hasHidden = reader.readBool();
  const readTxn = (): ChangedTxn => ({
    zxid: reader.readLong(),
    timeMs: reader.readLongNumber(),
    changes: reader.readVector(readChange, 8) ?? [],
  });
  return { history, position, isDrained, hasHidden, txns: reader.readVector(readTxn, 20) ?? [] };
}

const TYPES = {
  create: OpCode.create,
  setData: OpCode.setData,
  setAcl: OpCode.setACL,
  delete: OpCode.delete,
  createWithOwner: OpCode.create2,
};

function writeChange(writer: JuteWriter, change: Change, wantsOwners: boolean): void {
  const storedOwner = wantsOwners && change.type === "create" ? change.storedOwner : undefined;
  writer.writeInt(storedOwner === undefined ? TYPES[change.type] : TYPES.createWithOwner);
  writer.writeString(change.path);
  if ("data" in change) {
    writer.writeBuffer(change.data);
    writer.writeInt(change.version);
  }
  if ("acl" in change) writeAcl(writer, change.acl);
  if (change.type === "create") writer.writeLong(change.ephemeralOwner);
  if (storedOwner !== undefined) writer.writeLong(storedOwner);
}

function readChange(reader: JuteReader): Change {
  const type = reader.readInt();
  const path = reader.readRequiredString("path");
  if (type === TYPES.delete) return { type: "delete", path };
  if (type === TYPES.setAcl) return { type: "setAcl", path, acl: readAcl(reader) ?? openAcl };
  const view = reader.readBuffer();
  const value = { path, data: view && Buffer.from(view), version: reader.readInt() };
  if (type === TYPES.setData) return { type: "setData", ...value };
  if (type !== TYPES.create && type !== TYPES.createWithOwner) {
    throw new WireError("unknown-type", `Cannot decode change ${type}`);
  }
  const acl = readAcl(reader) ?? openAcl;
  const created = { type: "create", ...value, acl, ephemeralOwner: reader.readLong() } as const;
  return type === TYPES.create ? created : { ...created, storedOwner: reader.readLong() };
}
