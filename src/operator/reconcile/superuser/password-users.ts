/** Finds the members and pods that a step of the superuser's rotation has to wait for. */
import { POD, podSpecOf, statusOf, type KubeClient, type KubeObject } from "../../../kube/index.ts";
import { LOGIN_UID } from "../../desired/backup-children.ts";
import { accepts } from "../../members/operator-digest.ts";
import { annotationsOf, createdMsOf } from "../../objects/cluster-reader.ts";
import { loginIdOf } from "../../objects/superuser-record.ts";
import type { Observation } from "../observe/observe.ts";
import { isConfigured } from "./admin-secrets.ts";

const BACKUP_PODS = "app.kubernetes.io/name=ensemble-backup";

/** Whether a member runs that would need a restart for another password. */
export function hasInflexibleMember({ observed }: Observation): boolean {
  return observed.members.some(
    ({ report }) => report?.settings !== undefined && !report.settings.operatorDigests,
  );
}

/**
 * Whether all members accept a password. One that is down gets it when it starts. One that the
 * operator cannot reach may serve clients as long as its pod is ready.
 */
export function isLoaded({ observed, live }: Observation, password: string): boolean {
  return (
    isConfigured(live.configMap, password) &&
    observed.members.every(({ report, pod }) =>
      report?.settings === undefined ? pod?.isReady !== true : accepts(report, password) === true,
    )
  );
}

/** Whether no member is known to accept another password. */
export function isAlone(observation: Observation, password: string): boolean {
  const hasSecond = observation.observed.members.some(
    ({ report }) => (report?.settings?.operatorDigests?.length ?? 0) > 1,
  );
  return !hasSecond && (isLoaded(observation, password) || hasInflexibleMember(observation));
}

/** Returns the name of an archiver's or a backup's pod that may have the previous password. */
export async function findOutdatedPod(
  client: KubeClient,
  secret: KubeObject,
  publishedMs: number,
): Promise<string | undefined> {
  const { namespace = "", name } = secret.metadata;
  const isOutdated = (pod: KubeObject): boolean => {
    const variables = podSpecOf(pod).containers.flatMap(({ env = [] }) => env);
    const logsIn = variables.some(({ valueFrom }) => valueFrom?.secretKeyRef?.name === name);
    if (!logsIn || ["Succeeded", "Failed"].includes(statusOf(pod).phase ?? "")) return false;
    // A later pod has the new password, even if its schedule is refused and its template is stale.
    return createdMsOf(pod) <= publishedMs && annotationsOf(pod)[LOGIN_UID] !== loginIdOf(secret);
  };
  const { objects } = await client.list(POD, { namespace, labelSelector: BACKUP_PODS });
  return objects.find(isOutdated)?.metadata.name;
}
