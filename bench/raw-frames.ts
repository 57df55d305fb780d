/**
 * Encodes the few ZooKeeper client frames that a load generator needs, and splits a stream into
 * frames. It shares no code with the product on purpose, because a mistake in the product's codec
 * would otherwise cancel itself out here. Frames are complete, with their 4-byte length. Layouts
 * are those of ZooKeeper 3.9's `zookeeper.jute`. The splitter trusts the servers under test, apart
 * from a length limit.
 */

/** Operation codes used here. */
const OpCode = {
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getChildren: 8,
  sync: 9,
  getChildren2: 12,
  check: 13,
  multi: 14,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  getAllChildrenNumber: 104,
  addWatch: 106,
  closeSession: -11,
} as const;

/** Error code of a create whose node exists already. */
export const NODE_EXISTS = -110;
export const NO_NODE = -101;

/** Offset of the xid in a request frame, so that a prepared frame can be used again. */
export const XID_OFFSET = 4;

/** The xid of an event. */
export const NOTIFICATION_XID = -1;

/** Bytes of a reply header: xid, zxid, err. */
export const REPLY_HEADER_BYTES = 16;

/** Bytes of a node's stat. */
export const STAT_BYTES = 68;

/** Bytes before each part of a multi and after the last one: type, done, err. */
export const MULTI_HEADER_BYTES = 9;

/** Flags of a create. */
export const SEQUENTIAL = 2;
export const EPHEMERAL_SEQUENTIAL = 3;

const FRAME_BYTES_MAX = 64 * 1024 * 1024;
const PASSWORD_BYTES = 16;
const PERMISSIONS_ALL = 31;

/** Encodes a ConnectRequest for a new session. */
export function encodeConnect(sessionTimeoutMs: number): Buffer {
  const frame = Buffer.alloc(4 + 4 + 8 + 4 + 8 + 4 + PASSWORD_BYTES + 1);
  frame.writeInt32BE(frame.length - 4, 0);
  frame.writeInt32BE(sessionTimeoutMs, 16);
  frame.writeInt32BE(PASSWORD_BYTES, 28);
  return frame;
}

/** Encodes getData, by default without a watch. */
export function encodeGetData(xid: number, path: string, watch = false): Buffer {
  return encodeRequest(xid, OpCode.getData, [encodeString(path), Buffer.of(Number(watch))]);
}

export function encodeExists(xid: number, path: string, watch = false): Buffer {
  return encodeRequest(xid, OpCode.exists, [encodeString(path), Buffer.of(Number(watch))]);
}

/** Encodes getAllChildrenNumber. */
export function encodeCountDescendants(xid: number, path: string): Buffer {
  return encodeRequest(xid, OpCode.getAllChildrenNumber, [encodeString(path)]);
}

/** Encodes getChildren, by default without a watch. */
export function encodeGetChildren(xid: number, path: string, watch = false): Buffer {
  return encodeRequest(xid, OpCode.getChildren, [encodeString(path), Buffer.of(Number(watch))]);
}

/** Encodes getChildren2, which also returns the stat, without a watch. */
export function encodeGetChildren2(xid: number, path: string): Buffer {
  return encodeRequest(xid, OpCode.getChildren2, [encodeString(path), Buffer.of(0)]);
}

/** Encodes addWatch for a persistent watch on one node, or on a subtree. */
export function encodeAddWatch(xid: number, path: string, isRecursive = false): Buffer {
  return encodeRequest(xid, OpCode.addWatch, [
    encodeString(path),
    encodeInt32(Number(isRecursive)),
  ]);
}

/** Encodes setWatches for nodes that do not exist. */
export function encodeSetWatches(xid: number, paths: readonly string[]): Buffer {
  const [zxid, none] = [Buffer.alloc(8), encodeInt32(0)];
  const existWatches = Buffer.concat([encodeInt32(paths.length), ...paths.map(encodeString)]);
  return encodeRequest(xid, OpCode.setWatches, [zxid, none, existWatches, none]);
}

/** Encodes delete for any version. */
export function encodeDelete(xid: number, path: string): Buffer {
  return encodeRequest(xid, OpCode.delete, [encodeString(path), encodeInt32(-1)]);
}

/** Encodes check for any version, as a part of a multi. */
export function encodeCheck(path: string): Buffer {
  return encodeRequest(0, OpCode.check, [encodeString(path), encodeInt32(-1)]);
}

/** Encodes a multi of the requests in `frames`; with `isRead`, a multiRead. */
export function encodeMulti(xid: number, frames: readonly Buffer[], isRead = false): Buffer {
  const none = encodeInt32(-1);
  const parts = frames.flatMap((frame) => {
    const [type, body] = [frame.subarray(8, 12), frame.subarray(12)];
    return [type, Buffer.of(0), none, body];
  });
  return encodeRequest(xid, isRead ? OpCode.multiRead : OpCode.multi, [
    ...parts,
    none,
    Buffer.of(1),
    none,
  ]);
}

/** Encodes setData for any version. */
export function encodeSetData(xid: number, path: string, data: Buffer): Buffer {
  return encodeRequest(xid, OpCode.setData, [
    encodeString(path),
    encodeBytes(data),
    encodeInt32(-1),
  ]);
}

/** Encodes create of a node, by default persistent, on which everybody has all permissions. */
export function encodeCreate(xid: number, path: string, data: Buffer, flags = 0): Buffer {
  return encodeRequest(xid, OpCode.create, [
    encodeString(path),
    encodeBytes(data),
    encodeInt32(1),
    encodeInt32(PERMISSIONS_ALL),
    encodeString("world"),
    encodeString("anyone"),
    encodeInt32(flags),
  ]);
}

/** Encodes sync of one path. */
export function encodeSync(xid: number, path: string): Buffer {
  return encodeRequest(xid, OpCode.sync, [encodeString(path)]);
}

/** Encodes addauth with the scheme `digest`. Its reply has a negative xid. */
export function encodeDigestAuth(credentials: string): Buffer {
  const body = [encodeInt32(0), encodeString("digest"), encodeString(credentials)];
  return encodeRequest(-4, OpCode.auth, body);
}

/** Encodes closeSession. */
export function encodeCloseSession(xid: number): Buffer {
  return encodeRequest(xid, OpCode.closeSession, []);
}

/** Returns the xid of the reply that begins at `start`. */
export function replyXid(chunk: Buffer, start: number): number {
  return chunk.readInt32BE(start);
}

/** Returns the error code of the reply that begins at `start`; 0 is success. */
export function replyErrorCode(chunk: Buffer, start: number): number {
  return chunk.readInt32BE(start + 12);
}

/** Receives one frame's payload: `[start, end)` of a received chunk, valid during the call only. */
export type OnFrame = (chunk: Buffer, start: number, end: number) => void;

/** Splits a byte stream into frames, without copying those that arrive whole. */
export class FrameSplitter {
  /** Begins with the bytes of an unfinished frame. Reusing it spares the client's collector. */
  #rest = Buffer.alloc(0);
  #restBytes = 0;

  /**
   * Takes the next received bytes and calls `onFrame` for every frame that is now complete.
   * @throws RangeError when a length field is negative or beyond 16 MiB.
   */
  push(received: Buffer, onFrame: OnFrame): void {
    let offset = 0;
    while (offset < received.length) {
      const isWhole = this.#restBytes === 0 && received.length - offset >= 4;
      const end = isWhole ? offset + frameBytesAt(received, offset) : Infinity;
      if (end > received.length) offset = this.#collect(received, offset, onFrame);
      else {
        onFrame(received, offset + 4, end);
        offset = end;
      }
    }
  }

  /** Copies a part of one frame, because the socket fills the chunk again. Returns its end. */
  #collect(received: Buffer, offset: number, onFrame: OnFrame): number {
    const wantedBytes = this.#restBytes < 4 ? 4 : frameBytesAt(this.#rest, 0);
    if (wantedBytes > this.#rest.length) this.#rest = Buffer.concat([this.#rest], wantedBytes);
    const end = Math.min(received.length, offset + wantedBytes - this.#restBytes);
    this.#restBytes += received.copy(this.#rest, this.#restBytes, offset, end);
    if (this.#restBytes === wantedBytes && wantedBytes === frameBytesAt(this.#rest, 0)) {
      this.#restBytes = 0;
      onFrame(this.#rest, 4, wantedBytes);
    }
    return end;
  }
}

/** Returns the length of a frame with its prefix. */
function frameBytesAt(chunk: Buffer, offset: number): number {
  const length = chunk.readInt32BE(offset);
  if (length < 0 || length > FRAME_BYTES_MAX) {
    throw new RangeError(`Cannot read a frame: its length is ${length}`);
  }
  return 4 + length;
}

/** Encodes any request from the fields of its body. */
export function encodeRequest(xid: number, type: number, body: readonly Buffer[]): Buffer {
  const bodyBytes = body.reduce((sum, part) => sum + part.length, 0);
  const header = [encodeInt32(8 + bodyBytes), encodeInt32(xid), encodeInt32(type)];
  return Buffer.concat([...header, ...body]);
}

export function encodeInt32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value, 0);
  return bytes;
}

function encodeBytes(bytes: Buffer): Buffer {
  return Buffer.concat([encodeInt32(bytes.length), bytes]);
}

export function encodeString(text: string): Buffer {
  return encodeBytes(Buffer.from(text, "utf8"));
}
