/** Karpenter ignores a pod whose node affinity has `matchFields` or the host name label. */
import { expect, test } from "vitest";
import { SCHEDULED_LABEL } from "../../../src/operator/desired/child.ts";
import { buildProbeJob, type ProbeOptions } from "../../../src/operator/desired/probe-job.ts";
import { ownerWith } from "./support/owner.ts";

const REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution";
const POD_NAME = "statefulset.kubernetes.io/pod-name";
const PODS = ["demo-0", "demo-1", "demo-2"];
const PROBE = { pod: "demo-2", component: "member", image: "a", question: "" } as const;

function requiredBy(options: Partial<ProbeOptions>, podTemplate: object = {}) {
  const all = { ...PROBE, apartFrom: [], zones: [], scheduled: PODS, ...options };
  const { template } = buildProbeJob(ownerWith({ podTemplate }), all).spec as {
    template: { spec: { affinity: Record<string, Record<string, unknown>> } };
  };
  const { nodeAffinity, podAntiAffinity } = template.spec.affinity;
  return { nodes: nodeAffinity?.[REQUIRED], pods: podAntiAffinity?.[REQUIRED] };
}

/** The pods that anti-affinity terms select. "next" is a member's pod that has no node yet. */
function selectedBy(terms: unknown, scheduled = PODS): string[] {
  const pods = [
    ["other", {}],
    ...PODS.flatMap((name) => [
      [name, { [POD_NAME]: name, ...(scheduled.includes(name) && { [SCHEDULED_LABEL]: "true" }) }],
      [`next ${name}`, { [POD_NAME]: name }],
    ]),
  ] as [string, Record<string, string>][];
  const selects = (labels: Record<string, string>, { labelSelector }: Term): boolean =>
    labelSelector.matchExpressions.every(({ key, operator, values }) =>
      operator === "Exists" ? key in labels : values.includes(labels[key]!) === (operator === "In"),
    );
  for (const term of terms as Term[]) expect(term.topologyKey).toBe("kubernetes.io/hostname");
  return pods.flatMap(([name, labels]) =>
    (terms as Term[]).some((term) => selects(labels, term)) ? name : [],
  );
}

interface Term {
  topologyKey: string;
  labelSelector: { matchExpressions: { key: string; operator: string; values: string[] }[] };
}

test("a probe avoids nodes by their pods, and has no empty node selector term", () => {
  const { nodes, pods } = requiredBy({ apartFrom: ["demo-0"] });
  expect([nodes, selectedBy(pods)]).toEqual([undefined, ["demo-0"]]);
  expect(requiredBy({})).toEqual({ pods: [] });
});

test("it adds only zones to the user's node affinity, and keeps the user's anti-affinity", () => {
  const pool = { key: "pool", operator: "In", values: ["fast"] };
  const zone = { key: "topology.kubernetes.io/zone", operator: "NotIn", values: ["a"] };
  const affinity = {
    nodeAffinity: { [REQUIRED]: { nodeSelectorTerms: [{ matchExpressions: [pool] }] } },
    podAntiAffinity: { [REQUIRED]: [{ topologyKey: "kubernetes.io/hostname", labelSelector: {} }] },
  };
  const { nodes, pods } = requiredBy({ apartFrom: ["demo-0"], zones: ["a"] }, { affinity });
  expect(nodes).toEqual({ nodeSelectorTerms: [{ matchExpressions: [pool, zone] }] });
  expect(selectedBy(pods)).toEqual(["other", "demo-0", "demo-1"]);
});

test("it also avoids a member whose pod could not be labelled", () => {
  const scheduled = ["demo-1"];
  const { pods } = requiredBy({ apartFrom: ["demo-0", "demo-1"], scheduled });
  expect(selectedBy(pods, scheduled)).toEqual(["demo-0", "next demo-0", "demo-1"]);
});

test.each([
  [{}, ["demo-2"]],
  [{ key: "node.kubernetes.io/unreachable" }, ["demo-2"]],
  [{ key: "node.kubernetes.io/unreachable", effect: "NoExecute" }, []],
  [{ key: "pool" }, []],
])("it avoids its member's pod only if %j admits it to a lost node", (toleration, expected) => {
  const tolerations = [{ operator: "Exists", ...toleration }];
  expect(selectedBy(requiredBy({}, { tolerations }).pods)).toEqual(expected);
});
