import { expect, test } from "vitest";
import { seededRandom } from "../../../src/base/index.ts";
import { HeldFrames } from "../../../src/server/clients/held-frames.ts";
import { FrameDecoder, JuteWriter } from "../../../src/wire/index.ts";

test("frames come back whole and in order, however the stream is cut", () => {
  const random = seededRandom(3);
  const upTo = (count: number): number => Math.floor(random.next() * count);
  const frames = Array.from({ length: 2000 }, (_, index) => Buffer.alloc(upTo(40), index));
  const writer = new JuteWriter();
  for (const frame of frames) writer.writeBuffer(frame);
  const stream = writer.take();
  const [held, decoder] = [new HeldFrames(), new FrameDecoder(100)];
  const taken: Buffer[] = [];
  const take = (count: number): void => {
    for (let next = held.peek(); next !== undefined && count-- > 0; next = held.peek()) {
      taken.push(next.buffer.subarray(next.offset, next.end));
      held.shift();
    }
  };
  let count = 0;
  for (let at = 0; at < stream.length;) {
    const chunk = Buffer.from(stream.subarray(at, (at += 1 + upTo(200))));
    decoder.push(chunk, (buffer, offset, end) => {
      held.push(buffer, offset, end);
      expect(held.newest).toEqual(frames[count++]);
    });
    held.endChunk();
    // A held frame does not refer to its chunk.
    chunk.fill(0xff);
    take(upTo(10));
  }
  take(Infinity);
  expect(taken).toEqual(frames);
  expect([held.bytes, held.isEmpty, held.newest]).toEqual([0, true, undefined]);
});
