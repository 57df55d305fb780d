/** `kubectl ensemble top`: the load of all members, through forwarded ports. */
import type { Members } from "../../admin/index.ts";
import { EnsembleError, withContext } from "../../base/index.ts";
import type { ClusterFlags } from "../../kube/index.ts";
import { attempt } from "../../kube/user/index.ts";
import {
  findEnsemble,
  chooseOptions,
  listMemberPods,
  MemberPorts,
  requireRunning,
} from "../../operator/inspect/index.ts";
import { readAccess } from "../shared/access/read-access.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { showTop, type TopFlags } from "../top/run.ts";
import { operatorLogin } from "./operator-login.ts";

export async function runTop(
  name: string | undefined,
  flags: TopFlags & ClusterFlags,
  deps: CommandDeps,
): Promise<void> {
  const target = await findEnsemble(name, flags, deps.env);
  let pods = await listMemberPods(target);
  requireRunning(target, pods);
  const ports = new MemberPorts(target);
  const find = async (): Promise<Members> => {
    const current = await attempt(listMemberPods(target));
    if (!(current instanceof EnsembleError)) pods = current;
    return { members: await ports.reach(pods.filter(({ isRunning }) => isRunning)), config: null };
  };
  const access = await chooseOptions(target, readAccess(flags, deps.env));
  const options = { ...access, login: operatorLogin(target, access) };
  const doctor = withContext("kubectl ensemble doctor", flags);
  await showTop({ find, options, doctor }, flags, deps);
}
