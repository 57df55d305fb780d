/** The vendors' identity libraries, with a token service that starts late or refuses a refresh. */
import { writeFileSync } from "node:fs";
import path from "node:path";
import { setDefaultCACertificates } from "node:tls";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { createBase, openStore } from "../../src/backup/index.ts";
import { issueLeaf, issueRoot } from "../../src/operator/certificates/issue.ts";
import { tlsOptionsOf } from "../../src/operator/certificates/stores.ts";
import { systemTimers } from "../../src/system/index.ts";
import { CommandRun } from "../integration/support/command-run.ts";
import { federatedKey } from "../support/installs/cloud-emulators.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { stubCloudEnvironment } from "./support/cloud-emulators.ts";
import { serve, type Answer } from "./support/mock-service.ts";

const HOUR_MS = 3_600_000;
const period = { nowMs: Date.now(), days: 1 };
const root = issueRoot({ ...period, commonName: "Company" });
const leaf = issueLeaf({ ...period, commonName: "mock" }, ["localhost"], root);
const tls = tlsOptionsOf({ ...leaf, trusted: root.chain });
const BLOBS = "<EnumerationResults><Blobs/><NextMarker/></EnumerationResults>";

let tokens: { isUp: () => boolean; refuses: boolean; count: number };

beforeEach(() => {
  stubCloudEnvironment();
  setDefaultCACertificates([tls.ca]);
  tokens = { isUp: () => true, refuses: false, count: 0 };
});

function fileWith(text: string): string {
  const file = path.join(temporaryFolder(), "file");
  writeFileSync(file, text);
  return file;
}

function issue(): Answer {
  if (!tokens.isUp()) throw new Error("not started");
  const headers = { "metadata-flavor": "Google" };
  if (tokens.refuses) return [401, { error: "invalid_client" }, headers];
  const token = String(++tokens.count);
  const Expiration = new Date(Date.now() + HOUR_MS);
  const aws = { AccessKeyId: token, SecretAccessKey: token, Token: token, Expiration };
  return [200, { ...aws, access_token: token, token_type: "Bearer", expires_in: 3600 }, headers];
}

async function serveGcs(): Promise<string> {
  return `gs://backups?endpoint=${await serve(() => [200, { kind: "storage#objects" }])}`;
}

async function serveAws(): Promise<string> {
  vi.stubEnv("AWS_ACCESS_KEY_ID", undefined);
  vi.stubEnv("AWS_CONTAINER_CREDENTIALS_FULL_URI", await serve(issue));
  const listing = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
  // The SDK may keep using a key that it cannot refresh.
  const expired: Answer = [400, "<Error><Code>ExpiredToken</Code></Error>"];
  return `s3://backups?endpoint=${await serve(() => (tokens.refuses ? expired : [200, listing]))}`;
}

async function serveAzure(answer: Parameters<typeof serve>[0] = () => [200, BLOBS]) {
  const authority = await serve(({ method, headers }) => {
    const at = `https://${headers.host}/adfs`;
    const urls = { issuer: at, authorization_endpoint: at, token_endpoint: at, jwks_uri: at };
    return method === "GET" && tokens.isUp() ? [200, urls] : issue();
  }, tls);
  vi.stubEnv("AZURE_AUTHORITY_HOST", authority);
  // For any other tenant, the library would ask Microsoft about the authority.
  vi.stubEnv("AZURE_TENANT_ID", "adfs");
  vi.stubEnv("AZURE_CLIENT_ID", "tests");
  vi.stubEnv("AZURE_FEDERATED_TOKEN_FILE", fileWith("subject"));
  return `azblob://backups?endpoint=${await serve(answer, tls)}/tests`;
}

describe.each(
  Object.entries({
    "AWS container credentials": serveAws,
    "Azure workload identity": serveAzure,
    "Google's token exchange": async () => {
      const key = federatedKey(await serve(issue), fileWith("subject"));
      vi.stubEnv("GOOGLE_APPLICATION_CREDENTIALS", fileWith(key));
      return serveGcs();
    },
    "Google's metadata server": async () => {
      vi.stubEnv("GCE_METADATA_IP", undefined);
      vi.stubEnv("GCE_METADATA_HOST", await serve(issue));
      vi.stubEnv("METADATA_SERVER_DETECTION", "ping-only");
      vi.stubEnv("CLOUDSDK_CONFIG", temporaryFolder());
      vi.stubEnv("GOOGLE_APPLICATION_CREDENTIALS", undefined);
      return serveGcs();
    },
  }),
)("%s", (_, start) => {
  test("a backup waits for a late token service", async () => {
    const store = await openStore(await start());
    const list = vi.spyOn(store, "listFolders");
    tokens.isUp = () => list.mock.calls.length > 1;
    const reach = () => Promise.reject(new Error("reached the ensemble"));
    const options = {
      store,
      name: "zk",
      source: { open: reach, touch: reach },
      clock: systemTimers,
    };
    await expect(createBase(options, HOUR_MS)).rejects.toThrow("reached the ensemble");
    expect(list.mock.calls.length).toBeGreaterThan(1);
  });

  test("a refused refresh fails the request, and a later one succeeds", async () => {
    vi.useFakeTimers({ toFake: ["Date"] });
    onTestFinished(() => void vi.useRealTimers());
    const store = await openStore(await start(), {}, { patienceMs: 0 });
    await store.list("a");
    const { count } = tokens;
    await store.list("a");
    expect(tokens.count).toBe(count);
    tokens.refuses = true;
    // Shortly before the expiry, a refresh in the background would have no handler.
    vi.setSystemTime(Date.now() + HOUR_MS - 5000);
    await expect(store.list("a")).rejects.toMatchObject({ code: "unavailable" });
    tokens.refuses = false;
    vi.setSystemTime(Date.now() + HOUR_MS);
    expect(await store.list("a")).toEqual([]);
    expect(tokens.count).toBeGreaterThan(count);
  });
});

test.each([
  ["summary", ["--report", "report"], /Histories: 0/u],
  ["offer", [".", "--token", "a", "--newest-of", "zk", "--own-only"], /has no archive of/u],
])("the operator's backup %s waits for a late token service", async (command, flags, result) => {
  let requestCount = 0;
  // More than the library's own attempts.
  tokens.isUp = () => ++requestCount > 5;
  const run = new CommandRun(temporaryFolder(), "backup", command, await serveAws(), ...flags);
  await run.exit;
  expect(run.output).toMatch(result);
});

test("Azure's token goes to a trusted server only, and a rejected one is replaced", async () => {
  const seen: unknown[] = [];
  const location = await serveAzure(({ headers }) =>
    seen.push(headers.authorization) === 1 ? [401, ""] : [200, BLOBS],
  );
  expect(await (await openStore(location)).list("a")).toEqual([]);
  expect(seen).toEqual(["Bearer 1", "Bearer 2"]);
  const other = issueRoot({ ...period, commonName: "Other" });
  const own = issueLeaf({ ...period, commonName: "mock" }, ["localhost"], other);
  const endpoint = await serve(() => [200, BLOBS], tlsOptionsOf({ ...own, trusted: other.chain }));
  const untrusted = await openStore(`azblob://backups?endpoint=${endpoint}/tests`);
  await expect(untrusted.list("a")).rejects.toThrow("NODE_EXTRA_CA_CERTS");
});
