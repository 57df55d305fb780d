/** What every store of an archive must do, and what only S3 can do wrong. */
import { hash } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { listNames } from "../../src/backup/stores/store.ts";
import path from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { openStore } from "../../src/backup/stores/open-store.ts";
import { S3Store } from "../../src/backup/stores/s3-store.ts";
import { readWhole } from "../../src/backup/stores/store.ts";
import { SLOW } from "../support/scale.ts";
import { stubAwsEnvironment } from "./support/aws-environment.ts";
import { SmallS3, refuse } from "./support/small-s3.ts";
import { testStoreContract } from "./support/store-contract.ts";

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

describe.each([
  ["a folder", () => path.join(folder, "archive")],
  ["S3", () => locationOf()],
  ["S3 with a single writer", () => locationOf("&singleWriter=true")],
])("%s", (name, location) => {
  testStoreContract(() => openStore(location()), {
    slow: SLOW,
    isSingleWriter: name.includes("single"),
    expectNoLeftovers() {
      expect(s3.uploads.size).toBe(0);
      if (existsSync(path.join(folder, "archive"))) {
        expect(readdirSync(path.join(folder, "archive", "a"))).toEqual(["large"]);
      }
    },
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
      response.setHeader("x-amz-request-id", "1");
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

  test.each(["", "&singleWriter=true"])("takes no gateway's 200 for an object%s", async (more) => {
    const store = await openStore(locationOf(more));
    s3.fault = ({ method }, response) =>
      method !== "GET" && Boolean(response.setHeader("etag", '"2"').end());
    await expect(store.create("a/1", [])).rejects.toThrow("did not confirm");
  });

  test.each([
    ["SSE-KMS", { "x-amz-server-side-encryption": "aws:kms" }, "PUT"],
    ["an opaque ETag and no metadata", {}, "PUT HEAD GET"],
  ])("confirms an upload with %s", async (_, headers, methods) => {
    const store = await openStore(locationOf());
    await store.create("a/0", []);
    s3.requests.length = 0;
    s3.fault = ({ method }, response) => {
      s3.objects.set("some/place/a/1", { content: Buffer.from("one"), writer: "" });
      return (
        method !== "GET" && Boolean(response.writeHead(200, { etag: '"2"', ...headers }).end())
      );
    };
    expect(await store.create("a/1", [Buffer.from("one")])).toBe(true);
    expect(s3.requests.map((line) => line.split(" ")[0]).join(" ")).toBe(methods);
  });

  test("confirms an upload with an opaque ETag, if a proxy drops the length of a HEAD", async () => {
    const store = await openStore(locationOf());
    await store.create("a/0", []);
    let writer = "";
    s3.fault = ({ method, headers }, response) => {
      if (method === "PUT") writer = String(headers["x-amz-meta-writer"]);
      s3.objects.set("some/place/a/1", { content: Buffer.from("one"), writer });
      const reply = { etag: '"2"', "x-amz-meta-writer": writer };
      return method !== "GET" && Boolean(response.writeHead(200, reply).end());
    };
    expect(await store.create("a/1", [Buffer.from("one")])).toBe(true);
  });

  test.each(["<IsTruncated>true</IsTruncated>", "<Name>backups</Name>"])(
    "fails a listing with only %s",
    async (xml) => {
      s3.fault = (_, response) =>
        Boolean(response.end(`<ListBucketResult>${xml}</ListBucketResult>`));
      await expect((await openStore(locationOf())).list("a")).rejects.toThrow(
        "not a complete listing",
      );
    },
  );

  test("gives a large upload more time", async () => {
    const limits = { connectMs: 5000, idleMs: 5000, answerMs: 500 };
    const store = await S3Store.open(locationOf(), {}, limits);
    s3.fault = (request, response) => {
      if (request.url?.includes("large") !== true) return false;
      request.resume();
      setTimeout(() => response.setHeader("etag", hash("md5", Buffer.alloc(4e6))).end(), 600);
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
  ["ftp://bucket/x", "expected a directory, or an s3://, gs:// or azblob:// URL"],
])("openStore(%j) fails: %s", async (location, message) => {
  await expect(openStore(location)).rejects.toMatchObject({
    code: "usage",
    message: expect.stringContaining(message),
  });
});
