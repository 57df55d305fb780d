/** Fifty Ensembles, under the operator's default limit of memory and an API that turns it away. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { OPERATOR, OPERATOR_NAMESPACE, type PodSeen } from "./support/ensemble-on-cluster.ts";
import { installOperator, removeOperator } from "./support/ensemble-on-cluster.ts";
import { CLUSTER_HOME, apply, get, kubectl } from "./support/kubectl.ts";

const NAMESPACE = "many";
const COUNT = 50;
const PATIENCE_MS = 15 * 60_000;
const FLOW = { apiVersion: "flowcontrol.apiserver.k8s.io/v1", metadata: { name: "throttled" } };

/** Gives the operator the fewest seats, and no queue. */
function throttle(): Promise<string> {
  const limited = { nominalConcurrencyShares: 1, lendablePercent: 0, borrowingLimitPercent: 0 };
  const level = { type: "Limited", limited: { ...limited, limitResponse: { type: "Reject" } } };
  const serviceAccount = { name: "ensemble-operator", namespace: OPERATOR_NAMESPACE };
  const all = { verbs: ["*"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"] };
  const subjects = [{ kind: "ServiceAccount", serviceAccount }];
  const rules = [{ subjects, resourceRules: [{ ...all, clusterScope: true }] }];
  const flow = { matchingPrecedence: 50, priorityLevelConfiguration: FLOW.metadata, rules };
  return apply(
    { ...FLOW, kind: "PriorityLevelConfiguration", spec: level },
    { ...FLOW, kind: "FlowSchema", spec: flow },
  );
}

beforeAll(async () => {
  await throttle();
  await installOperator();
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
});

afterAll(async () => {
  await kubectl("delete flowschema,prioritylevelconfiguration throttled");
  await kubectl(`delete namespace ${NAMESPACE} --timeout=280s`);
  await removeOperator();
}, PATIENCE_MS);

test("all become ready, and the operator never restarts", { timeout: PATIENCE_MS }, async () => {
  const resources = { requests: { cpu: "1m", memory: "32Mi" } };
  const spec = { replicas: 1, storage: { size: "100Mi" }, resources };
  const startedMs = performance.now();
  await apply(
    ...Array.from({ length: COUNT }, (_, index) => {
      const metadata = { name: `one-${index}`, namespace: NAMESPACE };
      return { apiVersion: "ensemble.dev/v1", kind: "Ensemble", metadata, spec };
    }),
  );
  const ready = 'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}';
  const count = async () => (await kubectl(`get ens -n ${NAMESPACE} -o ${ready}`)).match(/True/gu);
  await expect.poll(count, { timeout: PATIENCE_MS, interval: 5000 }).toHaveLength(COUNT);
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  const pods = `pods -l ${OPERATOR} -n ${OPERATOR_NAMESPACE}`;
  const { items } = await get<{ items: PodSeen[] }>(pods);
  for (const { metadata, status } of items) {
    const line = `exec ${metadata.name} -n ${OPERATOR_NAMESPACE} -- grep VmHWM /proc/1/status`;
    console.log(metadata.name, (await kubectl(line)).trim());
    expect(status.containerStatuses?.[0]?.restartCount).toBe(0);
  }
  const audit = readFileSync(join(CLUSTER_HOME, "run/log/audit.json"), "utf8");
  const refused = audit.match(/"code":429/gu) ?? [];
  console.log(`${COUNT} are ready after ${seconds} s; ${refused.length} requests were turned away`);
  expect(refused.length).toBeGreaterThan(0);
});
