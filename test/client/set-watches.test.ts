/** Tests of splitting many watches into requests that a server accepts. */
import { expect, test } from "vitest";
import {
  ChunkLimit,
  chunkSetWatches,
  SET_WATCHES_BYTES_MAX,
} from "../../src/client/session/set-watches.ts";
import { WatchTable } from "../../src/client/session/watch-table.ts";
import { JuteWriter, writeSetWatches } from "../../src/wire/index.ts";

const ignore = (): void => undefined;

test("chunkSetWatches() returns no request when there are no watches", () => {
  expect(chunkSetWatches(new WatchTable(), 5n)).toEqual([]);
});

test("chunkSetWatches() keeps each request within the limit and loses no path", () => {
  const table = new WatchTable();
  const paths = Array.from({ length: 3000 }, (_, index) => `/${"ä".repeat(50)}/${index}`);
  for (const path of paths) {
    table.add("data", path, ignore);
    table.add("child", path, ignore);
  }
  table.add("exist", "/missing", ignore);
  const requests = chunkSetWatches(table, 5n);
  expect(requests.length).toBeGreaterThan(4);
  const headBytes = 8 + 3 * 4;
  for (const request of requests) {
    const writer = new JuteWriter();
    writeSetWatches(writer, request, false);
    expect(writer.length - headBytes).toBeLessThanOrEqual(SET_WATCHES_BYTES_MAX);
    expect(request.relativeZxid).toBe(5n);
  }
  expect(requests.flatMap((request) => request.dataWatches)).toEqual(paths);
  expect(requests.flatMap((request) => request.existWatches)).toEqual(["/missing"]);
  expect(requests.flatMap((request) => request.childWatches)).toEqual(paths);
});

test("chunkSetWatches() gives a path above the limit a request of its own", () => {
  const table = new WatchTable();
  const long = `/${"x".repeat(SET_WATCHES_BYTES_MAX)}`;
  for (const path of ["/a", long, "/b"]) table.add("data", path, ignore);
  const requests = chunkSetWatches(table, 1n);
  expect(requests.map((request) => request.dataWatches)).toEqual([["/a"], [long], ["/b"]]);
});

test("requests that shrank while servers lacked memory grow again", () => {
  const limit = new ChunkLimit();
  for (let count = 0; count < 10; count++) limit.failed();
  const sizes = Array.from({ length: 6 }, () => {
    const { bytes } = limit;
    limit.succeeded();
    return bytes / 1024;
  });
  expect(sizes).toEqual([0.5, 2, 8, 32, 128, 128]);
});

test("a low jute.maxbuffer fails ever fewer reconnects", () => {
  const limit = new ChunkLimit();
  const failedAt: number[] = [];
  for (let reconnect = 0; reconnect < 100; reconnect++) {
    while (limit.bytes > 10_000) {
      failedAt.push(reconnect);
      limit.failed();
    }
    limit.succeeded();
  }
  expect(failedAt).toEqual([0, 0, 1, 5, 21, 85]);
});
