/** Gives `status`, `top`, `doctor` and `shell` the members of an ensemble on Kubernetes. */
import { withConfig, type Members } from "../../admin/index.ts";
import type { Access } from "../../client/index.ts";
import { podName } from "../desired/member-names.ts";
import type { ClusterEnsemble } from "./find-ensemble.ts";
import type { MemberPod } from "./member-pods.ts";
import { chooseTls, type MemberPorts } from "./reach-members.ts";

/** Each query opens a new tunnel through the API server and the node. */
const REQUEST_TIMEOUT_MS = 5000;

export type LiveOptions = Access & { readonly timeoutMs: number };

/** Returns the user's access options, with the TLS that the ensemble needs. */
export async function chooseOptions(target: ClusterEnsemble, access: Access): Promise<LiveOptions> {
  const tls = await chooseTls(target, access.tls);
  return { ...access, ...(tls !== undefined && { tls }), timeoutMs: REQUEST_TIMEOUT_MS };
}

/** Returns the members with their configuration. Servers without a pod have no address. */
export async function findLiveMembers(
  { ensemble }: ClusterEnsemble,
  ports: Pick<MemberPorts, "reach">,
  pods: readonly MemberPod[],
  options: LiveOptions,
): Promise<Members> {
  const { members, config } = await withConfig(await ports.reach(pods), options);
  const imported = ensemble.status?.importedServers ?? [];
  const absent = [...(config?.servers.keys() ?? [])]
    .map(Number)
    .filter((id) => members.every((member) => member.id !== id))
    .map((id) => {
      const old = imported.find((server) => server.id === id)?.address;
      return {
        name: old ?? podName(ensemble, id),
        id,
        address: null,
        isStopped: old === undefined,
      };
    });
  return { members: [...members, ...absent].sort((a, b) => (a.id ?? 0) - (b.id ?? 0)), config };
}
