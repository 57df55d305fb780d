/**
 * Splits the bytes of a quorum-port connection into packets and, after a SNAP packet, the body of a
 * snapshot. Neither has a length prefix, so the stream must know at each moment which of the two it
 * is reading. A SNAP packet is reported when it arrives; its body follows piece by piece.
 */
import { JuteReader } from "./jute-reader.ts";
import { JuteWriter } from "./jute-writer.ts";
import { PacketType } from "./protocol.ts";
import { quorumPacketSize, quorumPacketSizeMin, readQuorumPacket } from "./quorum-packet.ts";
import type { QuorumPacket } from "./quorum-packet.ts";
import { SnapshotBodyDecoder, lendSnapshotBody } from "./snapshot-body.ts";
import type { SnapshotSink, SnapshotSource } from "./snapshot-body.ts";
import { WireError } from "./wire-error.ts";

/** The text that ends a snapshot on the wire. */
const SNAPSHOT_SIGNATURE = "BenWasHere";

/** Most chunks that are kept apart, since each takes memory besides its bytes. */
const CHUNKS_MAX = 256;

/**
 * Yields the bytes after a SNAP packet: `source`, which may change while it is encoded, and the
 * signature.
 */
export function* snapshotPieces(
  source: SnapshotSource,
  pieceBytes: () => number,
): Generator<Buffer, void, undefined> {
  for (const piece of lendSnapshotBody(source, pieceBytes)) yield Buffer.from(piece);
  const signature = new JuteWriter(32);
  signature.writeString(SNAPSHOT_SIGNATURE);
  yield signature.take();
}

/** Receives the body of a snapshot. */
export interface SnapshotTaker {
  /** Receives the decoded contents as they arrive. */
  readonly sink: SnapshotSink;
  /** Takes the raw bytes of the contents; these bytes are not changed later. */
  bytes(chunk: Buffer): void;
  /** Called when the body is complete. */
  end(): void;
}

export interface PacketStreamHandlers {
  packet(packet: QuorumPacket): void;
  /** Returns the receiver of the body after a SNAP packet, which was passed to `packet` before. */
  snapshot(packet: QuorumPacket): SnapshotTaker;
}

export class PacketStream {
  readonly #handlers: PacketStreamHandlers;
  readonly #dataBytesMax: number;
  readonly #reader = new JuteReader();
  /** The start of something incomplete, and how many bytes it lacks at least. */
  #rest: Buffer[] = [];
  #missingBytes = 0;
  #snapshot: { readonly taker: SnapshotTaker; readonly decoder: SnapshotBodyDecoder } | undefined;
  #isAwaitingSignature = false;

  /** @param dataBytesMax largest `data` field of a packet, in bytes. */
  constructor(dataBytesMax: number, handlers: PacketStreamHandlers) {
    this.#dataBytesMax = dataBytesMax;
    this.#handlers = handlers;
  }

  /** @throws WireError when the bytes are neither packets nor a snapshot. */
  push(chunk: Buffer): void {
    let bytes: Buffer | null = chunk;
    if (this.#rest.length > 0) {
      this.#rest.push(chunk);
      this.#missingBytes -= chunk.length;
      // A long packet is joined once, not for each of its chunks.
      if (this.#missingBytes > 0 && this.#rest.length < CHUNKS_MAX) return;
      bytes = Buffer.concat(this.#rest);
      this.#rest = [];
    }
    while (bytes !== null && bytes.length > 0) bytes = this.#step(bytes);
  }

  /** Handles as much of `bytes` as it can. Returns the rest, or null when more bytes must come. */
  #step(bytes: Buffer): Buffer | null {
    if (this.#snapshot === undefined) return this.#readPackets(bytes);
    const { taker, decoder } = this.#snapshot;
    if (!this.#isAwaitingSignature) {
      const rest = decoder.push(bytes);
      taker.bytes(bytes.subarray(0, bytes.length - (rest?.length ?? 0)));
      if (rest === null) return null;
      this.#isAwaitingSignature = true;
      return rest;
    }
    const signatureBytes = 4 + SNAPSHOT_SIGNATURE.length;
    if (bytes.length < signatureBytes) return this.#keep(bytes, signatureBytes);
    const signature = this.#reader.reset(bytes, 0, signatureBytes).readString();
    if (signature !== SNAPSHOT_SIGNATURE) {
      throw new WireError("bad-value", "Cannot read snapshot: its signature is missing");
    }
    this.#snapshot = undefined;
    this.#isAwaitingSignature = false;
    taker.end();
    return bytes.subarray(signatureBytes);
  }

  #readPackets(bytes: Buffer): Buffer | null {
    let offset = 0;
    while (offset < bytes.length) {
      const size = quorumPacketSize(bytes, offset, this.#dataBytesMax);
      if (size < 0) break;
      const packet = readQuorumPacket(this.#reader.reset(bytes, offset, offset + size));
      offset += size;
      this.#handlers.packet(packet);
      if (packet.type === PacketType.snap) {
        const taker = this.#handlers.snapshot(packet);
        this.#snapshot = { taker, decoder: new SnapshotBodyDecoder(taker.sink) };
        return bytes.subarray(offset);
      }
    }
    if (offset === bytes.length) return null;
    const start = bytes.subarray(offset);
    return this.#keep(start, quorumPacketSizeMin(start));
  }

  #keep(start: Buffer, wholeBytesMin: number): null {
    this.#rest = [start];
    this.#missingBytes = wholeBytesMin - start.length;
    return null;
  }
}
