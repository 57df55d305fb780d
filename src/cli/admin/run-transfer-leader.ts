/** Runs `transfer-leader`. The current leader decides whether the target is eligible. */
import {
  ZOOKEEPER_TRANSFER_UNSUPPORTED,
  postAdmin,
  type Server,
} from "../../admin/actions/index.ts";
import { EnsembleError, formatDuration } from "../../base/index.ts";
import { readCount } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { withEnsemble, type AdminFlags } from "./with-ensemble.ts";

export interface TransferFlags extends AdminFlags {
  readonly to?: string;
}

export async function runTransferLeader(flags: TransferFlags, deps: CommandDeps): Promise<void> {
  const wanted = flags.to === undefined ? undefined : readCount("--to", flags.to);
  const result = await withEnsemble(flags, deps, async (scope, serving) => {
    const { id, admin, isEnsemble } = findLeader(serving);
    if (id === wanted) return { previousLeader: id, leader: id, tookMs: 0 };
    if (!isEnsemble) throw new EnsembleError("refused", ZOOKEEPER_TRANSFER_UNSUPPORTED);
    rejectDiverged(serving.find((server) => server.id === wanted));
    if (admin === null) {
      throw new EnsembleError(
        "refused",
        "The leader's admin server is disabled: see admin.enableServer",
      );
    }
    const parameters = wanted === undefined ? {} : { target: String(wanted) };
    const answer = await postAdmin(scope, admin, "transfer_leadership", { parameters });
    return { previousLeader: id, leader: answer.leader_id, tookMs: answer.took_ms };
  });
  new Output(flags, deps).result(result, ({ previousLeader, leader, tookMs }) => [
    leader === previousLeader
      ? `Server ${leader} is already the leader`
      : `Server ${leader} is now the leader; the transfer took ${formatDuration(tookMs)}`,
  ]);
}

/** A diverged leader would spread its data to every server that needs a snapshot. */
function rejectDiverged(target: Server | undefined): void {
  const concerns = target?.report.concerns ?? [];
  if (!concerns.some(({ alert, isFault }) => isFault && alert === "EnsembleTreesDiffer")) return;
  const problem = `Server ${target?.id} has diverged from the leader`;
  throw new EnsembleError("conditionNotMet", `${problem}; 'status' shows the next step`);
}

/** If two servers claim leadership, the one with the later epoch wins. */
function findLeader(serving: readonly Server[]): Server {
  const [leader] = serving
    .filter(({ report }) => report.mode === "leader")
    .sort((left, right) => Number((right.report.zxid ?? 0n) - (left.report.zxid ?? 0n)));
  if (leader !== undefined) return leader;
  if (serving.some(({ report }) => report.mode === "standalone")) {
    throw new EnsembleError("refused", "A standalone server cannot transfer leadership");
  }
  throw new EnsembleError(
    "notServing",
    "No reachable server is the leader; 'status' shows the next step",
  );
}
