/**
 * Curator with its default settings, outside the cluster. It resolves only the advertised names,
 * from a hosts file that the test maintains as ExternalDNS would maintain a zone.
 */
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startRecipePeer } from "../compat/support/recipe-peer.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { get, kubectl } from "./support/kubectl.ts";
import { NAMESPACE, SPEC, ensemble, useEnsemble } from "./support/on-three-nodes.ts";

const POLL = { interval: 1000 };
const HOSTNAME = "external-dns.alpha.kubernetes.io/hostname";
const advertisedHost = "{pod}.zk.example.test";

interface Service {
  readonly metadata: { readonly name: string; readonly annotations?: Record<string, string> };
  readonly spec: { readonly clusterIP: string; readonly ipFamilyPolicy: string };
}

function specWith(type: string, replicas = 3): object {
  const external = { type, advertisedHost, annotations: { [HOSTNAME]: advertisedHost } };
  const service = { external, ipFamilyPolicy: "PreferDualStack" };
  return { ...SPEC, config: {}, replicas, service };
}

const field = (object: string, path: string) =>
  kubectl(`get ${object} -n ${NAMESPACE} -o jsonpath={${path}}`);
const published = () => field("ensemble/demo", ".status.externalConnectString");
const services = async () => (await get<{ items: Service[] }>(`services -n ${NAMESPACE}`)).items;
const podUids = async () => (await ensemble.pods()).map(({ metadata }) => metadata.uid);

/** Points the name in the annotation of each Service to the node of its pod. */
async function writeZone(file: string): Promise<void> {
  const records = (await services()).map(async ({ metadata: { name, annotations } }) => {
    if (annotations?.[HOSTNAME] === undefined) return "";
    const node = await field(`pod/${name.replace("-external", "")}`, ".status.hostIP");
    return `${node} ${annotations[HOSTNAME]}\n`;
  });
  await writeFile(`${file}.next`, (await Promise.all(records)).join(""));
  await rename(`${file}.next`, file);
}

async function rollingRestart(): Promise<void> {
  const old = await podUids();
  await kubectl(`rollout restart statefulset/demo -n ${NAMESPACE}`);
  const remaining = async () => (await podUids()).filter((uid) => old.includes(uid));
  await expect.poll(remaining, POLL).toEqual([]);
  await ensemble.whenReady();
}

useEnsemble(specWith("NodePort"));

test("Curator keeps its session through a rolling restart and scaling", async () => {
  const hosts = join(temporaryFolder(), "hosts");
  await writeZone(hosts);
  const three = await published();
  expect(three).toMatch(/^(?:demo-[012]\.zk\.example\.test:3\d{4}(?:,|$)){3}$/u);
  const env = { JAVA_TOOL_OPTIONS: `-Djdk.net.hosts.file=${hosts}` };
  // It discovers the other members.
  const [first = ""] = three.split(",");
  const curator = await startRecipePeer("curator", first, { sessionTimeoutMs: 30_000, env });
  onTestFinished(() => curator.kill());
  const known = () => curator.ask("/", "servers");
  const lock = await curator.ask("/lock", "acquire", "lock");
  await expect.poll(known, POLL).toBe(three);

  // Curator's first reconnection may still use its original list.
  await rollingRestart();
  await rollingRestart();
  await curator.ask("/restarted", "acquire", "lock");

  const restarted = await podUids();
  await ensemble.want(specWith("NodePort", 5));
  await ensemble.whenReady();
  await writeZone(hosts);
  const five = await published();
  expect(five.split(",")).toHaveLength(5);
  await expect.poll(known, POLL).toBe(five);
  await ensemble.want(specWith("NodePort"));
  await ensemble.whenReady();
  await expect.poll(known, POLL).toBe(three);
  await expect.poll(podUids, POLL).toEqual(restarted);

  await curator.ask("/scaled", "acquire", "lock");
  expect(await curator.ask("/", "states")).toMatch(/^(?!.*LOST).*RECONNECTED/u);
  const inside = `exec demo-0 -n ${NAMESPACE} -- ensemble shell`;
  expect(await kubectl(`${inside} stat ${lock}`)).toMatch(/ephemeralOwner = 0x[1-9a-f]/u);
  expect(await kubectl(`${inside} config`)).not.toContain("example.test");
});

test("LoadBalancer Services advertise their own port, under the certificate's names", async () => {
  const before = await podUids();
  await ensemble.want(specWith("LoadBalancer"));
  await ensemble.whenReady();
  const addresses = [0, 1, 2].map((ordinal) => `demo-${ordinal}.zk.example.test:2181`);
  expect(await published()).toBe(addresses.join());
  const all = await services();
  expect([...new Set(all.map(({ spec }) => spec.ipFamilyPolicy))]).toEqual(["PreferDualStack"]);
  // The cluster has no load balancers, but this machine can reach cluster IPs.
  const { clusterIP } = all.find(({ metadata }) => metadata.name === "demo-1-external")!.spec;
  const ca = await field("configmap/demo-ca-bundle", ".data.ca\\.crt");
  const tls = { ca, servername: "demo-1.zk.example.test" };
  await using client = await connect(`${clusterIP}:2181`, { tls });
  const advertised = async () => (await client.getConfig()).text.match(/(?<=;).*/gu);
  await expect.poll(advertised, POLL).toEqual(addresses);
  expect(await podUids()).toEqual(before);
});
