import { expect, test } from "vitest";
import { adler32 } from "../../src/wire/adler32.ts";
import { fc } from "../support/seeded-fast-check.ts";

/** Computes the checksum word for word as RFC 1950 defines it, with one modulo per byte. */
function slowAdler32(bytes: Uint8Array): number {
  let low = 1;
  let high = 0;
  for (const byte of bytes) {
    low = (low + byte) % 65521;
    high = (high + low) % 65521;
  }
  return high * 65536 + low;
}

test("adler32() returns known checksums", () => {
  expect(adler32(Buffer.from(""))).toBe(1);
  expect(adler32(Buffer.from("Wikipedia"))).toBe(0x11e60398);
});

test("adler32() does not overflow on the largest bytes", () => {
  for (const length of [11, 12, 71, 3779, 3780, 3791, 3799, 3800, 3801, 7600, 100_003]) {
    const bytes = Buffer.alloc(length, 255);
    expect(adler32(bytes)).toBe(slowAdler32(bytes));
    // The largest sums that an earlier part can pass in.
    expect(adler32(bytes, 0, length, 0xfff0fff0)).toBe(
      adler32(bytes.subarray(1), 0, length - 1, adler32(bytes, 0, 1, 0xfff0fff0)),
    );
  }
});

test("adler32() matches the definition for long ranges at any offset", () => {
  const bytes = Uint8Array.from({ length: 9000 }, (_, at) => Math.imul(at * at, 0x9e3779b1) >>> 24);
  fc.assert(
    fc.property(fc.nat(99), fc.nat(99), fc.nat(8800), (offset, from, length) => {
      const part = bytes.subarray(offset);
      const before = adler32(part, 0, from);
      expect(adler32(part, from, from + length, before)).toBe(
        slowAdler32(part.subarray(0, from + length)),
      );
    }),
  );
});

test("adler32() matches the definition, in one go and in parts", () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), fc.nat(), (bytes, at) => {
      const split = at % (bytes.length + 1);
      expect(adler32(bytes)).toBe(slowAdler32(bytes));
      const first = adler32(bytes, 0, split);
      expect(adler32(bytes, split, bytes.length, first)).toBe(slowAdler32(bytes));
    }),
  );
});
