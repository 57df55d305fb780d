/** Observes the names, types and labels of the metrics of a server and of the other programs. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { FakeApiServer } from "../../kube/support/fake-api-server.ts";
import { configOf } from "../../kube/support/fixture.ts";
import { askFourLetterWord } from "../../support/clients/four-letter-word.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { THERE, typesOf, type Facts } from "../support/facts.ts";
import { fetchText, start } from "../support/running.ts";
import { openClient } from "../support/version.ts";
import type { Site } from "./site.ts";

export async function observeMetrics(site: Site): Promise<Facts> {
  const { version, server } = site;
  // Some metrics appear with the first request below a top-level node.
  const client = await openClient(version, server.address);
  await client.create("/measured", "data");
  await client.getData("/measured");
  await client.close();

  const facts = describeMetrics("server", (await fetchText(`${server.metricsUrl}/metrics`)) ?? "");
  const mntr = await askFourLetterWord("127.0.0.1", server.port, "mntr");
  for (const name of mntr.match(/^\S+/gmu) ?? []) {
    const isOfOtherNode = name.endsWith("_per_namespace") && !name.includes("_measured_");
    if (!isOfOtherNode) facts[`mntr ${name}`] = THERE;
  }
  const monitor = (await fetchText(`${server.adminUrl}/commands/monitor`)) ?? "{}";
  const fields = new Set(Object.keys(JSON.parse(monitor) as object));
  facts["/commands/monitor has the names of mntr"] = (mntr.match(/(?<=^zk_)\S+/gmu) ?? []).every(
    (name) => fields.has(name),
  );
  Object.assign(facts, await observeOperator(site));
  const { address } = server;
  const archiver = ["backup", "archive", join(site.folder, "followed"), "-s", address];
  const mirror = ["mirror", "start", `${address}/measured`, `${address}/measured-copy`];
  return {
    ...facts,
    ...(await observeService(site, "archiver", archiver)),
    ...(await observeService(site, "mirror", mirror)),
  };
}

/** Observes a command that has probes, a status and metrics at its `--health-port`. */
async function observeService({ version, folder }: Site, name: string, args: string[]) {
  const [port] = await findFreePorts(1);
  const at = (path: string) => () => fetchText(`http://127.0.0.1:${port}${path}`);
  await using running = await start(version, folder, [...args, "--health-port", String(port)]);
  await running.until(at("/healthz"));
  await running.until(at("/readyz"));
  const facts = describeMetrics(name, await running.until(at("/metrics")));
  const status = JSON.parse(await running.until(at("/status"))) as object;
  // What lies deeper depends on how far the work has come.
  for (const field of Object.keys(status)) typesOf(`${name} /status.${field}`, null, facts);
  return facts;
}

async function observeOperator({ version, folder }: Site): Promise<Facts> {
  const api = await FakeApiServer.start();
  try {
    api.create("ensembles", {
      apiVersion: "ensemble.dev/v1",
      kind: "Ensemble",
      metadata: { name: "zk", namespace: "default" },
      // Without members, the operator calls nobody but the API server.
      spec: { replicas: 1 },
    });
    const KUBECONFIG = join(folder, "kubeconfig");
    writeFileSync(KUBECONFIG, configOf(api).exportConfig());
    const [health, metrics] = await findFreePorts(2);
    const flags = `--image ensemble:1 --lease-namespace default --health-port ${health} --metrics-port ${metrics}`;
    const args = ["operator", ...flags.split(" ")];
    await using running = await start(version, folder, args, { KUBECONFIG });
    await running.until(() => fetchText(`http://127.0.0.1:${health}/healthz`));
    await running.until(() => fetchText(`http://127.0.0.1:${health}/readyz`));
    const text = await running.until(async () => {
      const now = (await fetchText(`http://127.0.0.1:${metrics}/metrics`)) ?? "";
      const hasReconciled = /^workqueue_work_duration_seconds_count\S* [1-9]/mu.test(now);
      // The conditions come from the cache, which sees the new status only after the reconcile.
      const hasSeenStatus = /^ensemble_operator_condition/mu.test(now);
      return hasReconciled && hasSeenStatus && now;
    });
    return describeMetrics("operator", text);
  } finally {
    await api.close();
  }
}

/** Node.js and its client library for Prometheus decide on these. */
const OF_THE_RUNTIME = /^(?:nodejs_|process_(?!resident_memory|cpu_seconds|start_time))/u;

function describeMetrics(program: string, text: string): Facts {
  const facts: Facts = {};
  const types = new Map<string, string>();
  for (const [, name = "", type = ""] of text.matchAll(/^# TYPE (\S+) (\S+)$/gmu)) {
    if (!OF_THE_RUNTIME.test(name)) types.set(name, type);
  }
  const labels = new Map<string, Set<string>>();
  for (const [, sample = "", pairs = ""] of text.matchAll(/^(\w+)\{(.*)\} /gmu)) {
    const name = types.has(sample) ? sample : sample.replace(/_(?:bucket|count|sum)$/u, "");
    const found = pairs.match(/(?<=^|",)\w+(?==")/gu) ?? [];
    labels.set(name, new Set([...(labels.get(name) ?? []), ...found]));
  }
  for (const [name, type] of types) {
    facts[`${program} ${name}`] = type;
    for (const label of labels.get(name) ?? []) facts[`${program} ${name}{${label}}`] = THERE;
  }
  return facts;
}
