/** What the emulators do not show of GCS and Azure: credentials, settings and rare responses. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { PassThrough } from "node:stream";
import { inspect } from "node:util";
import { afterAll, beforeEach, describe, expect, test, vi } from "vitest";
import { isTransient } from "../../src/backup/archive/store-failures.ts";
import { isPermanent } from "../../src/backup/archiver/permanent-error.ts";
import { PART_BYTES } from "../../src/backup/stores/bucket-parts.ts";
import { GcsStore } from "../../src/backup/stores/gcs-store.ts";
import { openStore } from "../../src/backup/stores/open-store.ts";
import { listNames, readWhole } from "../../src/backup/stores/store.ts";
import { azureConnection, federatedKey } from "../support/installs/cloud-emulators.ts";
import { stubCloudEnvironment } from "./support/cloud-emulators.ts";
import { serve, type Answer } from "./support/mock-service.ts";

const SECRET = "hunter2";
const EMPTY_BUCKET = { kind: "storage#objects" };
const folder = mkdtempSync(path.join(tmpdir(), "ensemble-access-"));

beforeEach(stubCloudEnvironment);
afterAll(() => rmSync(folder, { recursive: true }));

async function expectFailure(call: Promise<unknown>, code: string, words: string): Promise<void> {
  const error = await call.catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code, message: expect.stringContaining(words) as unknown });
  expect(inspect(error, { depth: null, showHidden: true })).not.toContain(SECRET);
}

test.each([
  ...["gs:/a", "gcs:/a", "s3//a", " s3://a"].map((one) => [one, "Malformed archive location"]),
  [`AccountName=a;AccountKey=${SECRET}`, "AZURE_STORAGE_CONNECTION_STRING"],
  ["gs://", "expected gs://bucket/prefix"],
  ["gs://bucket?region=eu", "'region' is unknown; expected endpoint"],
  [`gs://me:${SECRET}@bucket`, "must not contain credentials"],
  ["azblob://", "expected azblob://container/prefix"],
  ["azblob://backups", "?account= or AZURE_STORAGE_ACCOUNT"],
  ["azblob://backups?account=a.b/", "3 to 24 lowercase letters"],
  [`azblob://backups?sig=${SECRET}`, "'sig' is unknown"],
  [`azblob://backups?endpoint=https://localhost?sig=${SECRET}`, "must not contain credentials"],
])("rejects %s", (location, words) => expectFailure(openStore(location), "usage", words));

describe("GCS", () => {
  const refusal = (reason: string) => ({ error: { message: "No", errors: [{ reason }] } });

  function putKey(content: string): void {
    writeFileSync(path.join(folder, "key.json"), content);
    vi.stubEnv("GOOGLE_APPLICATION_CREDENTIALS", path.join(folder, "key.json"));
  }

  function federate(tokenUrl: string, subject: string): void {
    const file = path.join(mkdtempSync(path.join(folder, "subject-")), "token");
    writeFileSync(file, subject);
    putKey(federatedKey(tokenUrl, file));
  }

  async function emulate(answer: Parameters<typeof serve>[0]) {
    vi.stubEnv("STORAGE_EMULATOR_HOST", await serve(answer));
    return openStore("gs://backups");
  }

  test("keeps its token, and rereads the key file when the token is rejected", async () => {
    const issued: unknown[] = [];
    const tokens = await serve((_, body) => {
      issued.push(new URLSearchParams(body).get("subject_token"));
      return [200, { access_token: issued.at(-1), expires_in: 3600 }];
    });
    let valid = "first";
    const endpoint = await serve(({ headers }) =>
      headers.authorization === `Bearer ${valid}`
        ? [200, EMPTY_BUCKET]
        : [401, refusal("authError")],
    );
    const store = await openStore(`gs://backups?endpoint=${endpoint}`);
    for (valid of ["first", "first", SECRET]) {
      federate(tokens, valid);
      expect(await store.list("a")).toEqual([]);
    }
    expect(issued).toEqual(["first", SECRET]);
    valid = "third";
    await expectFailure(store.list("a"), "unavailable", "HTTP 401 authError: No");
  });

  test("says why it has no token, without quoting the key", async () => {
    const location = `gs://backups?endpoint=${await serve(() => [200, EMPTY_BUCKET])}`;
    const store = await openStore(location);
    await expectFailure(store.list("a"), "unavailable", "GOOGLE_APPLICATION_CREDENTIALS");
    putKey(`{"private_key": ${SECRET}}`);
    await expectFailure(store.list("a"), "unavailable", "a JSON key");
    vi.stubEnv("GOOGLE_APPLICATION_CREDENTIALS", `{"private_key": "${SECRET}"}`);
    await expectFailure(store.list("a"), "unavailable", "a JSON key");
    federate(await serve(() => [400, { error: "invalid_grant" }]), SECRET);
    await expectFailure(store.list("a"), "unavailable", "invalid_grant");
    expect(await store.list("a").catch(isPermanent)).toBe(true);
    federate(await serve(() => null), SECRET);
    const impatient = new GcsStore(location, {}, { connectMs: 100, idleMs: 100, answerMs: 100 });
    await expectFailure(impatient.list("a"), "unavailable", "timeout");
  });

  test("sends the rest of a part that was kept only in part", async () => {
    const ranges: string[] = [];
    const size = PART_BYTES + 1;
    const store = await emulate(({ method, headers }, body) => {
      if (method === "POST") return [200, "", { location: `http://${headers.host}/session` }];
      const kept = [262_144, PART_BYTES][ranges.length];
      ranges.push(`${headers["content-range"]} ${body.length}`);
      return kept === undefined
        ? [200, { name: "a/1", size }]
        : [308, "", { range: `bytes=0-${kept - 1}` }];
    });
    expect(await store.create("a/1", [Buffer.alloc(size)])).toBe(true);
    expect(ranges).toEqual([
      "bytes 0-8388607/* 8388608",
      "bytes 262144-8388607/* 8126464",
      "bytes 8388608-8388608/8388609 1",
    ]);
  });

  const kept = (bytes: number): Answer => [308, "", { range: `bytes=0-${bytes - 1}` }];
  const stored = { name: "a/1", size: PART_BYTES + 1 };

  test.each<[string, Answer | "reset"]>([
    ["status 308 without progress", [308, ""]],
    ["a truncated 200", [200, '{"name":']],
    ["a reset", "reset"],
  ])("asks where an upload stands after %s", async (_, fault) => {
    const answers: (typeof fault)[] = [
      fault,
      kept(262_144),
      kept(PART_BYTES),
      fault,
      [200, stored],
    ];
    const ranges: unknown[] = [];
    const store = await emulate(({ method, headers }) => {
      if (method === "POST") return [200, "", { location: `http://${headers.host}/session` }];
      ranges.push(headers["content-range"]?.slice("bytes ".length));
      const answer = answers.shift() ?? [400, ""];
      if (answer === "reset") throw new Error(answer);
      return answer;
    });
    expect(await store.create("a/1", [Buffer.alloc(stored.size)])).toBe(true);
    expect(ranges.join(" ")).toBe(
      "0-8388607/* */* 262144-8388607/* 8388608-8388608/8388609 */8388609",
    );
  });

  test("does not take its own object for complete if it is too short", async () => {
    let writer: string | undefined;
    const store = await emulate((_, body) => {
      writer ??= /"writer":"([^"]+)/u.exec(body)?.[1];
      return [200, { name: "a/1", size: 2, metadata: { writer } }];
    });
    await expectFailure(
      store.create("a/1", [Buffer.from("one")]),
      "unavailable",
      "did not confirm",
    );
  });

  test("gives up an upload that never advances", async () => {
    await emulate(({ method, headers }) => [
      method === "PUT" ? 308 : 200,
      "",
      { location: `http://${headers.host}/session` },
    ]);
    const store = await openStore("gs://backups", {}, { patienceMs: 0 });
    await expectFailure(
      store.create("a/1", [Buffer.alloc(stored.size)]),
      "unavailable",
      "kept 0 of",
    );
  });

  test.each(["utf8", "utf16le"] as const)(
    "reads a key in %s with a byte-order mark",
    async (encoding) => {
      federate(await serve(() => [200, { access_token: "a", expires_in: 3600 }]), "a");
      const file = path.join(folder, "key.json");
      writeFileSync(file, `\uFEFF${readFileSync(file, "utf8")}`, encoding);
      const store = await openStore(
        `gs://backups?endpoint=${await serve(() => [200, EMPTY_BUCKET])}`,
      );
      expect(await store.list("a")).toEqual([]);
    },
  );

  test("does not take a bucket policy for another writer", async () => {
    const store = await emulate(({ method, url = "" }) => {
      if (method === "POST") return [412, refusal("conditionNotMet")];
      return url.includes("prefix=") ? [200, EMPTY_BUCKET] : [404, refusal("notFound")];
    });
    await expectFailure(store.create("a/1", []), "unavailable", "conditionNotMet");
  });

  test("survives a source that fails after its upload has", async () => {
    const source = new PassThrough();
    source.write(Buffer.alloc(PART_BYTES + 1));
    const store = await emulate(({ method }) => {
      if (method === "GET") source.destroy(new Error("leader lost"));
      return [403, refusal("forbidden")];
    });
    await expect(store.create("a/1", source)).rejects.toThrow("leader lost");
  });

  test("does not take a missing bucket for a missing object", async () => {
    const store = await emulate(() => [404, refusal("notFound")]);
    await expectFailure(readWhole(store, "a/1"), "unavailable", "HTTP 404");
  });
});

describe("Azure", () => {
  const listing = (blobs: string) =>
    `<EnumerationResults><Blobs>${blobs}</Blobs><NextMarker/></EnumerationResults>`;

  async function emulate(answer: Parameters<typeof serve>[0]) {
    const connection = `BlobEndpoint=${await serve(answer)}/tests;SharedAccessSignature=sig=${SECRET}`;
    vi.stubEnv("AZURE_STORAGE_CONNECTION_STRING", connection);
    return openStore("azblob://backups");
  }

  test.each(["AccountName=example;", ""])(
    "knows the account of a DNS zone with %j",
    async (name) => {
      const endpoint = "BlobEndpoint=https://example.z12.blob.storage.invalid";
      vi.stubEnv(
        "AZURE_STORAGE_CONNECTION_STRING",
        `${endpoint};${name}SharedAccessSignature=sig=a`,
      );
      await openStore("azblob://backups?account=example");
      await expectFailure(openStore("azblob://backups?account=other"), "usage", "different");
    },
  );

  test("fails a listing that has no NextMarker", async () => {
    const store = await emulate(() => [200, listing("").replace("<NextMarker/>", "")]);
    await expectFailure(store.list("a"), "unavailable", "not a complete listing");
  });

  test("rejects a connection string that is malformed, or of another account", async () => {
    vi.stubEnv("AZURE_STORAGE_CONNECTION_STRING", SECRET);
    await expectFailure(openStore("azblob://backups"), "usage", "expected a connection string");
    vi.stubEnv("AZURE_STORAGE_CONNECTION_STRING", azureConnection(await serve(() => null), SECRET));
    await expectFailure(openStore("azblob://backups?account=other"), "usage", "different");
    expect((await openStore("azblob://backups?account=tests")).title).toBe("azblob://backups/");
  });

  test("accepts a connection string in quotes", async () => {
    const url = await serve((request) => [request.url?.includes("%22") ? 404 : 200, listing("")]);
    vi.stubEnv("AZURE_STORAGE_CONNECTION_STRING", `"${azureConnection(url, SECRET)}"`);
    expect(await (await openStore("azblob://backups")).list("a")).toEqual([]);
  });

  test("omits the directories of a hierarchical namespace, and sorts its listing", async () => {
    const blob = (name: string, metadata = "") =>
      `<Blob><Name>${name}</Name><Properties><Content-Length>0</Content-Length></Properties><Metadata>${metadata}</Metadata></Blob>`;
    const blobs = blob("a/b", "<hdi_isfolder>true</hdi_isfolder>") + blob("a/b/1") + blob("a/b.1");
    expect(await listNames(await emulate(() => [200, listing(blobs)]), "a")).toEqual([
      "a/b.1",
      "a/b/1",
    ]);
  });

  test("does not wait for a blob in the archive tier", async () => {
    const store = await emulate(() => [409, "", { "x-ms-error-code": "BlobArchived" }]);
    expect(await readWhole(store, "a/1").catch(isTransient)).toBe(false);
  });

  test("sends a checksum with each upload", async () => {
    const sums: unknown[] = [];
    const store = await emulate(({ headers }) => {
      sums.push(headers["content-md5"]);
      return [201, "", { "x-ms-request-id": "1" }];
    });
    await store.create("a/1", [Buffer.from("a")]);
    await store.create("a/2", [Buffer.alloc(PART_BYTES + 1, "a")]);
    expect([sums[0], sums[2]]).toEqual(Array(2).fill("DMF1ucDxtqgxw5niaXcmYQ=="));
  });

  test.each([
    [404, "ContainerNotFound"],
    [403, "AuthorizationPermissionMismatch"],
    [409, "BlobImmutableDueToPolicy"],
  ])("reports status %i %s", async (status, code) => {
    const store = await emulate(() => [status, "", { "x-ms-error-code": code }]);
    await expectFailure(readWhole(store, "a/1"), "unavailable", code);
    await expectFailure(store.create("a/1", []), "unavailable", code);
    await expectFailure(store.remove("a/1"), "unavailable", code);
  });
});
