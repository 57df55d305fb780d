/** Key files as people and their editors write them. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readKeyFile } from "../../../src/storage/index.ts";
import { idOf } from "../../support/disk-keys.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const first = Buffer.alloc(32, 251);
const base64 = first.toString("base64");
const second = Buffer.alloc(32, 2).toString("base64");

function fileWith(content: string | Buffer): string {
  const file = join(temporaryFolder(), "keys");
  writeFileSync(file, content);
  return file;
}

test.each([
  ["comments and empty lines", `# keys\n\n  ${base64} # new\n\t${second}`],
  ["hexadecimal", `${first.toString("hex").toUpperCase()}\r${second}\r`],
  ["base64url", `${first.toString("base64url")}\n${second}\n`],
  ["UTF-16", Buffer.from(`\uFEFF${base64}\r\n${second}\r\n`, "utf16le")],
])("A key file may have %s", (_name, content) => {
  const { all, writing } = readKeyFile(fileWith(content));
  expect(all.map(({ id }) => id)).toEqual([idOf(251), idOf(2)]);
  expect(writing?.id).toBe(idOf(251));
});

test.each([
  ["no key", "# none yet\n", /keys: expected a key of 32 bytes .* found none/u],
  ["a short key", `${base64}\n${second.slice(4)}`, /keys:2: expected .* of 40 characters/u],
  ["two keys in a line", base64 + second, /keys:1: expected a key/u],
  ["raw bytes", first, /keys:1: expected text/u],
])("A key file with %s is refused, and not quoted", (_name, content, message) => {
  const read = () => readKeyFile(fileWith(content));
  expect(read).toThrow(message);
  expect(read).not.toThrow(second.slice(4, 12));
});

test("A key file that does not exist is refused", () => {
  const file = join(temporaryFolder(), "keys");
  expect(() => readKeyFile(file)).toThrow(expect.objectContaining({ code: "bad-key-file", file }));
});
