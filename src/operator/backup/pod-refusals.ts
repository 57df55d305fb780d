/** Finds the Kubernetes error that prevents the creation of a backup pod. */
import type { KubeClient, KubeObject } from "../../kube/index.ts";
import { readEvents } from "../objects/pod-failures.ts";

interface DeploymentStatus {
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly message?: string;
  }[];
}

/** Returns null if a Deployment reports no refusal. */
export function refusalOfDeployment(deployment: KubeObject | undefined): string | null {
  const { conditions = [] } = (deployment?.["status"] ?? {}) as DeploymentStatus;
  const found = conditions.find(
    ({ type, status }) => type === "ReplicaFailure" && status === "True",
  );
  return quote(found?.message, deployment?.metadata.name ?? "");
}

/** Returns null if no Event reports a refusal. A Job has none in its status. */
export async function refusalOfJob(client: KubeClient, job: KubeObject): Promise<string | null> {
  const { namespace = "", uid } = job.metadata;
  const events = await readEvents(
    client,
    namespace,
    `reason=FailedCreate,involvedObject.uid=${uid}`,
  );
  return quote(events.at(-1)?.message, job.metadata.name);
}

/** Masks the pod name, which differs for each attempt and would keep changing the status. */
function quote(words: string | undefined, owner: string): string | null {
  if (words === undefined) return null;
  const pods = new RegExp(`${owner}(?:-[a-z0-9]+)+`, "gu");
  return `Kubernetes rejected the pod: ${words.replaceAll(pods, `${owner}-…`)}`;
}
