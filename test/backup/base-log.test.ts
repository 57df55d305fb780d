/** The log of a base backup is streamed at the pace of the store. */
import type { Readable } from "node:stream";
import { expect, test } from "vitest";
import { BaseLog } from "../../src/backup/archive/base-log.ts";

test("a stalled store causes backpressure, until it reads or fails", async () => {
  const stored = Promise.withResolvers<never>();
  let body: Readable | undefined;
  const log = new BaseLog((given) => {
    body = given;
    return stored.promise;
  });
  const fill = () => Array.from({ length: 20 }, () => log.add(Buffer.alloc(1024 * 1024)));
  expect(fill()).toContain(false);
  body?.resume();
  await log.drained();
  body?.pause();
  expect(fill()).toContain(false);
  stored.reject(new Error("full"));
  await expect(log.drained()).rejects.toThrow("full");
});
