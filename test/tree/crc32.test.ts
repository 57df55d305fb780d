import { crc32 } from "node:zlib";
import { describe, expect, test } from "vitest";
import { crc32Finish, CRC32_INITIAL, crc32Update, crc32UpdateText } from "../../src/tree/crc32.ts";
import { fc } from "../support/seeded-fast-check.ts";

describe("crc32Update()", () => {
  test("gives the check value of the polynomial", () => {
    const bytes = Buffer.from("123456789");
    expect(crc32Finish(crc32Update(CRC32_INITIAL, bytes, 0, 9))).toBe(0xcbf43926);
  });

  test("agrees with zlib wherever the bytes are split", () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), fc.nat(100), (bytes, cut) => {
        const at = Math.min(cut, bytes.length);
        const head = crc32Update(CRC32_INITIAL, bytes, 0, at);
        expect(crc32Finish(crc32Update(head, bytes, at, bytes.length))).toBe(crc32(bytes));
      }),
    );
  });
});

describe("crc32UpdateText()", () => {
  test("checksums the UTF-8 form (ZOOKEEPER-4787)", () => {
    fc.assert(
      fc.property(fc.array(fc.constantFrom("a", "/", "é", "日", "😀")), (units) => {
        const text = units.join("");
        expect(crc32Finish(crc32UpdateText(CRC32_INITIAL, text))).toBe(crc32(Buffer.from(text)));
      }),
    );
  });
});
