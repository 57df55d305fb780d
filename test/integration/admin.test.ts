/**
 * The admin server of real servers: its commands and who may run them, the probes while a server
 * starts, serves and has no quorum, and a port that is already in use.
 */
import { appendFile, mkdir, writeFile } from "node:fs/promises";
import { createServer, type AddressInfo } from "node:net";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { EnsembleClient } from "../../src/client/index.ts";
import { formatHex } from "../../src/wire/index.ts";
import { askAdmin, askAdminJson } from "../support/clients/admin-client.ts";
import type { ZooCfg } from "../support/ensemble/member-layout.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { superUser } from "../support/checks/tree-dump.ts";
import { connect } from "../support/strict-client.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";

const superDigestKey = "DigestAuthenticationProvider.superDigest";
const asSuper = { headers: { Authorization: `digest ${superUser.auth}` } };

async function startAlone(config: ZooCfg = {}) {
  const [port] = (await findFreePorts(1)) as [number];
  const ensemble = await TestEnsemble.start(1, {
    ...superUser.config,
    "admin.enableServer": true,
    "admin.serverPort": port,
    "admin.rateLimiterIntervalInMS": 0,
    ...config,
  });
  return { ensemble, port };
}

describe("The admin server", () => {
  let ensemble: TestEnsemble;
  let port: number;
  let client: EnsembleClient;

  beforeAll(async () => {
    ({ ensemble, port } = await startAlone());
    client = await connect(ensemble.connectString());
  });

  afterAll(async () => {
    await client.close();
    await ensemble.dispose();
  });

  const statusOf = async (path: string, headers: Record<string, string> = {}): Promise<number> =>
    (await askAdmin(port, path, { headers })).statusCode;

  test("answers every probe with 200", async () => {
    for (const probe of ["livez", "readyz", "startupz"]) {
      const { statusCode, body } = await askAdmin(port, `/${probe}`);
      expect([statusCode, JSON.parse(body.toString())]).toEqual([200, { status: "ok" }]);
    }
  });

  test("accepts HEAD and OPTIONS wherever it accepts GET", async () => {
    for (const path of ["/livez", "/readyz", "/commands", "/commands/ruok", "/commands/nosuch"]) {
      const [get, head, options] = await Promise.all(
        ["GET", "HEAD", "OPTIONS"].map((method) => askAdmin(port, path, { method })),
      );
      expect([path, head?.statusCode, head?.body.length]).toEqual([path, 200, 0]);
      expect(head?.headers["content-length"]).toBe(get?.headers["content-length"]);
      expect([path, options?.statusCode, options?.headers["allow"]]).toEqual([
        path,
        200,
        "GET, HEAD, OPTIONS",
      ]);
    }
    const head = await askAdmin(port, "/commands/snapshot", { ...asSuper, method: "HEAD" });
    expect([head.statusCode, head.body.length]).toEqual([200, 0]);
    expect(head.headers["content-length"]).toBe(head.headers["snapshot_size"]);
  });

  test("also returns ids as text, for clients that round large numbers", async () => {
    const { connections } = await askAdminJson(port, "/commands/cons");
    expect(connections).toMatchObject([{ session_id_hex: formatHex(client.sessionId) }]);
  });

  test("runs a command under each of its names", async () => {
    for (const name of ["configuration", "conf", "config"]) {
      expect(await askAdminJson(port, `/commands/${name}`)).toMatchObject({
        client_port: ensemble.clientPort(1),
        command: "configuration",
        error: null,
      });
    }
  });

  test("resets its counters on request", async () => {
    await client.exists("/");
    await askAdmin(port, "/commands/crst");
    await askAdmin(port, "/commands/srst");
    const { connections } = await askAdminJson(port, "/commands/cons");
    expect(connections).toMatchObject([{ packets_received: 0, last_operation: "NA" }]);
    await client.exists("/");
    const after = await askAdminJson(port, "/commands/cons");
    expect(after["connections"]).toMatchObject([{ packets_received: 1, last_operation: "EXIS" }]);
    const { server_stats } = await askAdminJson(port, "/commands/srvr");
    expect(server_stats).toMatchObject({ packets_received: 1, packets_sent: 1 });
    const monitor = await askAdminJson(port, "/commands/monitor");
    expect(monitor).toMatchObject({ connection_request_count: 0, cnt_updatelatency: 0 });
  });

  test("has a page for people, on which no link resets anything", async () => {
    const page = (await askAdmin(port, "/")).body.toString();
    expect(page).toContain("Serving as standalone.");
    expect(page).toContain('<a href="/commands/monitor">');
    expect(page).not.toMatch(/href="[^"]*(?:reset|snapshot")(?<!last_snapshot")/u);
    expect(page).toContain('<form method="post" action="/commands/stat_reset">');
    await client.exists("/");
    await askAdmin(port, "/commands/stat_reset", { method: "POST" });
    const monitor = await askAdminJson(port, "/commands/monitor");
    expect(monitor).toMatchObject({ cnt_readlatency: 0, ensemble_admin_port: port });
  });

  test("does not show secrets of the configuration", async () => {
    for (const command of ["icfg", "sysp"]) {
      const { body } = await askAdmin(port, `/commands/${command}`);
      expect(body.toString()).toContain("superDigest");
      expect(body.toString()).not.toContain(superUser.config[superDigestKey]);
    }
  });

  test("keeps serving after malformed requests", async () => {
    expect(await statusOf("/nosuch")).toBe(404);
    expect(await statusOf("/commands/%")).toBe(400);
    expect(await statusOf("/commands/__proto__")).toBe(200);
    expect(await statusOf(`/commands/${"x".repeat(4000)}`)).toBe(200);
    const control = await askAdmin(port, "/commands/a%00b%1b%22");
    expect(control.body.toString()).toContain(String.raw`"Unknown command: a\u0000b\u001b\""`);
    expect((await askAdmin(port, "/commands/ruok", { method: "DELETE" })).statusCode).toBe(405);
    expect((await askAdmin(port, "/commands/ruok", { method: "POST" })).statusCode).toBe(405);
    expect(await statusOf("/livez")).toBe(200);
  });

  test("returns snapshots only with every permission on the root (CVE-2025-58457, CVE-2024-51504)", async () => {
    const path = "/commands/snapshot";
    expect(await statusOf(path)).toBe(401);
    expect(await statusOf(path, { Authorization: "digest" })).toBe(401);
    expect(await statusOf(path, { Authorization: "basic a:b" })).toBe(401);
    const admin = await connect(ensemble.connectString(), {
      auth: [{ scheme: "digest", auth: superUser.auth }],
    });
    onTestFinished(() => admin.close());
    // user:base64(sha1("user:pw"))
    const id = { scheme: "digest", id: "user:2Om+GBbT2q/tS6pdvACZbbm7/1A=" };
    for (const bit of [1, 2, 4, 8, 16]) {
      for (const perms of [bit, 31 & ~bit]) {
        await admin.setAcl("/", [{ perms, id }]);
        expect(await statusOf(path, { Authorization: "digest user:pw" }), `${perms}`).toBe(403);
      }
    }
    await admin.setAcl("/", [{ perms: 31, id: { scheme: "ip", id: "10.0.0.1" } }]);
    const spoofed = { Authorization: "ip", "X-Forwarded-For": "10.0.0.1" };
    expect(await statusOf(path, spoofed)).toBe(403);
    await admin.setAcl("/", [{ perms: 31, id: { scheme: "ip", id: "127.0.0.1" } }]);
    expect(await statusOf(path, { Authorization: "ip" })).toBe(200);
    expect(await statusOf(path, asSuper.headers)).toBe(200);
    await admin.setAcl("/", [{ perms: 31, id: { scheme: "world", id: "anyone" } }]);
  });

  test("writes a snapshot and returns its zxid", async () => {
    const { mzxid } = (await client.setData("/zookeeper/quota", "now")) as { mzxid: bigint };
    const answer = await askAdmin(port, "/commands/snapshot?streaming=false", asSuper);
    expect(answer.statusCode).toBe(200);
    expect(BigInt(String(answer.headers["last_zxid"]))).toBeGreaterThanOrEqual(mzxid);
    expect(JSON.parse(answer.body.toString())).toEqual({ command: "snapshot", error: null });
    const { zxid } = await askAdminJson(port, "/commands/last_snapshot");
    expect(`0x${String(zxid)}`).toBe(answer.headers["last_zxid"]);
  });

  test("refuses to restore a snapshot, and explains what to do instead", async () => {
    const request = { ...asSuper, method: "POST", body: Buffer.from("anything") };
    const answer = await askAdmin(port, "/commands/restore", request);
    expect(answer.statusCode).toBe(501);
    expect(answer.body.toString()).toContain("stop all servers");
    const long = await askAdmin(port, "/commands/restore", { ...request, body: Buffer.alloc(1e5) });
    expect(long.statusCode).toBe(413);
    expect(long.body.toString()).toContain("use 'ensemble restore'");
  });

  test("names a snapshot so that 'ensemble restore' takes it", async () => {
    const { headers, body } = await askAdmin(port, "/commands/snapshot", asSuper);
    const [folder, zxid] = [temporaryFolder(), String(headers["last_zxid"])];
    expect(headers["content-disposition"]).toBe(`attachment; filename="snapshot.${zxid.slice(2)}"`);
    await mkdir(`${folder}/saved/version-2`, { recursive: true });
    await writeFile(`${folder}/saved/version-2/snapshot.${zxid.slice(2)}`, body);
    const restore = new CommandRun(folder, "restore", "saved", "restored", "--snapshot-only");
    expect(await restore.exit, restore.output).toBe(0);
    expect(restore.output).toContain(zxid);
  });
});

describe("A server with an admin server", () => {
  test("returns one snapshot per interval, and none when snapshots are disabled", async () => {
    const { ensemble, port } = await startAlone({ "admin.rateLimiterIntervalInMS": 60_000_000 });
    onTestFinished(() => ensemble.dispose());
    const answers = [1, 2].map(() => askAdmin(port, "/commands/snapshot", asSuper));
    const codes = (await Promise.all(answers)).map(({ statusCode }) => statusCode);
    expect(codes.sort()).toEqual([200, 429]);
    const off = await startAlone({ "admin.snapshot.enabled": false });
    onTestFinished(() => off.ensemble.dispose());
    const refused = await askAdmin(off.port, "/commands/snapshot", asSuper);
    expect(refused.statusCode).toBe(503);
  });

  test("runs without it when the admin port is in use", async () => {
    const holder = createServer().listen(0, "127.0.0.1");
    await new Promise((resolve) => holder.once("listening", resolve));
    onTestFinished(() => void holder.close());
    const taken = (holder.address() as AddressInfo).port;
    const { ensemble } = await startAlone({ "admin.serverPort": taken });
    onTestFinished(() => ensemble.dispose());
    const warning = ensemble.log(1).find(({ message }) => message.startsWith("The admin server"));
    expect(warning).toMatchObject({ level: "warn", port: taken });
  });

  test("reports why it is not ready while it looks for a leader", async () => {
    const ensemble = await TestEnsemble.start(3);
    onTestFinished(() => ensemble.dispose());
    const [port] = (await findFreePorts(1)) as [number];
    const [id] = (await ensemble.followers()) as [number];
    await ensemble.kill(id);
    const settings = `admin.enableServer=true\nadmin.serverPort=${port}\n`;
    await appendFile(ensemble.member(id).zooCfgPath, settings);
    await ensemble.kill(ensemble.ids.filter((other) => other !== id));
    await ensemble.startServer(id);
    await eventually("the admin server", async () => {
      const answer = await askAdmin(port, "/livez").catch(() => null);
      return answer?.statusCode === 200;
    });
    const cause = { code: "looking-for-leader" };
    await eventually("looking for a leader", async () => {
      const { causes } = await askAdminJson(port, "/readyz");
      return (causes as { code: string }[] | undefined)?.[0]?.code === cause.code;
    });
    for (const probe of ["readyz", "startupz"]) {
      const { statusCode, body } = await askAdmin(port, `/${probe}`);
      expect(statusCode).toBe(503);
      expect(JSON.parse(body.toString())).toMatchObject({ status: "no", causes: [cause] });
    }
    for (const [excluded, statusCode] of [
      ["not-serving", 503],
      ["not-serving&exclude=looking-for-leader", 200],
    ]) {
      const answer = await askAdmin(port, `/readyz?exclude=${excluded}`);
      expect(answer.statusCode).toBe(statusCode);
    }
    expect(await askAdminJson(port, "/commands/srvr")).toEqual({
      command: "srvr",
      error: "This ZooKeeper instance is not currently serving requests",
    });
    // A backup must not mistake this answer for a snapshot.
    expect((await askAdmin(port, "/commands/snapshot", asSuper)).statusCode).toBe(503);
    const [other] = ensemble.ids.filter((each) => each !== id) as [number];
    await ensemble.startServer(other);
    await ensemble.whenServing([id, other]);
    expect((await askAdmin(port, "/readyz")).statusCode).toBe(200);
    expect((await askAdmin(port, "/startupz")).statusCode).toBe(200);
  });
});
