/** What every store of an archive must do, and what only S3 can do wrong. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { listNames } from "../../src/backup/stores/store.ts";
import path from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { openStore } from "../../src/backup/stores/open-store.ts";
import { S3Store } from "../../src/backup/stores/s3-store.ts";
import { readWhole, type ArchiveStore } from "../../src/backup/stores/store.ts";
import { SLOW } from "../support/scale.ts";
import { stubAwsEnvironment } from "./support/aws-environment.ts";
import { SmallS3, refuse } from "./support/small-s3.ts";

const MIB = 1024 * 1024;

let folder: string;
let s3: SmallS3;

beforeEach(async () => {
  folder = mkdtempSync(path.join(tmpdir(), "ensemble-stores-"));
  s3 = await SmallS3.start();
  stubAwsEnvironment();
});

afterEach(async () => {
  vi.unstubAllEnvs();
  await s3.stop();
  rmSync(folder, { recursive: true });
});

const locationOf = (more = ""): string => `s3://backups/some/place?endpoint=${s3.endpoint}${more}`;

async function* repeat(chunk: Buffer, count: number): AsyncGenerator<Buffer> {
  for (let index = 0; index < count; index++) yield chunk;
}

describe.each([
  ["a folder", () => path.join(folder, "archive")],
  ["S3", () => locationOf()],
  ["S3 with a single writer", () => locationOf("&singleWriter=true")],
])("%s", (_, location) => {
  let store: ArchiveStore;

  beforeEach(async () => {
    store = await openStore(location());
  });

  test("lists the names below a folder, in order", async () => {
    expect(await listNames(store, "")).toEqual([]);
    const names = ["a/log/2", "a/log/10", "a/base/1/manifest.json", "ab/log/1", "a/next.json"];
    for (const name of names) await store.create(name, [Buffer.from(name)]);
    const inOrder = names.toSorted();
    expect(await listNames(store, "")).toEqual(inOrder);
    expect(await listNames(store, "a")).toEqual(inOrder.filter((name) => name.startsWith("a/")));
    expect(await listNames(store, "nothing")).toEqual([]);
  });

  test("lists the folders at the top, and the objects after a name with their sizes", async () => {
    const names = ["a/1", "a/2", "a/3/x", "b/1", "c/1", "d/1", "note.json"];
    for (const name of names) await store.create(name, [Buffer.from(name)]);
    expect(await store.listFolders()).toEqual(["a", "b", "c", "d"]);
    expect(await store.list("a", "a/1")).toEqual([
      { name: "a/2", bytes: 3 },
      { name: "a/3/x", bytes: 5 },
    ]);
  });

  test("creates an object once, and keeps the first content", async () => {
    expect(await store.create("a/1", [Buffer.from("on"), Buffer.from("e")])).toBe(true);
    expect(await store.create("a/1", [Buffer.from("two")])).toBe(false);
    expect((await readWhole(store, "a/1")).toString()).toBe("one");
  });

  test("removes an object, also one that is not there", async () => {
    await store.create("a/1", []);
    await store.remove("a/1");
    await store.remove("a/1");
    expect(await listNames(store, "")).toEqual([]);
    await expect(readWhole(store, "a/1")).rejects.toMatchObject({ code: "not-found" });
  });

  test("stores a large object whole, or nothing of it", SLOW, async () => {
    const chunk = Buffer.alloc(MIB / 2, "x");
    expect(await store.create("a/large", repeat(chunk, 40))).toBe(true);
    expect(await store.create("a/large", repeat(chunk, 20))).toBe(false);
    async function* broken(): AsyncGenerator<Buffer> {
      yield* repeat(chunk, 40);
      throw new Error("the leader has gone");
    }
    await expect(store.create("a/broken", broken())).rejects.toThrow("the leader has gone");
    expect(await listNames(store, "")).toEqual(["a/large"]);
    expect((await readWhole(store, "a/large")).length).toBe(20 * MIB);
    expect(s3.uploads.size).toBe(0);
    if (existsSync(path.join(folder, "archive"))) {
      expect(readdirSync(path.join(folder, "archive", "a"))).toEqual(["large"]);
    }
  });

  test("lets one of many writers win", async () => {
    const writes = Array.from({ length: 10 }, (_unused, index) =>
      store.create("a/race", [Buffer.from([index])]),
    );
    const winners = (await Promise.all(writes)).flatMap((isOurs, index) => (isOurs ? index : []));
    // A store that overwrites may have one writer only.
    if (location().includes("singleWriter")) return;
    expect(winners).toHaveLength(1);
    expect([...(await readWhole(store, "a/race"))]).toEqual(winners);
  });
});

describe("S3Store", () => {
  test("knows an object as its own when the answer was lost", async () => {
    const store = await openStore(locationOf());
    await store.create("a/0", []);
    let lost = 0;
    s3.fault = (request, response) => {
      if (request.method !== "PUT" || lost > 0) return false;
      lost += 1;
      response.end = () => response.destroy();
      return false;
    };
    expect(await store.create("a/1", [Buffer.from("one")])).toBe(true);
    expect(lost).toBe(1);
    expect(s3.requests.filter((request) => request.startsWith("PUT some/place/a/1"))).toHaveLength(
      2,
    );
    expect(await store.create("a/1", [Buffer.from("two")])).toBe(false);
  });

  test("reads on where a connection breaks", SLOW, async () => {
    const store = await openStore(locationOf());
    const content = Buffer.from(Array.from({ length: 3 * MIB }, (_unused, index) => index % 251));
    await store.create("a/1", [content]);
    let breaks = 0;
    s3.fault = (request, response) => {
      if (request.method !== "GET" || breaks === 2) return false;
      breaks += 1;
      const from = Number(/\d+/u.exec(request.headers.range ?? "0")?.[0]);
      response.writeHead(from === 0 ? 200 : 206, { "content-length": content.length - from });
      response.write(content.subarray(from, from + MIB), () =>
        setImmediate(() => response.destroy()),
      );
      return true;
    };
    expect((await readWhole(store, "a/1")).equals(content)).toBe(true);
    expect(breaks).toBe(2);
  });

  test("removes the parts that a killed archiver has left, but no new ones", async () => {
    const store = await openStore(locationOf());
    const left = (key: string, beginMs: number): void => {
      s3.uploads.set(key, { key, writer: "", beginMs, parts: new Map() });
    };
    left("some/place/a/old", 1000);
    left("some/place/a/new", 5000);
    left("some/place/b/old", 1000);
    expect(await store.removeUnfinished?.("a", 5000)).toBe(1);
    expect([...s3.uploads.keys()]).toEqual(["some/place/a/new", "some/place/b/old"]);
  });

  test("repeats a request that conflicts with another one", async () => {
    const store = await openStore(locationOf());
    await store.create("a/0", []);
    let conflicts = 0;
    s3.fault = (request, response) => {
      if (request.method !== "PUT" || conflicts === 2) return false;
      conflicts += 1;
      refuse(response, 409, "ConditionalRequestConflict");
      return true;
    };
    expect(await store.create("a/1", [Buffer.from("one")])).toBe(true);
    expect(conflicts).toBe(2);
  });

  test("refuses a store that overwrites, unless there is only one writer", async () => {
    s3.refusesOverwrites = false;
    const store = await openStore(locationOf());
    await expect(store.create("a/1", [])).rejects.toThrow("add singleWriter=true to the location");
    expect(await listNames(store, "")).toEqual([]);
    const single = await openStore(locationOf("&singleWriter=true"));
    expect(await single.create("a/1", [Buffer.from("one")])).toBe(true);
    expect(await single.create("a/1", [Buffer.from("two")])).toBe(false);
    expect((await readWhole(single, "a/1")).toString()).toBe("one");
  });

  test("gives a large upload more time", async () => {
    const limits = { connectMs: 5000, idleMs: 5000, answerMs: 500 };
    const store = await S3Store.open(locationOf(), {}, limits);
    s3.fault = (request, response) => {
      if (request.url?.includes("large") !== true) return false;
      request.resume();
      setTimeout(() => response.end(), 600);
      return true;
    };
    expect(await store.create("a/large", [Buffer.alloc(4e6)])).toBe(true);
  });

  test("gives up on a store that does not answer, and says what and why", async () => {
    const limits = { connectMs: 200, idleMs: 200, answerMs: 200 };
    const store = await S3Store.open(locationOf(), {}, limits);
    s3.fault = () => true;
    await expect(listNames(store, "a")).rejects.toMatchObject({
      code: "unavailable",
      message: expect.stringMatching(/^Cannot list 's3:\/\/backups\/some\/place\/a': .*200 ms/u),
    });
    s3.fault = (_request, response) => {
      refuse(response, 403, "AccessDenied");
      return true;
    };
    await expect(store.create("a/1", [])).rejects.toThrow("HTTP 403 AccessDenied");
    await expect(store.remove("a/1")).rejects.toThrow("HTTP 403 AccessDenied");
    await expect(readWhole(store, "a/1")).rejects.toThrow("HTTP 403 AccessDenied");
  });
});

test.each([
  ["s3://", "expected s3://bucket/prefix"],
  ["s3://key:secret@bucket/x", "must not contain credentials"],
  ["s3://bucket/x?zone=1", "'zone' is unknown; expected region, endpoint, pathStyle"],
  ["s3://bucket/x?pathStyle=1", "pathStyle is '1'; expected true or false"],
  ["s3://bucket/x?endpoint=localhost", "endpoint is 'localhost'; expected a URL"],
  ["gs://bucket/x", "expected a directory or s3://bucket/prefix"],
])("openStore(%j) fails: %s", async (location, message) => {
  await expect(openStore(location)).rejects.toMatchObject({
    code: "usage",
    message: expect.stringContaining(message),
  });
});
