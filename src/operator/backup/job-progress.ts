/** The progress of a Job that has no result yet. */
import type { KubeObject } from "../../kube/index.ts";
import { findMountFailure } from "../objects/pod-failures.ts";
import type { BackupTools } from "./backup-context.ts";
import { problemOf, readJobPod } from "./backup-pods.ts";
import { refusalOfJob } from "./pod-refusals.ts";

interface JobStatus {
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly message?: string;
  }[];
}

export interface JobProgress {
  readonly hasFailed: boolean;
  /** True if it has succeeded, but its pod was deleted together with the result. */
  readonly isResultLost: boolean;
  /** Why it has failed or is stuck; null if unknown. */
  readonly problem: string | null;
}

export async function inspectJob(
  { client, timers }: BackupTools,
  job: KubeObject | undefined,
  cachedPod: KubeObject | undefined,
): Promise<JobProgress> {
  const { conditions = [] } = (job?.["status"] ?? {}) as JobStatus;
  const find = (type: string) =>
    conditions.find((one) => one.type === type && one.status === "True");
  const failure = find("Failed");
  // The watch of pods may lag behind that of Jobs, and a failure is reported only once.
  const isStale = job !== undefined && failure !== undefined && problemOf(cachedPod) === null;
  const pod = isStale ? await readJobPod(client, job) : cachedPod;
  const hasNoPod = pod === undefined && job !== undefined;
  const problem = hasNoPod
    ? await refusalOfJob(client, job)
    : (problemOf(pod) ?? (await findMountFailure(client, pod, timers.wallMs())));
  return {
    hasFailed: failure !== undefined,
    isResultLost: hasNoPod && find("Complete") !== undefined,
    problem: problem ?? failure?.message ?? null,
  };
}
