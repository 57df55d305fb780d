/** Gathers all that the plan for a StatefulSet depends on. It changes nothing. */
import { parseMembership } from "../../../admin/index.ts";
import { EnsembleError } from "../../../base/index.ts";
import {
  BUDGET,
  CLAIM,
  CONFIG_MAP,
  ENDPOINT_SLICE,
  NETWORK_POLICY,
  POD,
  SECRET,
  SERVICE,
  STATEFUL_SET,
  typeOf,
} from "../../../kube/index.ts";
import type { KubeObject, ResourceType } from "../../../kube/index.ts";
import { attempt, checkForwarding, forwardPort, type Cluster } from "../../../kube/user/index.ts";
import type { QuorumConfig } from "../../../wire/index.ts";
import { ENSEMBLE } from "../../objects/resources.ts";
import { readOldServer, type OldServer } from "../read-old-server.ts";
import { isReady, podsOf } from "./old-objects.ts";
import { readProcess, type OldProcess } from "./read-process.ts";

/** Null stands for what could not be read. */
export interface SurveyedPod {
  readonly pod: KubeObject;
  readonly process: OldProcess | null;
  readonly server: OldServer | null;
}

export interface Survey {
  readonly set: KubeObject;
  /** Of the new Ensemble. */
  readonly name: string;
  readonly pods: readonly SurveyedPod[];
  /** All pods, Services, NetworkPolicies and claims of the namespace. */
  readonly objects: readonly KubeObject[];
  /** Objects with names that the Ensemble needs. */
  readonly nameConflicts: readonly KubeObject[];
  /** Required permissions that the user lacks, such as `delete pods`. */
  readonly missingPermissions: readonly string[];
}

const ACCESS_REVIEW = typeOf("authorization.k8s.io", "v1", "SelfSubjectAccessReview");

const PERMISSIONS: readonly (readonly [ResourceType, ...string[]])[] = [
  [ENSEMBLE, "create", "patch", "delete"],
  [STATEFUL_SET, "patch"],
  [SERVICE, "patch"],
  [POD, "delete"],
  [CLAIM, "delete"],
  [SECRET, "create", "delete"],
  [NETWORK_POLICY, "create", "delete"],
  [ENDPOINT_SLICE, "list"],
];

/** The suffixes that the name of the Ensemble gets in the names of its objects. */
const SUFFIXES: readonly (readonly [ResourceType, ...string[]])[] = [
  [ENSEMBLE, ""],
  [STATEFUL_SET, "", "-observers"],
  [SERVICE, "", "-members"],
  [typeOf("", "v1", "ServiceAccount"), ""],
  [CONFIG_MAP, "-config"],
  [SECRET, "-admin", "-import"],
  [BUDGET, ""],
  [NETWORK_POLICY, "", "-from-old", "-to-old"],
  [ENDPOINT_SLICE, ""],
];

/** @throws EnsembleError if an object cannot be read, or the cluster does not know Ensembles. */
export async function surveySet(cluster: Cluster, set: KubeObject, name: string): Promise<Survey> {
  await cluster.list(ENSEMBLE);
  const lists = [POD, SERVICE, NETWORK_POLICY, CLAIM].map((type) => cluster.list(type));
  const objects = (await Promise.all(lists)).flat();
  const pods = await Promise.all(podsOf(set, objects).map((pod) => surveyPod(cluster, pod)));
  const nameConflicts = await Promise.all(
    SUFFIXES.flatMap(([type, ...suffixes]) =>
      suffixes.map((suffix) => find(cluster, type, `${name}${suffix}`)),
    ),
  );
  const reviews = PERMISSIONS.flatMap(([{ group, plural: resource }, ...verbs]) =>
    verbs.map(async (verb) => {
      const resourceAttributes = { namespace: cluster.namespace, group, resource, verb };
      const status = await cluster.review(ACCESS_REVIEW, { resourceAttributes });
      return (status as { allowed?: boolean }).allowed === true ? [] : [`${verb} ${resource}`];
    }),
  );
  const missingPermissions = (await Promise.all(reviews)).flat();
  return {
    set,
    name,
    pods,
    objects,
    nameConflicts: nameConflicts.filter((one) => one !== null),
    missingPermissions,
  };
}

/** Returns an object; null if there is none. */
export async function find(
  cluster: Cluster,
  type: ResourceType,
  name: string,
): Promise<KubeObject | null> {
  const found = await attempt(cluster.get(type, name));
  if (!(found instanceof EnsembleError)) return found;
  if (found.code === "noNode") return null;
  throw found;
}

async function surveyPod(cluster: Cluster, pod: KubeObject): Promise<SurveyedPod> {
  const { name } = pod.metadata;
  const process = isReady(pod) ? await readProcess(cluster, pod) : null;
  const port = process === null ? null : clientPortOf(process);
  if (process === null || port === null) return { pod, process, server: null };
  await checkForwarding(cluster, name, port);
  const address = { host: "127.0.0.1", port: await forwardPort(cluster, name, port) };
  return { pod, process, server: await readOldServer({ name, id: process.id, address }) };
}

/** Returns the lines of the servers; null if there are none. */
export function membershipOf({ settings }: OldProcess): QuorumConfig | null {
  const lines = [...settings].filter(([key]) => key.startsWith("server."));
  return parseMembership(lines.map((line) => line.join("=")).join("\n"));
}

/** Returns the port for clients without TLS; null if there is none. */
export function clientPortOf(process: OldProcess): number | null {
  const line = membershipOf(process)?.servers.get(BigInt(process.id ?? 1));
  return line?.clientAddress?.port ?? (Number(process.settings.get("clientPort")) || null);
}
