/**
 * The bytes of a snapshot file (ZooKeeper 3.9 `FileSnap`). No I/O here.
 *
 * | part | layout |
 * |---|---|
 * | header | int magic "ZKSN", int version 2, long database id -1 |
 * | body | sessions, ACLs, nodes: `wire/`'s snapshot body |
 * | seal 1 | long Adler-32 of every byte before it, string "/" |
 * | digest | zxid: long, version: int, digest: long |
 * | seal 2 | as seal 1 |
 * | last zxid | long |
 * | seal 3 | as seal 1 |
 *
 * Files from versions before 3.6 end after seal 1, and files from versions before 3.9 after seal 2.
 * All of them can be read. Because every version ends with a seal, a whole file ends with the five
 * bytes of the string "/".
 */
import { adler32, SnapshotBodyDecoder, WireError, type SnapshotSink } from "../../wire/index.ts";
import { describeHeader } from "../describe-header.ts";

export const SNAPSHOT_HEADER_BYTES = 16;

/** Bytes of a seal: checksum and the string "/". */
const SEAL_BYTES = 13;

/** The last bytes of every whole snapshot. */
export const snapshotEnding: Buffer = Buffer.from([0, 0, 0, 1, 0x2f]);

const SNAPSHOT_MAGIC = 0x5a4b534e;
const SNAPSHOT_VERSION = 2;
const DIGEST_BYTES = 20;
const LAST_ZXID_BYTES = 8;
const TRAILER_BYTES_MAX = 3 * SEAL_BYTES + DIGEST_BYTES + LAST_ZXID_BYTES;

/** Digest of the tree after the transaction `zxid`. */
export interface SnapshotDigest {
  readonly zxid: bigint;
  readonly version: number;
  /** Unsigned 64 bits. */
  readonly digest: bigint;
}

/** The data after the nodes. A field is null if an older ZooKeeper did not write it. */
export interface SnapshotTrailer {
  readonly digest: SnapshotDigest | null;
  readonly lastZxid: bigint | null;
}

/** Encodes a snapshot file: call `header()`, then `body()` for each chunk, then `trailer()`. */
export class SnapshotFileEncoder {
  #sum: number | undefined;

  header(): Buffer {
    const header = Buffer.alloc(SNAPSHOT_HEADER_BYTES);
    header.writeInt32BE(SNAPSHOT_MAGIC, 0);
    header.writeInt32BE(SNAPSHOT_VERSION, 4);
    header.writeBigInt64BE(-1n, 8);
    return this.body(header);
  }

  /** Adds `chunk` to the checksum and returns it unchanged, ready to be written. */
  body(chunk: Buffer): Buffer {
    this.#sum = adler32(chunk, 0, chunk.length, this.#sum);
    return chunk;
  }

  trailer(digest: SnapshotDigest | null, lastZxid: bigint | null): Buffer {
    const parts = [this.#seal()];
    if (digest !== null) {
      const bytes = Buffer.alloc(DIGEST_BYTES);
      bytes.writeBigInt64BE(digest.zxid, 0);
      bytes.writeInt32BE(digest.version, 8);
      bytes.writeBigUInt64BE(digest.digest, 12);
      parts.push(this.body(bytes), this.#seal());
    }
    if (digest !== null && lastZxid !== null) {
      const bytes = Buffer.alloc(LAST_ZXID_BYTES);
      bytes.writeBigInt64BE(lastZxid, 0);
      parts.push(this.body(bytes), this.#seal());
    }
    return Buffer.concat(parts);
  }

  #seal(): Buffer {
    const seal = Buffer.alloc(SEAL_BYTES);
    seal.writeUInt32BE(this.#sum ?? 0, 4);
    snapshotEnding.copy(seal, 8);
    return this.body(seal);
  }
}

/** Decodes a snapshot file: call `push()` for each chunk, then `end()`. */
export class SnapshotFileDecoder {
  readonly #body: SnapshotBodyDecoder;
  #headerLeft: Buffer | null = Buffer.alloc(0);
  /** The bytes after the body that were received so far; null until the body has ended. */
  #trailer: Buffer | null = null;
  #sum: number | undefined;

  constructor(sink: SnapshotSink) {
    this.#body = new SnapshotBodyDecoder(sink);
  }

  /** @throws WireError when the bytes cannot be a snapshot. */
  push(chunk: Buffer): void {
    if (this.#trailer !== null) {
      this.#trailer = Buffer.concat([this.#trailer, chunk]);
      checkTrailerLength(this.#trailer);
      return;
    }
    const bytes = this.#headerLeft === null ? chunk : this.#readHeader(chunk);
    if (bytes.length === 0) return;
    const rest = this.#body.push(bytes);
    this.#count(bytes.subarray(0, bytes.length - (rest?.length ?? 0)));
    if (rest === null) return;
    checkTrailerLength(rest);
    // Copied, because a view would keep the whole chunk in memory.
    this.#trailer = Buffer.from(rest);
  }

  /**
   * Checks the seals and returns the trailer.
   * @throws WireError when the file ended too early or a seal is wrong.
   */
  end(): SnapshotTrailer {
    const bytes = this.#trailer;
    if (bytes === null) throw new WireError("truncated", "Cannot read snapshot: truncated");
    let at = this.#checkSeal(bytes, 0);
    if (at === bytes.length) return { digest: null, lastZxid: null };
    this.#need(bytes, at, DIGEST_BYTES);
    const digest = {
      zxid: bytes.readBigInt64BE(at),
      version: bytes.readInt32BE(at + 8),
      digest: bytes.readBigUInt64BE(at + 12),
    };
    at = this.#checkSeal(bytes, this.#countTo(bytes, at, DIGEST_BYTES));
    if (at === bytes.length) return { digest, lastZxid: null };
    this.#need(bytes, at, LAST_ZXID_BYTES);
    const lastZxid = bytes.readBigInt64BE(at);
    at = this.#checkSeal(bytes, this.#countTo(bytes, at, LAST_ZXID_BYTES));
    if (at === bytes.length) return { digest, lastZxid };
    throw new WireError("trailing-bytes", `Cannot read snapshot: ${bytes.length - at} extra bytes`);
  }

  /** Removes the header's bytes from `chunk` and returns the rest. */
  #readHeader(chunk: Buffer): Buffer {
    const bytes = Buffer.concat([this.#headerLeft ?? Buffer.alloc(0), chunk]);
    if (bytes.length < SNAPSHOT_HEADER_BYTES) {
      this.#headerLeft = bytes;
      return Buffer.alloc(0);
    }
    const magic = bytes.readInt32BE(0);
    const version = bytes.readInt32BE(4);
    if (magic !== SNAPSHOT_MAGIC || version !== SNAPSHOT_VERSION) {
      const found = describeHeader(bytes);
      throw new WireError("bad-value", `Cannot read snapshot: ${found} instead of "ZKSN", 2`);
    }
    this.#headerLeft = null;
    this.#count(bytes.subarray(0, SNAPSHOT_HEADER_BYTES));
    return bytes.subarray(SNAPSHOT_HEADER_BYTES);
  }

  #checkSeal(bytes: Buffer, at: number): number {
    this.#need(bytes, at, SEAL_BYTES);
    const expected = this.#sum ?? 0;
    const isSealed =
      bytes.readUInt32BE(at) === 0 &&
      bytes.readUInt32BE(at + 4) === expected &&
      snapshotEnding.equals(bytes.subarray(at + 8, at + SEAL_BYTES));
    if (!isSealed) throw new WireError("bad-value", "Cannot read snapshot: wrong checksum");
    return this.#countTo(bytes, at, SEAL_BYTES);
  }

  #need(bytes: Buffer, at: number, count: number): void {
    if (bytes.length - at >= count) return;
    throw new WireError("truncated", "Cannot read snapshot: it ends inside its trailer");
  }

  #countTo(bytes: Buffer, at: number, count: number): number {
    this.#count(bytes.subarray(at, at + count));
    return at + count;
  }

  #count(bytes: Buffer): void {
    this.#sum = adler32(bytes, 0, bytes.length, this.#sum);
  }
}

function checkTrailerLength(trailer: Buffer): void {
  if (trailer.length <= TRAILER_BYTES_MAX) return;
  throw new WireError("trailing-bytes", "Cannot read snapshot: unexpected trailing bytes");
}
