/**
 * Finds the chart's console, and reaches it through the API server. It gets the user's token, so
 * nothing in a namespace may decide where it is. Its address is on a ClusterRole of the chart,
 * which only an administrator of the cluster can write. The Ensemble only tells which release to
 * look for.
 */
import type { RequestOptions } from "node:https";
import { EnsembleError } from "../../base/index.ts";
import { KubeConnection, nameOf, type ResourceType } from "../../kube/index.ts";
import { attempt, type Cluster } from "../../kube/user/index.ts";
import { labelsOf } from "../../operator/index.ts";
import type { ClusterEnsemble } from "../../operator/inspect/index.ts";
import { systemTimers } from "../../system/index.ts";
import { ConsoleError } from "../console-error.ts";
import type { Relay } from "../http/relay.ts";
import { withConsoleErrors } from "./cluster-context.ts";

export interface ChartConsole extends Pick<Relay, "token" | "send"> {
  /** `namespace/name` of its Service. */
  readonly service: string;
}

const CLUSTER_ROLE: ResourceType = {
  group: "rbac.authorization.k8s.io",
  version: "v1",
  kind: "ClusterRole",
  plural: "clusterroles",
};
const SERVICE: ResourceType = { group: "", version: "v1", kind: "Service", plural: "services" };

/** @throws ConsoleError with the reason why the user cannot use one. */
export async function findChartConsole({
  cluster,
  ensemble,
}: ClusterEnsemble): Promise<ChartConsole> {
  const { namespace: home = "", name: release } = nameOf(ensemble.status?.operator ?? "");
  const roleName = `console-address.${release}.${home}.ensemble.dev`;
  const role = await attempt(cluster.getGlobal(CLUSTER_ROLE, roleName));
  const labels = role instanceof EnsembleError ? {} : labelsOf(role.metadata);
  const namespace = labels["ensemble.dev/console-namespace"];
  const name = labels["ensemble.dev/console-service"];
  if (typeof namespace !== "string" || typeof name !== "string") {
    throw new ConsoleError("notFound", "The operator's chart has no console that you can access");
  }
  const connection = new KubeConnection(cluster.config, systemTimers);
  const base = `/api/v1/namespaces/${namespace}/services/${name}:http/proxy`;
  const call = { verb: "create", type: SERVICE, subresource: "proxy", name, namespace } as const;
  return {
    service: `${namespace}/${name}`,
    token: () => readToken(cluster),
    send: ({ path, ...request }) => {
      const head = { method: "POST", path: base + path, contentType: "application/json" } as const;
      // With a length, the console could answer before the API server has seen the body's end.
      const opening = connection.open({ ...head, ...request, isChunked: true });
      return withConsoleErrors(cluster.explain(call, opening));
    },
  };
}

/** Asks each time, because a login plugin renews the token. */
async function readToken({ config }: Cluster): Promise<string> {
  const options: RequestOptions = {};
  await config.applyToHTTPSOptions(options).catch((cause: unknown) => {
    const message = `Cannot authenticate to Kubernetes with the kubeconfig: ${String(cause)}`;
    throw new ConsoleError("failed", message, { cause });
  });
  const headers = (options.headers ?? {}) as Readonly<Record<string, string | undefined>>;
  const token = /^Bearer (.+)$/u.exec(headers["Authorization"] ?? "")?.[1];
  // With either of these, the API server sees a different user than the token's.
  const isOther = options.cert !== undefined || headers["Impersonate-User"] !== undefined;
  if (token !== undefined && !isOther) return token.trim();
  throw new ConsoleError("notLoggedIn", "The chart's console requires token authentication");
}
