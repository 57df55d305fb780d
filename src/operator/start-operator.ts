/**
 * Starts the operator on Kubernetes. Its modules are loaded only then, because the libraries for
 * Kubernetes and Prometheus take memory that other commands of the program do not need.
 */
import type { ClusterFlags } from "../kube/index.ts";
import type { Environment } from "../system/index.ts";
import type { OperatorProcess, OperatorProcessOptions } from "./operator-process.ts";

/** How to run the operator. */
export interface OperatorOptions extends Omit<
  OperatorProcessOptions,
  "access" | "members" | "clusterDomain"
> {
  /** Environment variables that locate a kubeconfig, or show that this process runs in a pod. */
  readonly env: Environment;
  readonly cluster: ClusterFlags;
}

/**
 * Starts the operator. The caller must stop it.
 *
 * @throws OperatorError PORT_TAKEN; EnsembleError when no cluster is configured.
 */
export async function startOperator(options: OperatorOptions): Promise<OperatorProcess> {
  const [{ findKubeAccess, readClusterDomain }, { OperatorProcess }, { NetworkMemberAccess }] =
    await Promise.all([
      import("../kube/index.ts"),
      import("./operator-process.ts"),
      import("./members/index.ts"),
    ]);
  const access = await findKubeAccess(options.cluster, options.env);
  const clusterDomain = await readClusterDomain();
  const members = new NetworkMemberAccess();
  const operator = new OperatorProcess({ ...options, access, members, clusterDomain });
  await operator.start();
  return operator;
}
