/**
 * Finds the API server and the credentials for it. In a pod they are in the files of its service
 * account, elsewhere in a kubeconfig. A kubeconfig has so many options that the Kubernetes client
 * library reads it. The library is loaded only then, because its generated classes take more memory
 * than a whole operator.
 */
import { existsSync } from "node:fs";
import type { RequestOptions } from "node:https";
import { join } from "node:path";
import { formatHost } from "../base/index.ts";
import { readUserPem } from "../system/files/user-files.ts";
import type { Environment } from "../system/index.ts";
import { kubeconfigFiles, type ClusterFlags } from "./kubeconfig-files.ts";

/** The access data that a connection needs; the library's KubeConfig implements it. */
export interface KubeAccess {
  getCurrentCluster(): { readonly server: string; readonly proxyUrl?: string } | null;
  getCurrentUser(): { readonly authProvider?: unknown } | null;
  /** Adds the current certificates and credentials. */
  applyToHTTPSOptions(options: RequestOptions): Promise<void>;
}

/** The directory where Kubernetes puts the credentials of a pod. */
const SERVICE_ACCOUNT_FOLDER = "/var/run/secrets/kubernetes.io/serviceaccount";

/**
 * Returns the access that a kubeconfig gives if there is one, otherwise that of the pod's service
 * account. Every program chooses the same cluster as kubectl does.
 *
 * @throws EnsembleError `usage` when there is no kubeconfig, or it cannot be used.
 */
export async function findKubeAccess(
  flags: ClusterFlags,
  env: Environment,
  folder = SERVICE_ACCOUNT_FOLDER,
): Promise<KubeAccess> {
  const { KUBERNETES_SERVICE_HOST: host } = env;
  const hasFile = flags.kubeconfig !== undefined || kubeconfigFiles(flags, env).some(existsSync);
  if (!hasFile && host !== undefined && existsSync(join(folder, "token"))) {
    return new ServiceAccountAccess(host, env["KUBERNETES_SERVICE_PORT"] ?? "443", folder);
  }
  const { loadKubeconfig } = await import("./user/kubeconfig.ts");
  return loadKubeconfig(flags, env);
}

class ServiceAccountAccess implements KubeAccess {
  readonly #server: string;
  readonly #folder: string;

  constructor(host: string, port: string, folder: string) {
    this.#server = `https://${formatHost(host)}:${port}`;
    this.#folder = folder;
  }

  getCurrentCluster(): { readonly server: string } {
    return { server: this.#server };
  }

  getCurrentUser(): { readonly authProvider: unknown } {
    return { authProvider: { config: { tokenFile: join(this.#folder, "token") } } };
  }

  async applyToHTTPSOptions(options: RequestOptions): Promise<void> {
    options.ca = readUserPem(join(this.#folder, "ca.crt"));
  }
}
