/** Tests that memory which the codecs use again never shows in another message. */
import { expect, test } from "vitest";
import { JuteReader, JuteWriter } from "../../src/wire/index.ts";
import { fc } from "../support/seeded-fast-check.ts";

const step = fc.record({
  kind: fc.constantFrom("write", "write", "send", "take", "finish", "fail"),
  writer: fc.nat(2),
  bytes: fc.constantFrom(1, 100, 511, 513, 5000, 20_000),
});

test("bytes that were sent or taken stay as they are until their write has succeeded", () => {
  const property = fc.property(fc.array(step, { minLength: 50, maxLength: 200 }), (steps) => {
    const writers = [0, 1, 2].map(() => ({ writer: new JuteWriter(), parts: [] as Buffer[] }));
    const lent = new Map<Buffer, Buffer>();
    const writes: { bytes: Buffer; done: (error?: Error) => void }[] = [];
    steps.forEach(({ kind, writer: index, bytes: count }, number) => {
      const { writer, parts } = writers[index]!;
      const lend = (bytes: Buffer) => lent.set(bytes, Buffer.concat(parts.splice(0)));
      if (kind === "write") {
        parts.push(Buffer.alloc(count, number));
        writer.writeRaw(parts.at(-1)!);
      } else if (kind === "take") lend(writer.take());
      else if (kind === "send") {
        writer.sendTo({ write: (bytes, done) => writes.push({ bytes, done }) > 0 });
        lend(writes.at(-1)!.bytes);
      } else {
        const write = writes.shift();
        if (write !== undefined && kind === "finish") lent.delete(write.bytes);
        write?.done(kind === "fail" ? new Error("reset") : undefined);
      }
      expect([...lent].every(([bytes, expected]) => bytes.equals(expected))).toBe(true);
    });
  });
  fc.assert(property);
});

test("a block that was sent is used again", () => {
  const blocks = new Set<ArrayBufferLike>();
  for (let round = 0; round < 10; round++) {
    const writer = new JuteWriter();
    writer.writeInt(round);
    writer.sendTo({
      write: (bytes, done) => {
        blocks.add(bytes.buffer);
        done();
        return true;
      },
    });
  }
  expect(blocks.size).toBe(1);
});

test("strings that come again are read as they were written, even if their hashes are equal", () => {
  // There are four times as many pairs of ASCII characters as hashes of them.
  const pairs = Array.from({ length: 128 * 128 }, (_, n) => String.fromCharCode(n >> 7, n & 127));
  const texts = [...pairs, "", "é", "Ã©", "x".repeat(65)].flatMap((text) => [text, text, text]);
  const writer = new JuteWriter();
  for (const text of texts) writer.writeString(text);
  const reader = new JuteReader(writer.take());
  expect(texts.map(() => reader.readString())).toEqual(texts);
});
