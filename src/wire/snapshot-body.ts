/**
 * The body of a snapshot: sessions, ACL table, nodes (ZooKeeper 3.9 `SerializeUtils`,
 * `DataTree.serialize`). The same bytes follow a SNAP packet on the quorum port, and are between
 * header and seals in a snapshot file. The encoder reads a source and yields chunks, so that a
 * large tree can be written in slices while it changes. The decoder takes chunks as they arrive and
 * feeds a sink.
 */
import { formatLimit } from "../base/index.ts";
import { EncodedNodes } from "./encoded-nodes.ts";
import { JuteReader } from "./jute-reader.ts";
import { JuteWriter } from "./jute-writer.ts";
import { TXN_BYTES_MAX } from "./protocol.ts";
import { readAcl, readStatPersisted, writeAcl, writeStatPersisted } from "./records.ts";
import type { Acl, StatPersisted } from "./records.ts";
import { WireError } from "./wire-error.ts";

/** A node as a snapshot stores it. The root's path is "". `aclIndex` -1 means `openAcl`. */
export interface SnapshotNode {
  readonly path: string;
  readonly data: Buffer | null;
  readonly aclIndex: number;
  readonly stat: Readonly<StatPersisted>;
}

/** The content of a tree for a snapshot. The iteration may be spread over many turns. */
export interface SnapshotSource {
  /** Global sessions and their timeouts in milliseconds. */
  sessions(): readonly (readonly [sessionId: bigint, timeoutMs: number])[];
  /** The same sessions, from a source that can give them without a copy. */
  readonly globalSessions?: ReadonlyMap<bigint, number>;
  /** ACLs by index; indexes are positive. */
  acls(): readonly (readonly [index: number, acl: readonly Acl[]])[];
  /** Nodes, parents before their children, the root first with path "". */
  nodes(): Iterable<SnapshotNode>;
  /** The same nodes, from a source that can write them without making strings and buffers. */
  encodableNodes?(): Iterable<EncodableNode>;
}

interface EncodableNode {
  /** Appends path, data, the ACL's index as a long, and the persisted stat. */
  writeTo(writer: JuteWriter): void;
}

/** Receives the content of a snapshot, in the order of the methods. */
export interface SnapshotSink {
  session(sessionId: bigint, timeoutMs: number): void;
  acl(index: number, acl: readonly Acl[]): void;
  /** The node's data is valid during the call only. */
  node(node: SnapshotNode): void;
  /**
   * Gets the nodes first, which saves decoding them, and skips those that it takes. `node` gets the
   * one at which it stops. The bytes are valid during the call only.
   */
  takeEncoded?(nodes: EncodedNodes): void;
}

const SESSION_CHUNK_BYTES = 256 * 1024;

/** Encodes a snapshot body; yields a chunk whenever it has about `chunkBytes`. */
export function* encodeSnapshotBody(
  source: SnapshotSource,
  chunkBytes: number = 16 * 1024,
): Generator<Buffer, void, undefined> {
  for (const chunk of lendSnapshotBody(source, () => chunkBytes)) yield Buffer.from(chunk);
}

/** Like `encodeSnapshotBody`, without garbage: each chunk is overwritten by the next one. */
export function* lendSnapshotBody(
  source: SnapshotSource,
  chunkBytes: () => number,
): Generator<Buffer, void, undefined> {
  const writer = new JuteWriter();
  const lend = (): Buffer => {
    const chunk = writer.peek();
    writer.rewind(0);
    return chunk;
  };
  // The count comes first, so all sessions are encoded in one step, then yielded in chunks.
  const sessions = source.globalSessions ?? source.sessions();
  writer.writeInt("size" in sessions ? sessions.size : sessions.length);
  for (const [sessionId, timeoutMs] of sessions) {
    writer.writeLong(sessionId);
    writer.writeInt(timeoutMs);
  }
  const acls = source.acls();
  if (writer.length > SESSION_CHUNK_BYTES) {
    const all = lend();
    for (let at = 0; at < all.length;) yield all.subarray(at, (at += SESSION_CHUNK_BYTES));
  }
  writer.writeInt(acls.length);
  for (const [index, acl] of acls) {
    writer.writeLongNumber(index);
    writeAcl(writer, acl);
    if (writer.length >= chunkBytes()) yield lend();
  }
  for (const node of source.encodableNodes?.() ?? source.nodes()) {
    if ("writeTo" in node) node.writeTo(writer);
    else writeNode(writer, node);
    if (writer.length >= chunkBytes()) yield lend();
  }
  writer.writeString("/");
  yield lend();
}

function writeNode(writer: JuteWriter, node: SnapshotNode): void {
  writer.writeString(node.path);
  writer.writeBuffer(node.data);
  writer.writeLongNumber(node.aclIndex);
  writeStatPersisted(writer, node.stat);
}

type Stage = "session-count" | "session" | "acl-count" | "acl" | "node" | "done";

/**
 * Decodes a snapshot body that arrives in chunks. `push` returns null until the body has ended, and
 * then the bytes that follow it.
 */
export class SnapshotBodyDecoder {
  readonly #sink: SnapshotSink;
  #stage: Stage = "session-count";
  #left = 0;
  /** Begins with the bytes of an incomplete item. */
  #kept: Buffer = Buffer.alloc(0);
  #keptBytes = 0;

  constructor(sink: SnapshotSink) {
    this.#sink = sink;
  }

  /**
   * Takes the next bytes. Afterwards the caller may reuse `chunk`, except for the part that is
   * returned.
   *
   * @throws WireError if the bytes cannot be a snapshot.
   */
  push(chunk: Buffer): Buffer | null {
    const bytes = this.#keptBytes === 0 ? chunk : this.#keep(chunk);
    const nodes = new EncodedNodes(bytes);
    const reader = new JuteReader(bytes);
    let consumed = 0;
    while (this.#stage !== "done") {
      if (this.#stage === "node" && this.#sink.takeEncoded !== undefined) {
        nodes.at = consumed;
        this.#sink.takeEncoded(nodes);
        consumed = nodes.at;
        if (nodes.isCutOff) break;
      }
      if (!this.#tryItem(reader.reset(bytes, consumed, bytes.length))) break;
      consumed = reader.offset;
    }
    // A long item is not copied again for each of its chunks.
    const isKept = consumed === 0 && this.#keptBytes > 0;
    if (!isKept) this.#keptBytes = 0;
    if (this.#stage === "done") return chunk.subarray(chunk.length - (bytes.length - consumed));
    this.#checkLength(isKept ? bytes : this.#keep(bytes.subarray(consumed)));
    return null;
  }

  /** Refuses an incomplete item as soon as it shows that it is too long. */
  #checkLength(start: Buffer): void {
    let least = 0;
    // A node begins with two lengths, each followed by so many bytes.
    for (let fields = this.#stage === "node" ? 2 : 0; fields > 0; fields--) {
      if (least + 4 <= start.length) least += 4 + Math.max(0, start.readInt32BE(least));
    }
    if (Math.max(least, start.length) <= TXN_BYTES_MAX) return;
    const problem = `a node or an ACL is longer than the limit of ${formatLimit(TXN_BYTES_MAX)}`;
    throw new WireError("bad-length", `Cannot decode snapshot: ${problem}`);
  }

  /** Appends to the kept bytes, and returns all of them. */
  #keep(bytes: Buffer): Buffer {
    const length = this.#keptBytes + bytes.length;
    if (length > this.#kept.length) {
      this.#kept = Buffer.concat([this.#kept.subarray(0, this.#keptBytes)], length * 2);
    }
    bytes.copy(this.#kept, this.#keptBytes);
    this.#keptBytes = length;
    return this.#kept.subarray(0, length);
  }

  /** Reads one item; returns false if the item is incomplete. */
  #tryItem(reader: JuteReader): boolean {
    try {
      this.#readItem(reader);
      return true;
    } catch (error) {
      if (error instanceof WireError && error.code === "truncated") return false;
      throw error;
    }
  }

  #readItem(reader: JuteReader): void {
    switch (this.#stage) {
      case "session-count":
        this.#begin("session", reader.readInt());
        break;
      case "session": {
        const sessionId = reader.readLong();
        this.#sink.session(sessionId, reader.readInt());
        this.#countDown("acl-count");
        break;
      }
      case "acl-count":
        this.#begin("acl", reader.readInt());
        break;
      case "acl": {
        const index = reader.readLongNumber();
        this.#sink.acl(index, readAcl(reader) ?? []);
        this.#countDown("node");
        break;
      }
      case "node":
        this.#readNode(reader);
        break;
      case "done":
        break;
    }
  }

  #begin(stage: "session" | "acl", count: number): void {
    if (count < 0) throw new WireError("bad-length", `Cannot decode snapshot: count ${count}`);
    this.#left = count + 1;
    this.#stage = stage;
    this.#countDown(stage === "session" ? "acl-count" : "node");
  }

  #countDown(next: Stage): void {
    this.#left -= 1;
    if (this.#left === 0) this.#stage = next;
  }

  #readNode(reader: JuteReader): void {
    const path = reader.readRequiredString("node path");
    if (path === "/") {
      this.#stage = "done";
      return;
    }
    const data = reader.readBuffer();
    const aclIndex = reader.readLongNumber();
    const stat = readStatPersisted(reader);
    this.#sink.node({ path, data, aclIndex, stat });
  }
}
