/** The console when a request stalls, a page leaves, or the servers fail or are restored. */
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { Exec } from "@kubernetes/client-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { nullLogger } from "../../src/base/index.ts";
import type { EnsembleClient } from "../../src/client/index.ts";
import {
  ConsoleError,
  EnsembleContext,
  createTokenAuthorizer,
  startConsole,
} from "../../src/console/index.ts";
import { reachArchive } from "../../src/console/kubernetes/archiver-pod.ts";
import { askSettings } from "../../src/console/settings/ask-settings.ts";
import { Listings } from "../../src/console/tree/listings.ts";
import { systemTimers as clock } from "../../src/system/index.ts";
import { someStat } from "../client/support/server-bytes.ts";
import { DEADLINE_MS } from "../support/deadline.ts";

const host = "127.0.0.1";

function contextOf(connect: () => Promise<EnsembleClient> = vi.fn()): EnsembleContext {
  const target = { find: vi.fn(), options: {}, doctor: "" };
  return new EnsembleContext({ name: "demo", clock, target, connect });
}

test("shutdown waits for a running change, but not for a stalled upload", async () => {
  const session = Promise.withResolvers<EnsembleClient>();
  const connect = vi.fn(() => session.promise);
  const admission = { caller: { name: "ada", lacks: {} }, ensemble: contextOf(connect) };
  const gate = createTokenAuthorizer("token", admission);
  const admit = vi.spyOn(gate, "admit");
  const options = { host, port: 0, publicUrls: [], gate, page: {}, clock, logger: nullLogger };
  const running = await startConsole({ ...options, turnMs: DEADLINE_MS });
  const url = `http://${host}:${running.port}/api/deleteNodes`;
  const headers = { Authorization: "Bearer token", "Content-Type": "application/json" };
  const stalled = request(url, { method: "POST", headers }).on("error", () => undefined);
  onTestFinished(() => void stalled.destroy());
  stalled.write("{");
  const body = JSON.stringify({ path: "/a", fingerprint: "" });
  const change = fetch(url, { method: "POST", headers, body });
  await expect.poll(() => [admit.mock.calls.length, connect.mock.calls.length]).toEqual([2, 1]);

  const onClosed = vi.fn();
  void running.close().then(onClosed);
  await new Promise(setImmediate);
  expect(onClosed).not.toHaveBeenCalled();
  session.reject(new ConsoleError("notServing", "No quorum"));
  expect(await (await change).text()).toContain("No quorum");
  await expect.poll(() => onClosed).toHaveBeenCalled();
});

test("a new session lists children again, because a restore may have lowered pzxid", async () => {
  const listings = new Listings(contextOf());
  const list = (sessionId: bigint, pzxid: bigint, children: string[]) => {
    const stat = { ...someStat, pzxid };
    const client = { sessionId, getChildren: async () => ({ children, stat }) };
    return listings.get(client as unknown as EnsembleClient, "/", stat);
  };
  expect(await list(1n, 9n, ["kept"])).toEqual(["kept"]);
  expect(await list(1n, 9n, ["not read"])).toEqual(["kept"]);
  expect(await list(2n, 5n, ["kept", "restored"])).toEqual(["kept", "restored"]);
});

test("an export in a pod stops if the page has left while it started", async () => {
  const [left, close] = [new AbortController(), vi.fn()];
  const exec = vi.spyOn(Exec.prototype, "exec").mockImplementation(async () => {
    left.abort();
    return { on: vi.fn(), close } as never;
  });
  onTestFinished(() => exec.mockRestore());
  const metadata = { name: "nightly" };
  const cluster = {
    list: async () => [{ metadata, status: { phase: "Running" } }],
    explain: (_: unknown, work: unknown) => work,
    flags: {},
  };
  const store = { spec: { recipients: [], volume: { claimName: "backups" } } };
  const objects = { store, schedule: { metadata, status: { archive: "demo" } } };
  const clock = { wallMs: () => 0, monotonicMs: () => 0 };
  const { read } = await reachArchive(
    { cluster } as never,
    objects as never,
    async () => true,
    clock,
  );
  if ("unknown" in read) throw new Error(read.unknown);
  const outcome = read("/", { kind: "latest" }, left.signal).catch((error: unknown) => error);
  await expect.poll(() => close).toHaveBeenCalled();
  expect(await outcome).toBe(left.signal.reason);
});

test("a safety report that fails is not shown as one without findings", async () => {
  const server = createServer(({ url = "" }, response) => {
    const isSafety = url.includes("safety");
    const answer = isSafety
      ? { command: "safety", error: "Still loading" }
      : { command: "settings", error: null, server_id: 0, settings: [], coded_warnings: [] };
    response.writeHead(isSafety ? 503 : 200).end(JSON.stringify(answer));
  });
  await once(server.listen(0, host), "listening");
  onTestFinished(() => void server.close());
  const admin = { host, port: (server.address() as AddressInfo).port };
  const member = { address: admin, admin };
  const asked = { ...member, member, report: { id: null }, options: {}, isEnsemble: true };
  expect(await askSettings(asked as never)).toMatchObject({
    value: { lack: null, risks: [expect.stringMatching(/unavailable: .*Still loading/u)] },
  });
});
