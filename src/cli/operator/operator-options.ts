/**
 * Inputs of `ensemble operator`: dependencies that the process provides, and command-line flags.
 */
import type { ClusterFlags } from "../../kube/index.ts";
import type { Environment } from "../../system/index.ts";
import type { ServeDeps } from "../shared/serve.ts";

/** Dependencies of the command, which the process provides. */
export interface OperatorDeps extends Pick<ServeDeps, "createLogger" | "onStopSignal"> {
  /** Environment variables, which locate a kubeconfig or show that this process runs in a pod. */
  readonly env: Environment;
  /** The name of this pod, or of this machine. */
  readonly host: string;
  /** The namespace of this pod; null outside a cluster. */
  readonly podNamespace: string | null;
}

/** The command's flags. */
export interface OperatorFlags extends Omit<ClusterFlags, "namespace"> {
  readonly image: string;
  readonly maxConcurrentUpgrades: number;
  readonly upgradeSoakSeconds: number;
  readonly namespace: readonly string[];
  readonly consoleNamespace: readonly string[];
  readonly leaderElect: boolean;
  readonly leaseNamespace?: string;
  readonly leaseName: string;
  readonly healthPort: number;
  readonly metricsPort: number;
  readonly logLevel: string;
}
