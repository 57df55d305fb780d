/** Finds controllers that manage a StatefulSet and would revert the migration's changes. */
import { EnsembleError } from "../../../base/index.ts";
import { POD, keyOf, podSpecOf, statusOf, type KubeObject } from "../../../kube/index.ts";
import { attempt, type Cluster } from "../../../kube/user/index.ts";
import { annotationsOf, labelsOf, ownersOf } from "../../objects/cluster-reader.ts";
import { finding, type Finding } from "../finding.ts";

export const PRAVEGA_KIND = "ZookeeperCluster";

const MARKS: Readonly<Record<string, string>> = {
  "argocd.argoproj.io/tracking-id": "Argo CD",
  "argocd.argoproj.io/instance": "Argo CD",
  "helm.toolkit.fluxcd.io/name": "Flux",
  "kustomize.toolkit.fluxcd.io/name": "Flux",
};

export async function findManagers(
  cluster: Pick<Cluster, "listAll">,
  set: KubeObject,
): Promise<Finding[]> {
  const marks = { ...labelsOf(set.metadata), ...annotationsOf(set) };
  const owners = ownersOf(set);
  const names = [
    ...Object.entries(MARKS).flatMap(([key, name]) => (key in marks ? name : [])),
    ...owners.flatMap(({ kind, name }) =>
      kind === PRAVEGA_KIND ? [] : `The controller of ${kind} ${name}`,
    ),
  ];
  const fix = "Stop it for this StatefulSet and its Services. Then add --manager-stopped.";
  const findings = [...new Set(names)].map((name) =>
    finding("blocks", "Manager", `${name} would revert the changes`, fix),
  );
  if (owners.every(({ kind }) => kind !== PRAVEGA_KIND)) return findings;
  const pods = await attempt(cluster.listAll(POD));
  if (pods instanceof EnsembleError) {
    const message = `Cannot determine whether the pravega operator is running: ${pods.message}`;
    return [...findings, finding("blocks", "Manager", message, fix)];
  }
  const running = pods.filter(isPravegaOperator).map(({ metadata }) => {
    const message = `The pravega operator runs as ${keyOf(metadata)}, and would interfere`;
    const fix = "Scale its Deployment to 0. If it watches other namespaces, add --manager-stopped.";
    return finding("blocks", "Manager", message, fix);
  });
  return [...findings, ...running];
}

function isPravegaOperator(pod: KubeObject): boolean {
  const { phase } = statusOf(pod);
  if (phase === "Succeeded" || phase === "Failed") return false;
  return podSpecOf(pod).containers.some(({ image = "", command = [] }) =>
    [image, command[0] ?? ""].some((text) => text.includes("zookeeper-operator")),
  );
}
