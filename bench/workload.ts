/**
 * The requests of the load generator: the mix of operations, and an endless sequence of request
 * frames for each connection. Frames are prepared once. To issue one, the generator copies it into
 * the output and overwrites a few numbers. Nodes and operations are chosen pseudo-randomly and
 * evenly, so both sides of a comparison get similar requests.
 */
import {
  EPHEMERAL_SEQUENTIAL,
  MULTI_HEADER_BYTES,
  REPLY_HEADER_BYTES,
  STAT_BYTES,
  XID_OFFSET,
  encodeCreate,
  encodeDelete,
  encodeGetChildren2,
  encodeGetData,
  encodeMulti,
  encodeSetData,
} from "./raw-frames.ts";

/** The operations of a load. */
export const Mix = {
  /** getData */
  reads: "reads",
  /** setData */
  writes: "writes",
  creates: "creates",
  /** Reads and writes by a ratio. */
  mixed: "mixed",
  /** Creates of ephemeral sequential nodes under one parent, and a delete for each. */
  locks: "locks",
  /** Listings of all nodes by getChildren2, the form whose replies ZooKeeper caches. */
  children: "children",
  /** Multis of ten writes. */
  multis: "multis",
} as const;
export type Mix = (typeof Mix)[keyof typeof Mix];

/** Shape of the load. */
export interface WorkloadOptions {
  readonly mix: Mix;
  /** Share of reads when the mix is "mixed", 0..1. */
  readonly readRatio: number;
  /** The number of existing nodes that reads and writes choose from. */
  readonly nodeCount: number;
  readonly valueBytes: number;
}

const ROOT_PATH = "/ensemble-bench";
export const MULTI_PARTS = 10;
/** The length, the xid, the type and the path's own length come before the path of a request. */
const PATH_OFFSET = 16;
const SEQUENCE_DIGITS = 10;
const ZERO_DIGIT = 48;

/** Returns the parent of a load's nodes. A listing has its own, so that its length is known. */
export function parentPath({ mix, nodeCount }: WorkloadOptions): string {
  return mix === Mix.children ? `${ROOT_PATH}-list-${nodeCount}` : ROOT_PATH;
}

/** Returns the path of existing node `index`. Below a million, all have the same length. */
export function nodePath(index: number, parent = ROOT_PATH): string {
  return `${parent}/${nodeName(index)}`;
}

function nodeName(index: number): string {
  return `node-${String(index).padStart(6, "0")}`;
}

/** Builds the value that the load generator writes to nodes. */
export function buildValue(valueBytes: number): Buffer {
  return Buffer.alloc(valueBytes, "ensemble");
}

/** A request, and the length of the body of its correct reply. */
interface Request {
  readonly frame: Buffer;
  readonly bodyBytes: number;
}

/** Requests that all connections copy from. */
export interface PreparedFrames {
  readonly reads: readonly Request[];
  readonly writes: readonly Request[];
}

/** Prepares the requests for all existing nodes. */
export function prepareFrames(options: WorkloadOptions): PreparedFrames {
  const { mix, nodeCount, valueBytes } = options;
  if (mix === Mix.children) {
    const bodyBytes = 4 + nodeCount * (4 + nodeName(0).length) + STAT_BYTES;
    return {
      reads: [{ frame: encodeGetChildren2(0, parentPath(options)), bodyBytes }],
      writes: [],
    };
  }
  const value = buildValue(valueBytes);
  const paths = Array.from({ length: nodeCount }, (_, index) => nodePath(index));
  const writes = paths.map((path) => ({
    frame: encodeSetData(0, path, value),
    bodyBytes: STAT_BYTES,
  }));
  return {
    reads: paths.map((path) => ({
      frame: encodeGetData(0, path),
      bodyBytes: 4 + valueBytes + STAT_BYTES,
    })),
    writes: mix === Mix.multis ? writes.map((_, first) => multiOf(writes, first)) : writes,
  };
}

function multiOf(writes: readonly Request[], first: number): Request {
  const parts = Array.from(
    { length: MULTI_PARTS },
    (_, at) => writes[(first + at) % writes.length]!.frame,
  );
  const bodyBytes = MULTI_PARTS * (MULTI_HEADER_BYTES + STAT_BYTES) + MULTI_HEADER_BYTES;
  return { frame: encodeMulti(0, parts), bodyBytes };
}

/** The requests of one connection. */
export class RequestSource {
  /** The length of the longest frame. */
  readonly frameBytesMax: number;
  /** The length of the correct reply to the request that was written last. */
  replyBytes = 0;
  readonly #options: WorkloadOptions;
  readonly #frames: PreparedFrames;
  readonly #create: Request;
  readonly #delete: Request;
  readonly #digitsEnd: number;
  /** Sequence numbers of the locks that are still to be deleted. */
  readonly #locks: number[] = [];
  #random: number;
  #createCount = 0;

  /** `name` is part of the paths of created nodes, so it must differ from all names used before. */
  constructor(options: WorkloadOptions, frames: PreparedFrames, name: string) {
    this.#options = options;
    this.#frames = frames;
    this.#random = seedOf(name);
    const prefix = `${ROOT_PATH}/new-${name}-`;
    const path = prefix + "0".repeat(SEQUENCE_DIGITS);
    const value = buildValue(options.valueBytes);
    const frame =
      options.mix === Mix.locks
        ? encodeCreate(0, prefix, value, EPHEMERAL_SEQUENTIAL)
        : encodeCreate(0, path, value);
    this.#create = { frame, bodyBytes: 4 + path.length };
    this.#delete = { frame: encodeDelete(0, path), bodyBytes: 0 };
    this.#digitsEnd = PATH_OFFSET + path.length;
    const samples = [this.#create, frames.reads[0], frames.writes[0]];
    this.frameBytesMax = Math.max(...samples.map((sample) => sample?.frame.length ?? 0));
  }

  /** Writes the next request with this `xid` at `offset` of `out`; returns where it ends. */
  writeNext(out: Buffer, offset: number, xid: number): number {
    const { frame, bodyBytes } = this.#next();
    out.set(frame, offset);
    out.writeInt32BE(xid, offset + XID_OFFSET);
    this.replyBytes = REPLY_HEADER_BYTES + bodyBytes;
    return offset + frame.length;
  }

  /** Takes a successful reply, to learn the name of a new lock. */
  onReply(chunk: Buffer, start: number, end: number): void {
    if (this.#options.mix === Mix.locks && end - start > REPLY_HEADER_BYTES) {
      this.#locks.push(Number(chunk.toString("latin1", end - SEQUENCE_DIGITS, end)));
    }
  }

  #next(): Request {
    switch (this.#options.mix) {
      case "reads":
      case "children":
        return this.#choose(this.#frames.reads);
      case "writes":
      case "multis":
        return this.#choose(this.#frames.writes);
      case "mixed": {
        const isRead = this.#nextRandom() < this.#options.readRatio * 0x1_0000_0000;
        return this.#choose(isRead ? this.#frames.reads : this.#frames.writes);
      }
      case "creates":
        this.#createCount += 1;
        writeDigits(this.#create.frame, this.#digitsEnd, this.#createCount);
        return this.#create;
      case "locks": {
        const lock = this.#locks.shift();
        if (lock === undefined) return this.#create;
        writeDigits(this.#delete.frame, this.#digitsEnd, lock);
        return this.#delete;
      }
    }
  }

  #choose(requests: readonly Request[]): Request {
    return requests[this.#nextRandom() % requests.length]!;
  }

  /** Returns the next number of xorshift32: an unsigned 32-bit number, never 0. */
  #nextRandom(): number {
    let value = this.#random;
    value ^= value << 13;
    value ^= value >>> 17;
    value ^= value << 5;
    this.#random = value;
    return value >>> 0;
  }
}

/** Returns a seed that is never 0, because xorshift would stay at 0. */
function seedOf(name: string): number {
  let seed = 0x811c9dc5;
  for (const byte of Buffer.from(name)) {
    seed = Math.imul(seed ^ byte, 0x01000193);
  }
  return seed === 0 ? 1 : seed;
}

/** Writes a decimal number over a smaller one, so that it ends at `end`. */
function writeDigits(frame: Buffer, end: number, value: number): void {
  let rest = value;
  for (let offset = end - 1; rest > 0; offset -= 1) {
    frame[offset] = ZERO_DIGIT + (rest % 10);
    rest = Math.floor(rest / 10);
  }
}
