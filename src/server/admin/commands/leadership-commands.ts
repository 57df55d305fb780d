/**
 * The admin command that transfers the leadership: `POST transfer_leadership?target=N`. ZooKeeper
 * has no such command. The leader answers when another server leads.
 */
import type { HandOverOutcome } from "../../requests/leadership.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

type Refusal = Extract<HandOverOutcome, { kind: "refused" }>;
type Failure = Extract<HandOverOutcome, { kind: "failed" }>;

export const leadershipCommands: readonly AdminCommand[] = [
  {
    names: ["transfer_leadership"],
    method: "POST",
    isStatusTrusted: true,
    run: transferLeadership,
  },
];

async function transferLeadership(
  context: CommandContext,
): Promise<CommandResult<"transfer_leadership">> {
  const { facts, parameters } = context;
  const text = parameters.get("target");
  if (text !== undefined && !/^\d{1,18}$/u.test(text)) {
    return { statusCode: 400, data: { error: "The target is not a valid server id" } };
  }
  const target = text === undefined ? undefined : BigInt(text);
  const outcome = await facts.clients.leadership.handOver(target);
  if (outcome.kind === "refused") return refuse(outcome, target);
  if (outcome.kind === "failed") return fail(outcome, target);
  const { leader, tookMs } = outcome;
  return { data: { leader_id: leader, previous_leader_id: facts.sid, took_ms: tookMs } };
}

function fail({ problem, leader }: Failure, target: bigint | undefined): CommandResult<never> {
  const which = target === undefined ? "The target" : `Server ${target}`;
  const errors: Readonly<Record<Failure["problem"], string>> = {
    unreachable: `${which} cannot listen on its quorum port; the leader is unchanged`,
    "other-data": `${which} has diverged from the quorum; the leader is unchanged`,
    "disk-full": `${which} has a full disk; the leader is unchanged`,
    "not-ready": `${which} did not respond or catch up in time; the leader is unchanged`,
    "no-quorum": "Too few voters are reachable and have disk space; the leader is unchanged",
    "not-elected": "The leader stepped down, and was re-elected",
    "no-leader": "The leader stepped down, and none was elected: the ensemble is not serving",
  };
  return {
    statusCode: 503,
    data: { leader_id: leader ?? -1n, reason: problem, error: errors[problem] },
  };
}

function refuse({ problem, leader }: Refusal, target: bigint | undefined): CommandResult<never> {
  const data = { leader_id: leader ?? -1n };
  const which = `Server ${target ?? -1n}`;
  const errors: Readonly<Record<Refusal["problem"], string>> = {
    "not-leading": "This server is not the leader: send the request to the leader",
    "under-way": "A leadership transfer is already in progress",
    "leads-already": `${which} is already the leader`,
    "unknown-server": `${which} is not a member of this ensemble`,
    "no-voter": `${which} is an observer, and cannot lead`,
    "not-in-sync": `${which} is down, or is not in sync with the leader`,
    unreachable: `${which} cannot be reached at its quorum port: see 'ensemble status'`,
    "no-candidate": "No other voter is in sync with this server",
  };
  return {
    statusCode: problem === "unknown-server" ? 404 : 409,
    data: { ...data, reason: problem, error: errors[problem] },
  };
}
