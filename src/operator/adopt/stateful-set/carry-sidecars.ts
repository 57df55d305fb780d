/** Carries the sidecars of a StatefulSet over to the members, or says why not. */
import type { Container, PodSpec } from "../../../kube/index.ts";
import { API_VERSION, ENSEMBLE_KIND } from "../../api/ensemble.ts";
import { readEnsemble } from "../../api/parse-ensemble.ts";
import { findPodProblems } from "../../container-problems.ts";
import { present } from "../../desired/pod.ts";
import { OperatorError } from "../../operator-error.ts";
import { finding, type Finding } from "../finding.ts";

/** Fields that Kubernetes or the operator sets, and the probe that would hide a serving member. */
const DROPPED = /^(?:terminationMessage\w+|restartPolicy|readinessProbe)$/u;

/** @param server - the name of ZooKeeper's container. */
export function carrySidecars(
  pod: PodSpec,
  server: string,
): { fields: object; findings: Finding[] } {
  const { containers, initContainers = [], volumes = [] } = pod;
  const fieldsOf = (kept: readonly Container[]): object => {
    const used = volumes.filter(({ name }) => kept.some((one) => mountsOf(one).includes(name)));
    return { sidecars: kept.map(restrict), ...(used.length > 0 && { volumes: used }) };
  };
  const ofServer = containers.filter(({ name }) => name === server).flatMap(mountsOf);
  const kept: Container[] = [];
  const whyNot = (one: Container): string | undefined => {
    if (initContainers.includes(one) && one.restartPolicy !== "Always")
      return "it prepares the pod for ZooKeeper's image";
    const shared = mountsOf(one).find((name) => ofServer.includes(name));
    if (shared !== undefined) return `it shares the volume ${shared} with ZooKeeper`;
    const { privileged, capabilities } = one.securityContext ?? {};
    if (privileged === true || capabilities?.add?.length) return "it needs privileges";
    // A native sidecar starts before the member, which it would wait for forever.
    if (containers.includes(one) && (one.startupProbe ?? one.lifecycle?.postStart) !== undefined)
      return "its startupProbe or postStart hook may need a running server";
    return findProblem(fieldsOf([...kept, one]));
  };
  const others = [...initContainers, ...containers].filter(({ name }) => name !== server);
  const findings = others.map((one) => {
    const why = whyNot(one);
    if (why === undefined) kept.push(one);
    const message = why
      ? `Members do not get it, because ${why}`
      : "Members get it as a sidecar: non-root, with a read-only root and no readiness probe";
    return finding("differs", `Container ${one.name}`, message);
  });
  return { fields: kept.length === 0 ? {} : fieldsOf(kept), findings };
}

function mountsOf({ volumeMounts = [] }: Container): string[] {
  return volumeMounts.map(({ name }) => name);
}

function restrict({ securityContext, ...container }: Container): object {
  const { runAsUser, runAsGroup } = securityContext ?? {};
  const ids = present({ runAsUser, runAsGroup });
  const fields = Object.entries(container).filter(([key]) => !DROPPED.test(key));
  return {
    ...Object.fromEntries(fields),
    ...(Object.keys(ids).length > 0 && { securityContext: ids }),
  };
}

function findProblem(podTemplate: object): string | undefined {
  const object = { apiVersion: API_VERSION, kind: ENSEMBLE_KIND, metadata: { name: "new" } };
  const rejection = "the operator would reject it";
  try {
    const [problem] = findPodProblems(
      readEnsemble({ ...object, spec: { podTemplate } }, rejection),
    );
    return problem && `${rejection}: ${problem}`;
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    return error.problems[0];
  }
}
