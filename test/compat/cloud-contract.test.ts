/** One contract for all four stores. The object stores also face a faulty network. */
import { randomBytes, randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { isPermanent } from "../../src/backup/archiver/permanent-error.ts";
import { PART_BYTES } from "../../src/backup/stores/bucket-parts.ts";
import { openStore } from "../../src/backup/stores/open-store.ts";
import { listNames, readWhole, type ArchiveStore } from "../../src/backup/stores/store.ts";
import {
  ArchiverStatus,
  createArchiverRegistry,
  readTreeAt,
  runArchiver,
} from "../../src/backup/index.ts";
import { askArchiver } from "../../src/diagnose/status/ask-archiver.ts";
import { serveStatus } from "../../src/system/http/index.ts";
import { systemTimers } from "../../src/system/index.ts";
import { ModelEnsemble } from "../sim/archives/model-ensemble.ts";
import { ArchivedHistory } from "../backup/support/archived-history.ts";
import { testStoreContract } from "../backup/support/store-contract.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { stubCloudEnvironment, type Emulator } from "./support/cloud-emulators.ts";
import { SERVICES, type Service } from "./support/cloud-services.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { StoreProxy } from "./support/store-proxy.ts";

const SIZES = [3, PART_BYTES, 2 * PART_BYTES + 1];
const IMPATIENT = { connectMs: 5000, idleMs: 300, answerMs: 5000 };
/** fake-gcs-server hashes the whole upload again after each part, which takes minutes. */
const HUGE_MS = 900_000;

const folder = mkdtempSync(path.join(tmpdir(), "ensemble-contract-"));
let location: string;
let store: ArchiveStore;
let proxy: StoreProxy;

beforeAll(stubCloudEnvironment);
afterAll(() => rmSync(folder, { recursive: true }));

await describeWithPeers("Directory", [], () => {
  beforeEach(async () => {
    location = path.join(folder, randomUUID());
    store = await openStore(location);
  });
  testAnyStore();
});

for (const [name, service] of Object.entries(SERVICES)) {
  await describeWithPeers(name, service.installs, () => {
    let emulator: Emulator;
    beforeAll(async () => {
      emulator = await service.start(folder);
    });
    afterAll(() => emulator.stop());
    beforeEach(async () => {
      proxy = new StoreProxy();
      location = await service.locate(await proxy.start(emulator.endpoint, service.shorten));
      store = await openStore(location, {}, { patienceMs: 0 });
    });
    afterEach(() => proxy.stop());
    testAnyStore();
    testObjectStore(service);
  });
}

function testAnyStore(): void {
  testStoreContract(() => store);

  test("lets one of two writers of a large object win", async () => {
    const contents = [randomBytes(PART_BYTES + 1), randomBytes(PART_BYTES + 1)];
    const wins = await Promise.all(contents.map((content) => store.create("a/1", [content])));
    expect(wins.toSorted()).toEqual([false, true]);
    const stored = await readWhole(store, "a/1");
    expect(contents.map((content) => content.equals(stored))).toEqual(wins);
  });

  test("streams 1 GB in bounded memory", { timeout: HUGE_MS }, async ({ annotate }) => {
    const args = [path.join(import.meta.dirname, "support/stream-object.ts"), location];
    const { stdout } = await runCommand(process.execPath, args, { timeoutMs: HUGE_MS });
    const { written, read, bytes, peakMiB } = JSON.parse(stdout) as Record<string, number>;
    await annotate(`Peak RSS: ${peakMiB} MiB`);
    expect([read, bytes]).toEqual([written, 1e9]);
    expect(peakMiB).toBeLessThan(400);
  });
}

/** Calls each method, and returns its error. */
function failuresOf(failing: ArchiveStore): Promise<unknown[]> {
  const calls = [
    failing.listFolders(),
    failing.list("a"),
    readWhole(failing, "a/1"),
    failing.create("a/2", [Buffer.from("two")]),
    failing.create("a/3", [Buffer.alloc(2 * PART_BYTES)]),
    failing.remove("a/1"),
  ];
  return Promise.all(calls.map((call) => call.catch((error: unknown) => error)));
}

function testObjectStore({ open, commit }: Service): void {
  test("reads all pages, but none before the name that a listing starts after", async () => {
    const names = Array.from({ length: 12 }, (_, index) => `a/log/${10 + index}`);
    for (const name of names.toReversed()) await store.create(name, []);
    proxy.requests.length = 0;
    expect(await listNames(store, "a/log")).toEqual(names);
    expect(proxy.requests.splice(0)).toHaveLength(4);
    expect(await store.list("a/log", "a/log/20")).toEqual([{ name: "a/log/21", bytes: 0 }]);
    expect(proxy.requests).toHaveLength(1);
  });

  test.each(SIZES)("knows who wrote %i bytes after a lost response", async (size) => {
    const content = randomBytes(size);
    for (const isFirst of [true, false]) {
      let isLost = false;
      proxy.intercept = ({ statusCode }, response) => {
        const { method, url } = response.req;
        if (isLost || statusCode === 308 || !commit.test(`${method} ${url}`)) return false;
        response.destroy();
        return (isLost = true);
      };
      expect([await store.create("a/1", [content]), isLost]).toEqual([isFirst, true]);
    }
    expect((await readWhole(store, "a/1")).equals(content)).toBe(true);
  });

  test.each([429, 503])("repeats each request after status %i", async (status) => {
    const refused = new Set<string>();
    proxy.fault = (request, response) => {
      const key = `${request.method} ${request.url} ${request.headers["content-range"]}`;
      if (refused.has(key)) return false;
      refused.add(key);
      request.resume().once("end", () => response.writeHead(status).end());
      return true;
    };
    const content = randomBytes(PART_BYTES + 1);
    expect(await store.create("a/1", [content])).toBe(true);
    expect((await readWhole(store, "a/1")).equals(content)).toBe(true);
    await store.remove("a/1");
    expect(await store.list("a")).toEqual([]);
  });

  test.each([401, 403, 404, 503])("takes a gateway's status %i for unavailable", async (status) => {
    await store.create("a/1", []);
    proxy.fault = (request, response) => {
      request.resume().once("end", () => response.writeHead(status).end("<html>No</html>"));
      return true;
    };
    for (const error of await failuresOf(store)) {
      const message = expect.stringContaining(`HTTP ${status}`) as unknown;
      expect(error).toMatchObject({ code: "unavailable", message });
      expect(isPermanent(error)).toBe(status !== 503);
    }
  });

  const servePage = (type: string): void => {
    proxy.fault = (request, response) => {
      response.setHeader("content-type", type);
      request.resume().once("end", () => response.end("<html><p>Sign in</p></html>"));
      return true;
    };
  };

  test.each(["text/html", "text/xml"])("takes no gateway's %s for a listing", async (type) => {
    servePage(type);
    const message = expect.stringContaining("the response is not") as unknown;
    await expect(store.list("a")).rejects.toMatchObject({ code: "unavailable", message });
  });

  test.each(["", "<html>Sign in</html>"])("takes a gateway's 200 %j for nothing", async (body) => {
    await store.create("a/1", [Buffer.from("one")]);
    proxy.fault = (request, response) => {
      request.resume().once("end", () => response.setHeader("etag", '"5f3a"').end(body));
      return true;
    };
    for (const error of await failuresOf(store))
      expect(error).toMatchObject({ code: "unavailable" });
  });

  test("an archiver reports a bucket policy, and keeps its buffer", async ({ onTestFinished }) => {
    const traits = { name: "one", historyId: "one", members: ["a:1"], hasLocalSessions: false };
    const source = new ModelEnsemble(traits, { nowMs: Date.now() });
    const [status, stop] = [new ArchiverStatus(store, systemTimers), new AbortController()];
    const server = await serveStatus(status, createArchiverRegistry(status), { port: 0 });
    onTestFinished(() => server.close());
    onTestFinished(() => stop.abort());
    source.write(0);
    const options = { store, source, clock: systemTimers, name: "zk" };
    const running = runArchiver(options, stop.signal, (event) => status.receive(event));
    await expect.poll(() => status.lagSeconds).not.toBeNull();
    proxy.fault = (request, response) => {
      if (request.method !== "PUT" && request.method !== "POST") return false;
      const body = "<Error><Code>PreconditionFailed</Code><Message>No key</Message></Error>";
      request.resume().once("end", () => response.writeHead(412).end(body));
      return true;
    };
    source.write(0);
    await expect.poll(() => status.findProblems().join()).toContain("No key");
    await expect.poll(() => status.lagSeconds).toBeGreaterThan(2);
    const alerts = await askArchiver(
      { host: "127.0.0.1", port: server.port },
      { timeoutMs: 60_000 },
    );
    expect(alerts).toMatchObject([{ alert: "EnsembleNotArchived" }]);
    proxy.fault = () => false;
    stop.abort();
    await running;
    expect((await readTreeAt(store, "zk", { kind: "latest" })).zxid).toBe(source.last.zxid);
  });

  test("replaces a truncated segment, and fails while it cannot", async () => {
    const history = new ArchivedHistory(store);
    history.create("/a", 1);
    await history.addSegment(1, 1);
    const whole = await store.list("demo");
    await store.remove(whole[0]!.name);
    await store.create(whole[0]!.name, [Buffer.from("cut")]);
    proxy.fault = ({ method }, response) =>
      method === "DELETE" && Boolean(response.writeHead(403).end());
    await expect(history.addSegment(1, 1)).rejects.toThrow("it has 3 bytes");
    proxy.fault = () => false;
    await history.addSegment(1, 1);
    expect(await store.list("demo")).toEqual(whole);
  });

  test("needs one request for a confirmed upload or download", async () => {
    await store.create("a/0", []);
    proxy.requests.length = 0;
    await store.create("a/1", [Buffer.from("one")]);
    await readWhole(store, "a/1");
    expect(proxy.requests).toHaveLength(2);
  });

  test("fails a listing whose page token repeats", async () => {
    for (const number of [1, 2, 3, 4]) await store.create(`a/${number}`, []);
    proxy.fault = (request) => {
      request.url = request.url?.replace(/continuation-token=|pageToken=|marker=/u, "ignored=");
      return false;
    };
    await expect(store.list("a")).rejects.toThrow("no new page token");
  });

  test("stores an object although a proxy drops the ETag", async () => {
    proxy.dropped = "etag";
    expect(await store.create("a/1", [Buffer.from("one")])).toBe(true);
  });

  test("times out on a hung connection", async () => {
    proxy.fault = () => true;
    for (const error of await failuresOf(await open(location, {}, IMPATIENT))) {
      expect(error).toMatchObject({ code: "unavailable", cause: { name: "TimeoutError" } });
    }
  });

  const hasProxies = process.allowedNodeEnvironmentFlags.has("--use-env-proxy");
  test.runIf(hasProxies)("uses HTTP_PROXY, also without a scheme", async ({ onTestFinished }) => {
    const gateway = new StoreProxy();
    gateway.fault = (_, response) => Boolean(response.writeHead(407).end());
    vi.stubEnv("HTTP_PROXY", new URL(await gateway.start("", String)).host);
    onTestFinished(() => {
      vi.stubEnv("HTTP_PROXY", undefined);
      gateway.stop();
    });
    await expect((await open(location, {})).list("a")).rejects.toThrow("HTTP 407");
  });

  test("ends its requests on a signal", async () => {
    const stop = new AbortController();
    proxy.fault = () => {
      stop.abort();
      return true;
    };
    const stopped = await open(location, { signal: stop.signal });
    await expect(stopped.list("a")).rejects.toThrow("aborted");
  });

  test.each(["breaks", "hangs"])("resumes a download that %s", async (how) => {
    const content = randomBytes(1e6);
    await store.create("a/1", [content]);
    let cuts = 0;
    proxy.intercept = (reply, response) => {
      if (cuts === 2) return false;
      cuts += 1;
      reply.once("data", (chunk: Buffer) => {
        response.write(chunk, () => how === "breaks" && response.socket?.end());
      });
      return true;
    };
    const read = await readWhole(await open(location, {}, IMPATIENT), "a/1");
    expect([read.equals(content), cuts]).toEqual([true, 2]);
  });
}
