import { describe, expect, test } from "vitest";
import { FrameDecoder, WireError } from "../../src/wire/index.ts";
import { fc } from "../support/seeded-fast-check.ts";

function frame(payload: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(payload.length);
  return Buffer.concat([length, payload]);
}

function decode(decoder: FrameDecoder, chunks: readonly Buffer[]): string[] {
  const frames: string[] = [];
  for (const chunk of chunks) {
    decoder.push(chunk, (buffer, offset, end) => {
      frames.push(buffer.toString("hex", offset, end));
    });
  }
  return frames;
}

const payloads = [Buffer.from("00", "hex"), Buffer.alloc(0), Buffer.from("01020304050607", "hex")];
const stream = Buffer.concat(payloads.map(frame));
const expected = ["00", "", "01020304050607"];

describe("FrameDecoder.push()", () => {
  test("gives the same frames wherever the stream is split in three", () => {
    for (let first = 0; first <= stream.length; first++) {
      for (let second = first; second <= stream.length; second++) {
        const decoder = new FrameDecoder(100);
        const chunks = [
          stream.subarray(0, first),
          stream.subarray(first, second),
          stream.subarray(second),
        ];
        expect(decode(decoder, chunks)).toEqual(expected);
        expect(decoder.pendingBytes).toBe(0);
      }
    }
  });

  test("gives the same frames byte by byte", () => {
    const bytes = Array.from(stream, (_, at) => stream.subarray(at, at + 1));
    expect(decode(new FrameDecoder(100), bytes)).toEqual(expected);
  });

  test("gives the same frames for any frames and any chunks", () => {
    const frames = fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 10 });
    fc.assert(
      fc.property(frames, fc.array(fc.integer({ min: 1, max: 30 })), (contents, sizes) => {
        const whole = Buffer.concat(contents.map((bytes) => frame(Buffer.from(bytes))));
        const chunks: Buffer[] = [];
        let at = 0;
        for (const size of sizes) {
          chunks.push(whole.subarray(at, at + size));
          at += size;
        }
        chunks.push(whole.subarray(at));
        const hexes = contents.map((bytes) => Buffer.from(bytes).toString("hex"));
        expect(decode(new FrameDecoder(40), chunks)).toEqual(hexes);
      }),
    );
  });

  test("keeps as much of a long frame as its owner asks, once, in any chunks", () => {
    const frames = fc.array(fc.uint8Array({ maxLength: 40, size: "max" }), { maxLength: 10 });
    const kept = (length: number) => (length <= 20 ? length : [0, 8, length][length % 3]);
    fc.assert(
      fc.property(frames, fc.integer({ min: 1, max: 100 }), (contents, size) => {
        const whole = Buffer.concat(contents.map((bytes) => frame(Buffer.from(bytes))));
        const chunks: Buffer[] = [];
        for (let at = 0; at < whole.length; at += size) chunks.push(whole.subarray(at, at + size));
        const asked: number[] = [];
        const decoder = new FrameDecoder(20, undefined, (length) => {
          asked.push(length);
          return kept(length);
        });
        const hexes = contents.map((one) => Buffer.from(one).toString("hex", 0, kept(one.length)));
        expect(decode(decoder, chunks)).toEqual(hexes);
        expect(asked).toEqual(contents.map(({ length }) => length).filter((one) => one > 20));
        expect(decoder.pendingBytes).toBe(0);
      }),
    );
  });

  test("counts the bytes of an unfinished frame", () => {
    const decoder = new FrameDecoder(100);
    decode(decoder, [stream.subarray(0, 2)]);
    expect(decoder.pendingBytes).toBe(2);
  });

  test.each([
    ["a negative length", -1],
    ["a length above the limit", 101],
  ])("rejects %s before reserving memory, whole or in parts", (_, length) => {
    const bytes = Buffer.alloc(8);
    bytes.writeInt32BE(length);
    expect(() => decode(new FrameDecoder(100), [bytes])).toThrow(WireError);
    const parts = [bytes.subarray(0, 3), bytes.subarray(3)];
    const decoder = new FrameDecoder(100);
    expect(() => decode(decoder, parts)).toThrow(WireError);
    expect(() => decode(decoder, [stream])).toThrow(WireError);
  });

  test("accepts a frame of exactly the limit", () => {
    const limit = Buffer.alloc(100, 1);
    expect(decode(new FrameDecoder(100), [frame(limit)])).toEqual([limit.toString("hex")]);
  });
});

test("a long frame gets its memory only with its second chunk, wherever it is cut", () => {
  const payload = Buffer.from("0123456789".repeat(5));
  const bytes = frame(payload);
  for (let cut = 4; cut < bytes.length - 1; cut++) {
    const decoder = new FrameDecoder(100, undefined, undefined, 10);
    expect(decode(decoder, [bytes.subarray(0, cut)])).toEqual([]);
    expect([decoder.heldBytes, decoder.wantedBytes]).toEqual([cut - 4, 50]);
    expect(decode(decoder, [bytes.subarray(cut, -1)])).toEqual([]);
    expect([decoder.heldBytes, decoder.wantedBytes]).toEqual([50, 0]);
    expect(decode(decoder, [bytes.subarray(-1)])).toEqual([payload.toString("hex")]);
    expect(decoder.heldBytes).toBe(0);
  }
});
