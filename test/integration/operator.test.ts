/**
 * `ensemble operator` as a process, with a fake API server: how it starts, its answers to probes
 * and Prometheus, and how it stops.
 */

import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, expect, test } from "vitest";
import { FakeApiServer } from "../kube/support/fake-api-server.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { eventually } from "../support/eventually.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { logWatch } from "../support/secrets/log-watch.ts";

const closers: (() => Promise<void> | void)[] = [];

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

interface Started {
  readonly process: ChildProcess;
  /** Returns everything that the process has written to standard error. */
  readonly log: () => string;
}

/** Runs the command with its own kubeconfig. */
function start(serverUrl: string, ...flags: readonly string[]): Started {
  const folder = mkdtempSync(path.join(tmpdir(), "ensemble-operator-"));
  closers.push(() => rmSync(folder, { recursive: true }));
  const file = path.join(folder, "kubeconfig");
  const cluster = { server: serverUrl, "insecure-skip-tls-verify": true };
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "fake", cluster }],
    users: [{ name: "tester", user: {} }],
    contexts: [{ name: "fake", context: { cluster: "fake", user: "tester" } }],
    "current-context": "fake",
  };
  writeFileSync(file, JSON.stringify(config));
  const args = [ENTRY_POINT, "operator", "--image", "ensemble:1.0.0", ...flags];
  const child = spawn(process.execPath, args, {
    env: { ...process.env, KUBECONFIG: file, POD_NAME: "operator-0", POD_NAMESPACE: "system" },
    stdio: ["ignore", "ignore", "pipe"],
  });
  let log = "";
  child.stderr.on("data", (chunk: Buffer) => (log += chunk.toString("utf8")));
  closers.push(() => logWatch?.addText("the operator's log", log));
  closers.push(() => void child.kill("SIGKILL"));
  return { process: child, log: () => log };
}

async function read(url: string): Promise<string> {
  try {
    const response = await fetch(url);
    return `${response.status} ${await response.text()}`;
  } catch {
    return "no answer";
  }
}

test("the operator becomes leader, reports it, and releases the lease when it stops", async () => {
  const server = await FakeApiServer.start();
  closers.push(() => server.close());
  const [port = 0] = await findFreePorts(1);
  const ports = ["--health-port", String(port), "--metrics-port", String(port)];
  const operator = start(server.url, ...ports, "--namespace", "blue");
  const origin = `http://127.0.0.1:${port}`;
  await eventually("it is ready", async () => (await read(`${origin}/readyz`)) === "200 ok\n");
  expect(await read(`${origin}/healthz`)).toBe("200 ok\n");
  const leads = 'leader_election_master_status{name="ensemble-operator",controller="ensemble"} 1';
  await eventually("it leads", async () => (await read(`${origin}/metrics`)).includes(leads));
  const lists = server.requests.filter(({ verb }) => verb === "LIST");
  expect(lists.length).toBeGreaterThan(5);
  expect(lists.every(({ path: asked }) => asked.includes("/namespaces/blue/"))).toBe(true);
  const lease = () => server.get("leases", "ensemble-operator", "system")?.["spec"];
  expect(lease()).toMatchObject({
    holderIdentity: expect.stringMatching(/^operator-0_/) as string,
  });
  operator.process.kill("SIGTERM");
  expect(await once(operator.process, "exit")).toEqual([0, null]);
  expect(lease()).toMatchObject({ holderIdentity: "" });
  const lines = operator.log().trim().split("\n");
  const messages = lines.map((line) => (JSON.parse(line) as { message: string }).message);
  expect(messages).toEqual(expect.arrayContaining(["Elected leader", "Operator stopped"]));
  expect(lines.map((line) => JSON.parse(line) as object)).toContainEqual(
    expect.objectContaining({ lease: "system/ensemble-operator", namespaces: ["blue"] }),
  );
});

test("two operators with different leases both lead, each for its own namespace", async () => {
  const server = await FakeApiServer.start();
  closers.push(() => server.close());
  const ports = ["--health-port", "0", "--metrics-port", "0"];
  const blue = start(server.url, ...ports, "--namespace", "blue");
  const green = start(server.url, ...ports, "--namespace", "green", "--lease-name", "green");
  for (const [name, operator] of Object.entries({ blue, green })) {
    const leads = (): boolean => operator.log().includes('"Elected leader"');
    await eventually(`the operator for ${name} leads`, leads);
  }
  expect(server.get("leases", "ensemble-operator", "system")).toBeDefined();
  expect(server.get("leases", "green", "system")).toBeDefined();
});

test("the operator exits with 1 when another one takes the lease, and does not retake it", async () => {
  const server = await FakeApiServer.start();
  closers.push(() => server.close());
  const operator = start(server.url, "--health-port", "0", "--metrics-port", "0");
  const lease = () => server.get("leases", "ensemble-operator", "system");
  await eventually("it has the lease", () => lease() !== undefined);
  const held = lease()!;
  const spec = { ...(held["spec"] as object), holderIdentity: "another" };
  server.patch("leases", held, { spec });
  expect(await once(operator.process, "exit")).toEqual([1, null]);
  expect(operator.log()).toContain("Lost the lease");
  expect(lease()?.["spec"]).toMatchObject({ holderIdentity: "another" });
});

test("the operator exits with 1 when its port is in use", async () => {
  const server = await FakeApiServer.start();
  closers.push(() => server.close());
  const { port } = new URL(server.url);
  const operator = start(server.url, "--health-port", port);
  expect(await once(operator.process, "exit")).toEqual([1, null]);
  expect(operator.log()).toContain(`Cannot listen on port ${port}`);
});
