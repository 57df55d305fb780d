import { describe, expect, test } from "vitest";
import { readTextLines } from "../../src/cli/shared/read-text-lines.ts";
import { NOT_TEXT } from "../support/not-text.ts";

const script = "create /straße grün\r\nget /straße\n\nls /";
const lines = ["create /straße grün", "get /straße", "", "ls /"];

describe("readTextLines()", () => {
  test.each([
    ["UTF-8", Buffer.from(script)],
    ["UTF-8 with a byte-order mark", Buffer.from(`\uFEFF${script}`)],
    ["UTF-16", Buffer.from(`\uFEFF${script}`, "utf16le")],
    ["big-endian UTF-16", Buffer.from(`\uFEFF${script}`, "utf16le").swap16()],
  ])("reads %s, however it is split into chunks", async (_, bytes) => {
    for (const size of [1, 2, 3, bytes.length]) {
      const read: string[] = [];
      for await (const line of readTextLines(cut(bytes, size), "input")) read.push(line);
      expect(read).toEqual(lines);
    }
  });

  test("returns a line before the input ends", async () => {
    const bytes = Buffer.from("ls /\nls /a\n");
    const chunks = cut(bytes, 5);
    const read = readTextLines(chunks, "input");
    expect(await read.next()).toEqual({ done: false, value: "ls /" });
    expect((await chunks.next()).value).toEqual(bytes.subarray(5, 10));
  });

  test.each(NOT_TEXT)("refuses %s, as in a whole file", async (_, bytes, message) => {
    for (const size of [1, 2, 3, bytes.length]) {
      await expect(Array.fromAsync(readTextLines(cut(bytes, size), "f"))).rejects.toThrow(message);
    }
  });

  test.each([
    ["", []],
    ["a", ["a"]],
    ["a\rb\r", ["a", "b"]],
    ["😀\uFFFD\n", ["😀\uFFFD"]],
  ])("reads %j", async (text, expected) => {
    expect(await Array.fromAsync(readTextLines(cut(Buffer.from(text), 1), "f"))).toEqual(expected);
  });

  test("returns no line of a chunk that contains another encoding", async () => {
    const read = readTextLines(cut(Buffer.from("ls /\nls /é\n", "latin1"), 100), "input");
    await expect(read.next()).rejects.toThrow("input:2: expected text in UTF-8");
  });
});

async function* cut(bytes: Buffer, size: number): AsyncGenerator<Buffer> {
  for (let from = 0; from < bytes.length; from += size) yield bytes.subarray(from, from + size);
}
