/** Converts a member's answer to `member_state` to the planner's terms. */
import type { AdminAnswer } from "../../admin/index.ts";
import type { ObservedReport, ReportedTenant } from "../plan/ensemble-observed.ts";
import type { ReportedTls } from "../plan/tls-observed.ts";

/** The state that a member reports about itself. */
export interface MemberState extends Omit<ObservedReport, "role" | "lag" | "isSynced"> {
  readonly sid: number;
  readonly role: string;
  /**
   * On a leader: how many transactions each synchronised learner is behind, by id. Null for a
   * server that does not report this, such as a ZooKeeper server.
   */
  readonly learnerLags: ReadonlyMap<number, number> | null;
}

type Answer = AdminAnswer<"member_state">;
type Whole = Extract<Answer, { readonly zxid: bigint }>;

const PROBLEM_LENGTH_MAX = 500;

export function toMemberState(answer: Answer): MemberState {
  const own = {
    sid: answer.server_id,
    role: answer.role,
    saslStep: answer.quorum_sasl_step,
    sessionKeys: answer.session_keys,
  };
  if (!("zxid" in answer)) {
    const nothing = { zxid: 0n, epoch: 0, configVersion: 0n, ensembleUid: null, diskProblem: null };
    return { ...own, ...nothing, voters: null, learnerLags: new Map() };
  }
  const { settings, tls, staged_restore: staged, data_room: room, load } = answer;
  const synced = answer.learners.filter((learner) => learner.is_synced);
  return {
    ...own,
    zxid: answer.zxid,
    epoch: answer.epoch,
    configVersion: answer.config_version,
    voters: answer.voters,
    ensembleUid: answer.ensemble_id,
    diskProblem: answer.disk_problem,
    volumeState: answer.volume_state,
    hasExternalPort: answer.external_port !== undefined,
    settings: settings
      ? {
          digest: settings.digest,
          awaitsRestart: settings.awaiting_restart.length > 0,
          operatorDigests: settings.operator_digests,
        }
      : undefined,
    tls: toReportedTls(tls),
    staged: staged && {
      ensembleUid: staged.ensemble_id,
      isWhole: staged.is_whole,
      problem: staged.problem?.slice(0, PROBLEM_LENGTH_MAX) ?? null,
    },
    fenced: answer.fenced,
    areWritesStopped: answer.writes_stopped,
    finalZxid: answer.final_zxid,
    tenants: answer.tenants?.map(toReportedTenant),
    diskKeys: answer.disk_keys,
    dataRoom: room ?? undefined,
    load: { clients: load.clients, uptimeMs: load.uptime_ms, shedAgoMs: load.shed_ago_ms },
    alerts: answer.alerts?.map(({ alert, is_fault: isFault }) => ({ alert, isFault })),
    learnerLags: new Map(synced.map(({ server_id, lag }) => [server_id, lag])),
  };
}

function toReportedTls(tls: Whole["tls"]): ReportedTls {
  const open = tls.ssl_quorum ? "Dialling" : "Accepting";
  const closed = tls.ssl_quorum ? "Required" : "Off";
  return {
    stage: tls.port_unification ? open : closed,
    plainLinks: tls.plain_links,
    loaded: { quorum: tls.quorum, client: tls.client },
  };
}

function toReportedTenant(tenant: NonNullable<Whole["tenants"]>[number]): ReportedTenant {
  const { name, revision, state, usage, is_copy: isCopy } = tenant;
  const { znodes, bytes, previous_password_connections: outdatedConnections } = usage;
  return { name, revision, state, znodes, bytes, outdatedConnections, ...(isCopy && { isCopy }) };
}
