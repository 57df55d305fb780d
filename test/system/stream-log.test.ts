import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { StreamLog } from "../../src/system/process/stream-log.ts";

const MEGABYTE = `${"x".repeat(999_999)}\n`;

test.each([
  ["keeps a backlog of 20 MB", 20, ""],
  ["drops further lines, and says so once", 30, "The log fell behind: records are lost here\n"],
])("%s", async (_, count, notice) => {
  const stream = new PassThrough();
  const log = new StreamLog(stream);
  for (let index = 0; index < count; index++) log.write(MEGABYTE);
  const reading = text(stream);
  await expect.poll(() => stream.writableLength).toBe(0);
  log.write("later\n");
  stream.end();
  expect((await reading).replaceAll(MEGABYTE, ".")).toBe(`${".".repeat(20)}${notice}later\n`);
});
