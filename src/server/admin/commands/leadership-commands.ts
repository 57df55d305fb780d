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
    needsRoot: true,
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
    return { statusCode: 400, data: { error: "The target is not the id of a server" } };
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
    unreachable: `${which} cannot listen on its quorum port; the leader stays`,
    "other-data": `${which} has other data than a quorum; the leader stays`,
    "disk-full": `${which} has a full disk; the leader stays`,
    "not-ready": `${which} did not answer or catch up in time; the leader stays`,
    "no-quorum": "Too few voters answer and have room on their disks; the leader stays",
    "not-elected": "The leader has stepped down, and was elected again",
    "no-leader": "The leader has stepped down, and no server leads: the ensemble does not serve",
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
    "not-leading": "This server does not lead: ask the one that does",
    "under-way": "The leadership is being handed over already",
    "leads-already": `${which} leads already`,
    "unknown-server": `${which} is not of this ensemble`,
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
