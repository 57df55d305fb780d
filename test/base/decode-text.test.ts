import { describe, expect, test } from "vitest";
import { decodeText } from "../../src/base/index.ts";
import { NOT_TEXT } from "../support/not-text.ts";

const text = "name=Zürich\r\nnext=值\n";
const littleEndian = Buffer.from(`\uFEFF${text}`, "utf16le");

describe("decodeText()", () => {
  test.each([
    ["UTF-8", Buffer.from(text)],
    ["UTF-8 with a byte-order mark", Buffer.from(`\uFEFF${text}`)],
    ["UTF-16, little-endian", littleEndian],
    ["UTF-16, big-endian", Buffer.from(littleEndian).swap16()],
  ])("reads %s", (_, bytes) => {
    expect(decodeText(bytes, "f")).toBe(text);
  });

  test("reads an empty file as empty text", () => {
    expect(decodeText(Buffer.alloc(0), "f")).toBe("");
  });

  test("keeps a replacement character that the file has", () => {
    expect(decodeText(Buffer.from("a\uFFFD"), "f")).toBe("a\uFFFD");
  });

  test.each(NOT_TEXT)("refuses %s, and names the line", (_, bytes, message) => {
    expect(() => decodeText(bytes, "f")).toThrow(message);
  });
});
