/** Finds the members' node ports, and whether the members listen for external clients. */
import type { KubeObject } from "../../../kube/index.ts";
import type { Ensemble } from "../../api/index.ts";
import { EXTERNAL_PORT, NOT_EXTERNAL, advertisedHostOf } from "../../desired/external.ts";
import type { ExternalState } from "../../desired/external.ts";
import { presentIds } from "../../desired/member-names.ts";
import { externalServiceName } from "../../desired/services.ts";
import type { ObservedReport } from "../../plan/ensemble-observed.ts";
import { memberContainerOf } from "./observe-pods.ts";

interface ServiceSpec {
  readonly ports?: readonly { readonly nodePort?: number; readonly targetPort?: unknown }[];
}

/**
 * A pod may declare the port without listening on it, so the members' reports decide.
 * While there are none, the Services keep their target. New ones begin with the external port:
 * a client that has once read the internal names keeps them.
 */
export function observeExternal(
  ensemble: Ensemble,
  children: readonly KubeObject[],
  pods: ReadonlyMap<number, KubeObject>,
  reports: ReadonlyMap<number, Pick<ObservedReport, "hasExternalPort">>,
): ExternalState {
  if (advertisedHostOf(ensemble) === undefined) return NOT_EXTERNAL;
  const ports = presentIds(ensemble).flatMap((id) => {
    const name = externalServiceName(ensemble, id);
    const service = children.find((one) => one.kind === "Service" && one.metadata.name === name);
    const { ports = [] } = (service?.["spec"] ?? {}) as ServiceSpec;
    return ports.map((port) => ({ ...port, id }));
  });
  const isDeclared = [...pods.values()].every((pod) =>
    memberContainerOf(pod)?.ports?.some(({ name }) => name === EXTERNAL_PORT.name),
  );
  const answers = [...pods.keys()].flatMap((id) => reports.get(id)?.hasExternalPort ?? []);
  const isTargeted = ports.every(({ targetPort }) => targetPort === EXTERNAL_PORT.name);
  return {
    isListening: isDeclared && (answers.length === 0 ? isTargeted : answers.every(Boolean)),
    nodePorts: new Map(ports.flatMap(({ id, nodePort }) => (nodePort ? [[id, nodePort]] : []))),
  };
}
