/** `kubectl ensemble top`: the load of all members, through forwarded ports. */
import type { Members } from "../../survey/index.ts";
import type { CommandDeps } from "../output/command-deps.ts";
import { CommandError } from "../output/command-error.ts";
import { showTop } from "../top/run-top.ts";
import type { TopFlags } from "../top/run-top.ts";
import { attempt } from "./cluster-error.ts";
import { findEnsemble } from "./find-ensemble.ts";
import type { ClusterFlags } from "./kubeconfig.ts";
import { chooseOptions } from "./live-members.ts";
import { listMemberPods } from "./member-pods.ts";
import { MemberPorts, requireRunning } from "./reach-members.ts";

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
    if (!(current instanceof CommandError)) pods = current;
    return { members: await ports.reach(pods.filter(({ isRunning }) => isRunning)), config: null };
  };
  const options = await chooseOptions(target, flags, deps.env);
  await showTop({ find, options, doctor: "kubectl ensemble doctor" }, flags, deps);
}
