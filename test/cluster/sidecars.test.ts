/** Sidecars, init containers and DNS settings under real kubelets, while clients write. */
import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, expect, test } from "vitest";
import { OPERATOR, OPERATOR_NAMESPACE } from "./support/ensemble-on-cluster.ts";
import { kubectl, run } from "./support/kubectl.ts";
import { NAMESPACE, SPEC, ensemble, useEnsemble, volumes } from "./support/on-three-nodes.ts";
import { UnderLoad } from "./support/under-load.ts";
import { IMAGE } from "./support/versions.ts";

const POLL = { interval: 1000, timeout: 120_000 };

/** Longer than a pod with sidecars must be ready before the next one is replaced. */
const QUIET_MS = 35_000;

const WORK = { name: "work", mountPath: "/work" };
const PREPARE = {
  name: "prepare",
  image: IMAGE,
  command: ["sh", "-c", "getent hosts kdc.corp.example >/work/kdc"],
  volumeMounts: [WORK],
};

/** It crashes while the file `crash` exists. Kubernetes rewrites or completes the last fields. */
const AGENT = {
  name: "agent",
  image: IMAGE,
  command: ["sh", "-c", "trap exit TERM; until [ -e /work/crash ]; do sleep 1; done; exit 3"],
  volumeMounts: [WORK, { name: "data", mountPath: "/data", readOnly: true }],
  args: [],
  resources: { requests: { cpu: 0.01 } },
  ports: [{ containerPort: 9000 }],
  livenessProbe: { exec: { command: ["true"] } },
};

function specWith(more: object = {}): object {
  const podTemplate = {
    ...SPEC.podTemplate,
    initContainers: [PREPARE],
    sidecars: [AGENT],
    volumes: [{ name: "work", emptyDir: {} }],
    hostAliases: [{ ip: "192.0.2.1", hostnames: ["kdc.corp.example"] }],
    dnsConfig: { options: [{ name: "attempts", value: "3" }] },
    ...more,
  };
  return { ...SPEC, podTemplate };
}

const inAgent = (pod: string, line: string) =>
  kubectl(`exec ${pod} -n ${NAMESPACE} -c agent -- ${line}`);
const uids = async () => (await ensemble.pods()).map(({ metadata }) => metadata.uid);
const countReplaced = async (before: readonly string[]) =>
  (await uids()).filter((uid) => !before.includes(uid)).length;
const advice = async () => (await run("kubectl", ["ensemble", "status", "-n", NAMESPACE])).stdout;

async function condition(type: string): Promise<string> {
  const found = (await ensemble.observe()).status?.conditions?.find((one) => one.type === type);
  return `${found?.reason}: ${found?.message}`;
}

let load: UnderLoad;
let firstVolumes: string[];

useEnsemble(specWith());

beforeAll(async () => {
  firstVolumes = await volumes();
  load = await UnderLoad.start(ensemble.connectString);
});

test("the containers run restricted, with the DNS settings and a view of the data", async () => {
  expect(await inAgent("demo-0", "cat /work/kdc")).toContain("192.0.2.1");
  expect(await inAgent("demo-0", "cat /etc/resolv.conf")).toContain("attempts:3");
  expect(await inAgent("demo-0", "ls /data")).toContain("version-2");
  for (const file of ["/data/a", "/var/tmp/a"])
    await expect(inAgent("demo-0", `touch ${file}`)).rejects.toThrow("Read-only file system");
});

test("neither a new operator nor a container that Kubernetes rejects replaces a pod", async () => {
  const before = await uids();
  await kubectl(`delete pod -n ${OPERATOR_NAMESPACE} -l ${OPERATOR}`);
  await ensemble.want(specWith({ initContainers: [{ ...PREPARE, lifecycle: { preStop: {} } }] }));
  expect(await ensemble.whenReason("Progressing", "ObjectRefused")).toContain("lifecycle");
  await ensemble.want(specWith());
  await ensemble.whenReady();
  expect(await uids()).toEqual(before);
});

test("a failing init container, a bad image and a late crash each stop at one pod", async () => {
  const before = await uids();
  const late = "until curl -fs localhost:8080/readyz; do sleep 1; done; sleep 8; exit 4";
  for (const [more, reason, detail] of [
    [
      { initContainers: [{ ...PREPARE, command: ["false"] }] },
      "MemberFailing",
      "container prepare exited with code 1",
    ],
    [
      { sidecars: [{ ...AGENT, image: "absent:1", imagePullPolicy: "Never" }] },
      "ImageUnavailable",
      "container agent cannot pull absent:1",
    ],
    [
      { sidecars: [{ ...AGENT, command: ["sh", "-c", late] }] },
      "MemberFailing",
      "container agent exited with code 4",
    ],
  ] as const) {
    await ensemble.want(specWith(more));
    await expect.poll(() => condition("Degraded"), POLL).toMatch(RegExp(`^${reason}.*${detail}`));
    await expect.poll(advice, POLL).toContain(`${detail}. Correct`);
  }
  await sleep(QUIET_MS);
  expect(await countReplaced(before)).toBe(1);
  await ensemble.want(specWith());
  await ensemble.whenReady();
  expect(await countReplaced(before)).toBe(1);
});

test("sidecars that crash in all pods cost no quorum, and a correction rolls out", async () => {
  const before = await uids();
  for (const { metadata } of await ensemble.pods())
    await inAgent(metadata.name, "touch /work/crash");
  await expect
    .poll(() => condition("Degraded"), POLL)
    .toMatch(/^MemberFailing(?:.*container agent exited with code 3){3}/u);
  await load.progress();
  expect(await condition("QuorumAvailable")).toContain("QuorumServes");
  expect(await uids()).toEqual(before);
  await ensemble.want(specWith({ sidecars: [{ ...AGENT, args: ["corrected"] }] }));
  await ensemble.whenReady();
  expect(await countReplaced(before)).toBe(3);
  expect(await volumes()).toEqual(firstVolumes);
  expect(await load.finish()).toEqual([]);
});
