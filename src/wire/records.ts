/**
 * Records that are part of many messages: identities, ACLs, the two forms of Stat, headers
 * (ZooKeeper 3.9 `zookeeper.jute`, module `org.apache.zookeeper.data` and `.proto`). Decoders throw
 * `WireError`; encoders append to a writer.
 */
import type { JuteReader } from "./jute-reader.ts";
import type { JuteWriter } from "./jute-writer.ts";

/** An identity of a client: an authentication scheme and a name within it. */
export interface Id {
  readonly scheme: string;
  readonly id: string;
}

/** One entry of an ACL: an identity and its permissions, a set of `Perms` bits. */
export interface Acl {
  readonly perms: number;
  readonly id: Id;
}

/** The ACL that lets everybody do everything. */
export const openAcl: readonly Acl[] = [{ perms: 31, id: { scheme: "world", id: "anyone" } }];

export function isSameId(left: Id, right: Id): boolean {
  return left.scheme === right.scheme && left.id === right.id;
}

/** The order of entries does not change access. But `getAcl` shows it, so exact copies keep it. */
export function isSameAcl(
  left: readonly Acl[],
  right: readonly Acl[],
  { ordered = false } = {},
): boolean {
  const isSame = (a: Acl, b: Acl): boolean => a.perms === b.perms && isSameId(a.id, b.id);
  if (ordered) return left.length === right.length && left.every((a, i) => isSame(a, right[i]!));
  const isIn = (acl: readonly Acl[]) => (a: Acl) => acl.some((b) => isSame(a, b));
  return left.every(isIn(right)) && right.every(isIn(left));
}

/** A node's stat as clients see it (68 bytes on the wire). Times are ms since 1970. */
export interface Stat {
  readonly czxid: bigint;
  readonly mzxid: bigint;
  readonly ctimeMs: number;
  readonly mtimeMs: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly ephemeralOwner: bigint;
  readonly dataLength: number;
  readonly numChildren: number;
  readonly pzxid: bigint;
}

/** A node's stat as snapshots store it (60 bytes); `cversion` here counts only creations. */
export interface StatPersisted {
  czxid: bigint;
  mzxid: bigint;
  ctimeMs: number;
  mtimeMs: number;
  version: number;
  cversion: number;
  aversion: number;
  ephemeralOwner: bigint;
  pzxid: bigint;
}

/** The first fields of every reply: the request's xid, the server's last zxid, the result code. */
export interface ReplyHeader {
  readonly xid: number;
  readonly zxid: bigint;
  readonly err: number;
}

export function readId(reader: JuteReader): Id {
  const scheme = reader.readString() ?? "";
  return { scheme, id: reader.readString() ?? "" };
}

export function writeId(writer: JuteWriter, id: Id): void {
  writer.writeString(id.scheme);
  writer.writeString(id.id);
}

function readAclEntry(reader: JuteReader): Acl {
  const perms = reader.readInt();
  return { perms, id: readId(reader) };
}

/** Reads an ACL list; returns null if the vector is null. */
export function readAcl(reader: JuteReader): Acl[] | null {
  return reader.readVector(readAclEntry, 12);
}

export function writeAcl(writer: JuteWriter, acl: readonly Acl[] | null): void {
  writer.writeVector(acl, (entry) => {
    writer.writeInt(entry.perms);
    writeId(writer, entry.id);
  });
}

export function readStat(reader: JuteReader): Stat {
  return {
    czxid: reader.readLong(),
    mzxid: reader.readLong(),
    ctimeMs: reader.readLongNumber(),
    mtimeMs: reader.readLongNumber(),
    version: reader.readInt(),
    cversion: reader.readInt(),
    aversion: reader.readInt(),
    ephemeralOwner: reader.readLong(),
    dataLength: reader.readInt(),
    numChildren: reader.readInt(),
    pzxid: reader.readLong(),
  };
}

export function writeStat(writer: JuteWriter, stat: Stat): void {
  writer.writeLong(stat.czxid);
  writer.writeLong(stat.mzxid);
  writer.writeLongNumber(stat.ctimeMs);
  writer.writeLongNumber(stat.mtimeMs);
  writer.writeInt(stat.version);
  writer.writeInt(stat.cversion);
  writer.writeInt(stat.aversion);
  writer.writeLong(stat.ephemeralOwner);
  writer.writeInt(stat.dataLength);
  writer.writeInt(stat.numChildren);
  writer.writeLong(stat.pzxid);
}

export function readStatPersisted(reader: JuteReader): StatPersisted {
  return {
    czxid: reader.readLong(),
    mzxid: reader.readLong(),
    ctimeMs: reader.readLongNumber(),
    mtimeMs: reader.readLongNumber(),
    version: reader.readInt(),
    cversion: reader.readInt(),
    aversion: reader.readInt(),
    ephemeralOwner: reader.readLong(),
    pzxid: reader.readLong(),
  };
}

export function writeStatPersisted(writer: JuteWriter, stat: Readonly<StatPersisted>): void {
  writer.writeLong(stat.czxid);
  writer.writeLong(stat.mzxid);
  writer.writeLongNumber(stat.ctimeMs);
  writer.writeLongNumber(stat.mtimeMs);
  writer.writeInt(stat.version);
  writer.writeInt(stat.cversion);
  writer.writeInt(stat.aversion);
  writer.writeLong(stat.ephemeralOwner);
  writer.writeLong(stat.pzxid);
}

export function readReplyHeader(reader: JuteReader): ReplyHeader {
  return { xid: reader.readInt(), zxid: reader.readLong(), err: reader.readInt() };
}

export function writeReplyHeader(writer: JuteWriter, header: ReplyHeader): void {
  writer.writeInt(header.xid);
  writer.writeLong(header.zxid);
  writer.writeInt(header.err);
}
