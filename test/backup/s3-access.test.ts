/** The way to a store with S3's protocol: patience, checksums, settings, CAs and proxies. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { connect, type AddressInfo } from "node:net";
import path from "node:path";
import { externalDataInterceptor } from "@smithy/core/config";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { openStore, type ArchiveStore, type RetryOptions } from "../../src/backup/index.ts";
import { parseS3Location } from "../../src/backup/stores/bucket-location.ts";
import { chooseProxy } from "../../src/backup/stores/bucket-proxy.ts";
import { readS3Settings } from "../../src/backup/stores/s3-settings.ts";
import { readWhole } from "../../src/backup/stores/store.ts";
import { TestAuthority } from "../support/certificates.ts";
import { SLOW } from "../support/scale.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { stubAwsEnvironment } from "./support/aws-environment.ts";
import { SmallS3, refuse, type Fault } from "./support/small-s3.ts";

/** More than a part of an upload. */
const LARGE = Buffer.alloc(9 * 1024 * 1024, "x");

let s3: SmallS3;

beforeEach(async () => {
  s3 = await SmallS3.start();
  stubAwsEnvironment();
});

afterEach(async () => {
  vi.unstubAllEnvs();
  await s3.stop();
});

function open(waiting: RetryOptions = {}, { endpoint } = s3): Promise<ArchiveStore> {
  return openStore(`s3://backups/zk?endpoint=${endpoint}`, {}, waiting);
}

function fileWith(text: string): string {
  const file = path.join(temporaryFolder(), "file");
  writeFileSync(file, text);
  return file;
}

function refusing(status: number, code: string): Fault {
  return (_request, response) => {
    refuse(response, status, code);
    return true;
  };
}

const breaking: Fault = (_request, response) => {
  response.destroy();
  return true;
};

/** Lets the next requests fail, each in its way. */
function failNext(...faults: Fault[]): void {
  s3.fault = (request, response) => faults.shift()?.(request, response) ?? false;
}

describe("patience", () => {
  test("outlasts a store that is busy or breaks connections, and says so once", SLOW, async () => {
    const said: string[] = [];
    const store = await open({ onWait: (sentence) => said.push(sentence) });
    const page: Fault = (_request, response) => {
      response.writeHead(502).end("Bad gateway");
      return true;
    };
    failNext(refusing(429, "Busy"), breaking, page, refusing(500, "X"), refusing(503, "SlowDown"));
    expect(await store.list("a")).toEqual([]);
    expect(s3.requests).toHaveLength(6);
    expect(said).toEqual([
      expect.stringMatching(
        /^s3:\/\/backups\/zk\/ is busy or unreachable \(.+\)\. .* up to 5 min$/u,
      ),
    ]);
  });

  test("repeats a part of an upload", SLOW, async () => {
    const store = await open();
    let refused = 0;
    s3.fault = (request, response) =>
      request.url?.includes("partNumber=2") === true &&
      refused++ < 3 &&
      refusing(503, "SlowDown")(request, response);
    expect(await store.create("a/1", [LARGE])).toBe(true);
    expect((await readWhole(store, "a/1")).equals(LARGE)).toBe(true);
  });

  test.each<[string, Fault, number]>([
    ["a wrong key", refusing(403, "InvalidAccessKeyId"), 1],
    ["a wrong bucket", refusing(404, "NoSuchBucket"), 1],
    ["a full store", refusing(507, "StorageFull"), 1],
    ["an address that has never answered", breaking, 3],
  ])("has none with %s", async (_, fault, tries) => {
    s3.fault = fault;
    await expect((await open()).list("a")).rejects.toMatchObject({ code: "unavailable" });
    expect(s3.requests).toHaveLength(tries);
  });

  test("has none with a port that refuses the first connection", async () => {
    const gone = await SmallS3.start();
    const store = await open({}, gone);
    await gone.stop();
    await expect(store.list("a")).rejects.toThrow("ECONNREFUSED");
  });

  test("ends, and is not spent again before the store has served a request", async () => {
    const store = await open({ patienceMs: 600 });
    s3.fault = refusing(503, "SlowDown");
    await expect(store.list("a")).rejects.toThrow("HTTP 503 SlowDown");
    s3.requests.length = 0;
    await expect(store.list("a")).rejects.toThrow("HTTP 503 SlowDown");
    expect(s3.requests).toHaveLength(3);
  });

  test("a signal ends a wait that the store has asked for, and a silent request", async () => {
    const [waiting, silent] = [new AbortController(), new AbortController()];
    s3.fault = (request, response) =>
      refusing(503, "SlowDown")(request, response.setHeader("retry-after", 200));
    const store = await open({ signal: waiting.signal, onWait: () => waiting.abort() });
    await expect(store.list("a")).rejects.toMatchObject({ code: "unavailable" });
    s3.fault = () => {
      silent.abort();
      return true;
    };
    await expect((await open({ signal: silent.signal })).list("a")).rejects.toThrow("aborted");
    expect(s3.requests).toHaveLength(2);
  });

  test("does not take a whole object for its rest", async () => {
    s3.fault = ({ headers }, response) => {
      response.writeHead(200, { "content-length": 4, "x-amz-request-id": "1" });
      if (headers.range === undefined) response.write("ab", () => response.socket?.end());
      else response.end("abcd");
      return true;
    };
    await expect(readWhole(await open(), "a/1")).rejects.toThrow("does not support range requests");
  });
});

test("each object and each part has its MD5", async () => {
  const sums: unknown[] = [];
  s3.fault = ({ method, headers }) => {
    if (method === "PUT") sums.push(headers["content-md5"]);
    return false;
  };
  const store = await open();
  await store.create("a/empty", []);
  await store.create("a/large", [LARGE]);
  const probe = s3.objects.get("zk/.refuses-overwrites")?.content ?? "";
  const bodies = [probe, probe, "", LARGE.subarray(0, 8 << 20), LARGE.subarray(8 << 20)];
  const expected = bodies.map((body) => createHash("md5").update(body).digest("base64"));
  expect(sums.toSorted()).toEqual(expected.toSorted());
});

test.each([
  ["s3://my_bucket", "my_bucket", ""],
  ["s3://b-1/100%", "b-1", "100%/"],
  ["s3://b-1/50%de ü/?region=x", "b-1", "50%de ü/"],
  ["s3://b-1/100%25/a%20b", "b-1", "100%/a b/"],
])("%s has the bucket %s and the prefix %j", (location, bucket, prefix) => {
  expect(parseS3Location(location)).toMatchObject({ bucket, prefix });
});

describe("uploads", () => {
  test("do not wait for 100 Continue, which some proxies never send", async () => {
    s3.fault = (request, response) =>
      request.headers.expect !== undefined && refusing(417, "Expectation")(request, response);
    expect(await (await open()).create("a/1", [LARGE])).toBe(true);
  });

  test("fail if the store has lost the multipart upload", async () => {
    s3.fault = () => {
      s3.uploads.clear();
      return false;
    };
    const creating = (await open()).create("a/1", [LARGE]);
    await expect(creating).rejects.toMatchObject({ code: "unavailable" });
  });
});

test.each([
  [400, "ExpiredToken"],
  [403, "InvalidAccessKeyId"],
])("rotated keys in the credentials file are used after %i %s", async (status, code) => {
  const file = fileWith("");
  vi.stubEnv("AWS_ACCESS_KEY_ID", undefined);
  vi.stubEnv("AWS_SHARED_CREDENTIALS_FILE", file);
  const rotate = (key: string): void => {
    writeFileSync(file, `[default]\naws_access_key_id=${key}\naws_secret_access_key=${key}\n`);
    s3.fault = (request, response) =>
      request.headers.authorization?.includes(key) !== true &&
      refusing(status, code)(request, response);
  };
  rotate("old-key");
  const store = await open();
  await store.list("a");
  rotate("new-key");
  expect(await Promise.all([store.create("a/1", []), store.list("b")])).toEqual([true, []]);
  rotate("third-key");
  writeFileSync(file, "");
  await expect(store.list("b")).rejects.toThrow(code);
  rotate("third-key");
  expect(await store.list("b")).toEqual([]);
});

test.each(["utf8", "utf16le"] as const)(
  "reads credentials in %s with a byte-order mark",
  async (encoding) => {
    const file = fileWith("");
    writeFileSync(
      file,
      "\uFEFF[default]\r\naws_access_key_id=a\r\naws_secret_access_key=b",
      encoding,
    );
    vi.stubEnv("AWS_ACCESS_KEY_ID", undefined);
    vi.stubEnv("AWS_SHARED_CREDENTIALS_FILE", file);
    expect(await (await open()).list("a")).toEqual([]);
  },
);

describe("settings", () => {
  const read = (query = "") => readS3Settings(parseS3Location(`s3://backups${query}`));

  test.each(["AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"])(
    "%s may be missing, but not unreadable",
    async (variable) => {
      const folder = temporaryFolder();
      vi.stubEnv(variable, `${folder}/none`);
      await read();
      vi.stubEnv(variable, folder);
      await expect(read()).rejects.toThrow(`Cannot read ${folder}: it is a directory`);
    },
  );

  test("a profile that becomes unreadable stays in force", async () => {
    const file = fileWith("[default]\nregion = mine");
    vi.stubEnv("AWS_CONFIG_FILE", file);
    await read();
    rmSync(file);
    await expect(externalDataInterceptor.getFileRecord()[file]).resolves.toContain("mine");
  });

  test("an endpoint of the environment is used like one of the location", async () => {
    vi.stubEnv("AWS_ENDPOINT_URL", s3.endpoint.replace("127.0.0.1", "localhost"));
    s3.fault = (request, response) =>
      "x-amz-checksum-crc32" in request.headers && refusing(501, "No")(request, response);
    expect(await (await openStore("s3://backups/100%")).create("a/1", [])).toBe(true);
    expect([...s3.objects.keys()]).toContain("100%/a/1");
  });

  test("the location comes first, then the environment, then the profile", async () => {
    const profiles = [
      "[default]\nendpoint_url = http://127.0.0.1:1\nregion = mine",
      "[profile other]\nendpoint_url = http://127.0.0.1:1\nservices = own",
      "[services own]\ns3 =\n  endpoint_url = http://127.0.0.1:2\n",
    ];
    vi.stubEnv("AWS_CONFIG_FILE", fileWith(profiles.join("\n")));
    const at = (port: number) => ({ endpoint: `http://127.0.0.1:${port}`, pathStyle: true });
    expect(await read()).toMatchObject({ ...at(1), region: "mine" });
    vi.stubEnv("AWS_PROFILE", "other");
    expect(await read()).toMatchObject({ ...at(2), region: "us-east-1" });
    vi.stubEnv("AWS_ENDPOINT_URL", at(3).endpoint);
    expect(await read()).toMatchObject(at(3));
    vi.stubEnv("AWS_ENDPOINT_URL_S3", at(4).endpoint);
    expect(await read("?pathStyle=false")).toMatchObject({ ...at(4), pathStyle: false });
    expect(await read(`?endpoint=${at(5).endpoint}`)).toMatchObject(at(5));
    vi.stubEnv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true");
    expect(await read()).toMatchObject({ endpoint: undefined, pathStyle: false });
  });

  test("an endpoint in the location keeps the region of the environment", async () => {
    const query = `?endpoint=${s3.endpoint}`;
    expect(await read(query)).toMatchObject({ region: "us-east-1" });
    vi.stubEnv("AWS_REGION", "eu-central-1");
    expect(await read(query)).toMatchObject({ region: "eu-central-1" });
    expect(await read(`${query}&region=own`)).toMatchObject({ region: "own" });
  });

  test("a wrong one is named", async () => {
    vi.stubEnv("AWS_CA_BUNDLE", fileWith("no certificate"));
    await expect(read()).rejects.toThrow("Cannot use AWS_CA_BUNDLE: expected PEM certificates");
    vi.stubEnv("AWS_CA_BUNDLE", path.join(temporaryFolder(), "missing"));
    await expect(read()).rejects.toThrow(/^Cannot use AWS_CA_BUNDLE: .*no such file$/u);
    vi.stubEnv("AWS_ENDPOINT_URL", "store:9000");
    await expect(read()).rejects.toThrow("AWS_ENDPOINT_URL is 'store:9000': expected a URL");
  });
});

test("removing a missing object succeeds, but not in a missing bucket", async () => {
  const store = await open();
  s3.fault = refusing(404, "NoSuchKey");
  await expect(store.remove("a/1")).resolves.toBeUndefined();
  s3.fault = refusing(404, "NoSuchBucket");
  await expect(store.remove("a/1")).rejects.toThrow("NoSuchBucket");
});

describe("the way to the store", () => {
  test("a private CA is trusted, directly and through a proxy with a password", SLOW, async () => {
    const authority = new TestAuthority();
    const own = authority.issue({ subject: { CN: "store" }, addresses: ["127.0.0.1"] });
    const secure = await SmallS3.start(own);
    onTestFinished(() => secure.stop());
    await expect((await open({}, secure)).list("a")).rejects.toThrow("CA, set AWS_CA_BUNDLE");
    vi.stubEnv("AWS_CA_BUNDLE", fileWith(`# Our CA\n${authority.credentials.cert}`));
    const store = await open({}, secure);
    expect(await store.create("a/1", [LARGE])).toBe(true);

    let tunnels = 0;
    const proxy = createServer().on("connect", ({ headers }, socket) => {
      if (headers["proxy-authorization"] !== `Basic ${btoa("me:right")}`) {
        socket.end("HTTP/1.1 407 Log in\r\n\r\n");
        return;
      }
      tunnels += 1;
      const onward = connect(Number(new URL(secure.endpoint).port), "127.0.0.1");
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      socket.on("error", () => onward.destroy()).pipe(onward);
      onward.on("error", () => socket.destroy()).pipe(socket);
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void proxy.close());
    const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    vi.stubEnv("HTTPS_PROXY", `http://me:right@${address}`);
    expect(await (await open({}, secure)).create("a/2", [LARGE])).toBe(true);
    expect(tunnels).toBeGreaterThan(0);
    vi.stubEnv("HTTPS_PROXY", `http://me:mistyped@${address}`);
    const failure = await (await open({}, secure)).list("a").catch(String);
    expect(failure).toContain("407");
    expect(failure).not.toContain("mistyped");
  });

  test("plain requests go to HTTP_PROXY, unless NO_PROXY names the host", async () => {
    const proxy = await SmallS3.start();
    onTestFinished(() => proxy.stop());
    vi.stubEnv("HTTP_PROXY", proxy.endpoint);
    await (await open()).create("a/1", [LARGE]);
    expect([proxy.objects.has("zk/a/1"), s3.requests]).toEqual([true, []]);
    vi.stubEnv("no_proxy", "127.0.0.1");
    expect(await (await open()).list("a")).toEqual([]);
  });

  test.each([
    ["s3.example.com", "", false],
    ["s3.example.com", "*", true],
    ["s3.example.com", "other, Example.com", true],
    ["s3.example.com", ".example.com", true],
    ["s3.example.com", "*.example.com:443", true],
    ["s3.example.com", "example.com:9000", false],
    ["s3.example.com", "ample.com", false],
    ["10.1.2.3", "10.0.0.0/8", true],
    ["10.1.2.3", "10.0.0.0/16,2.3,10.0.0.0/99,::/0", false],
    ["[::1]", "::1", true],
    ["[::1]", "[::1]:443", true],
  ])("%s with NO_PROXY=%s is direct: %s", (hostname, list, isDirect) => {
    const env = { HTTPS_PROXY: "proxy:3128", HTTP_PROXY: "other", NO_PROXY: list };
    const proxy = chooseProxy({ protocol: "https:", hostname }, env);
    expect(proxy).toBe(isDirect ? null : "http://proxy:3128/");
  });

  test("a proxy of another kind is refused", async () => {
    vi.stubEnv("HTTP_PROXY", "socks5://127.0.0.1:1");
    await expect((await open()).list("a")).rejects.toThrow("Cannot use HTTP_PROXY: expected a URL");
  });
});
