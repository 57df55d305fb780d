/**
 * `kubectl ensemble transfer-leader`: asks the leader to step down. It asks the members who leads,
 * so it works without an operator.
 */
import { askAdmin, RootLogin, MUTATION_OPTIONS } from "../../admin/index.ts";
import { formatDuration, EnsembleError } from "../../base/index.ts";
import type { ClusterFlags } from "../../kube/index.ts";
import { MEMBER_PORTS } from "../../operator/index.ts";
import {
  findEnsemble,
  choosePod,
  listMemberPods,
  MemberPorts,
  requireRunning,
} from "../../operator/inspect/index.ts";
import type { ClusterEnsemble, MemberPod } from "../../operator/inspect/index.ts";
import { escapeLine } from "../../system/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags } from "../shared/output/output.ts";
import { operatorAuth } from "./operator-login.ts";

export interface TransferFlags extends ClusterFlags, OutputFlags {
  readonly to?: string;
}

const REQUEST_TIMEOUT_MS = 5000;

export async function runTransferLeader(
  name: string | undefined,
  flags: TransferFlags,
  deps: CommandDeps,
): Promise<void> {
  const target = await findEnsemble(name, flags, deps.env);
  const pods = await listMemberPods(target);
  requireRunning(target, pods);
  const wanted = flags.to === undefined ? undefined : choosePod(pods, "--to", flags.to);
  const ports = new MemberPorts(target);
  const from = await findLeader(target, ports, pods);
  const output = new Output(flags, deps);
  if (wanted === from) {
    const result = { previousLeader: from.name, leader: from.name, tookMs: 0 };
    output.result(result, ({ leader }) => [`${leader} is already the leader`]);
    return;
  }
  const port = await ports.open(from.name, MEMBER_PORTS.admin);
  const answer = await handOver(target, port, wanted?.id);
  if (!answer.ok) {
    if (answer.code !== "notAllowed" && answer.status === undefined) {
      const message =
        "The leader did not respond. Check the outcome with 'kubectl ensemble status'";
      throw new EnsembleError("notServing", message);
    }
    const to = wanted === undefined ? "" : ` to ${wanted.name}`;
    const reason = escapeLine(answer.message);
    throw new EnsembleError("refused", `${from.name} did not transfer leadership${to}: ${reason}`);
  }
  const { leader_id: id, took_ms: tookMs } = answer.value;
  const leader = pods.find((pod) => pod.id === id)?.name ?? `server ${id}`;
  output.result({ previousLeader: from.name, leader, tookMs }, (result) => [
    `${result.leader} is now the leader; the transfer took ${formatDuration(result.tookMs)}`,
  ]);
}

async function findLeader(
  { name }: ClusterEnsemble,
  ports: MemberPorts,
  pods: readonly MemberPod[],
): Promise<MemberPod> {
  const running = pods.filter(({ isRunning }) => isRunning);
  const states = await Promise.all(
    (await ports.reach(running)).map(async ({ admin }) => {
      const answer =
        admin && (await askAdmin(admin, "member_state", { timeoutMs: REQUEST_TIMEOUT_MS }));
      return answer?.ok === true ? answer.value : undefined;
    }),
  );
  // A deposed leader keeps its role until syncLimit.
  const epochs = states.map((state) => (state?.role === "leader" ? state.epoch : -1));
  const leader = running[epochs.indexOf(Math.max(0, ...epochs))];
  if (leader !== undefined) return leader;
  const roles = running.map(
    (pod, index) => `${pod.name}: ${escapeLine(states[index]?.role ?? "no answer")}`,
  );
  const message = `${name} has no leader (${roles.join(", ")}). See 'kubectl ensemble status'`;
  throw new EnsembleError("notServing", message);
}

function handOver(target: ClusterEnsemble, port: number, to: number | undefined) {
  const login = new RootLogin(async () => ({ auth: [await operatorAuth(target)] }));
  const parameters = to === undefined ? {} : { target: String(to) };
  const options = { ...MUTATION_OPTIONS, parameters, login };
  return askAdmin({ host: "127.0.0.1", port }, "transfer_leadership", options);
}
