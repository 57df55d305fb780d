/** Finds the reachable servers, and runs Ensemble-only admin commands on them. */
import type { ServerAddress } from "../../client/index.ts";
import { adminOf, askMember, askOwnAdmin, failure, memberOptions } from "../index.ts";
import type {
  AdminAddress,
  Answer,
  AskOptions,
  Member,
  ServerReport,
  AdminName,
  AdminOptions,
  AdminAnswer,
} from "../index.ts";
import type { AdminContext } from "./admin-context.ts";
import { ResponseCache } from "./response-cache.ts";

export interface Server {
  /** Its id, or else its address. */
  readonly name: string;
  readonly id: number | null;
  readonly member: Member;
  readonly report: ServerReport;
  readonly address: ServerAddress;
  readonly admin: AdminAddress | null;
  readonly options: AskOptions;
  readonly isEnsemble: boolean;
  readonly isServing: boolean;
}

/** Why a server's data is missing or incomplete. */
export type UnavailableServer = readonly [server: string, reason: string];

export interface Reached {
  readonly servers: readonly Server[];
  readonly lacks: readonly UnavailableServer[];
  /** True if a server that gave no answer may still be running. */
  readonly mayBeIncomplete: boolean;
}

export async function reachServers(ensemble: AdminContext): Promise<Reached> {
  const { target } = ensemble.options;
  const members = (await target.find()).members.filter(({ isForeign }) => isForeign !== true);
  const servers: Server[] = [];
  const lacks: UnavailableServer[] = [];
  let mayBeIncomplete = false;
  const asked = members.map(async (member) => {
    const ask = () => reach(member, memberOptions(member, ensemble.askOptions));
    return [
      nameOf(member),
      await ensemble.part(ResponseCache).get(["reach", member.name], ask),
    ] as const;
  });
  for (const [name, answer] of await Promise.all(asked)) {
    if (answer.ok) servers.push(answer.value);
    else lacks.push([name, `No response (${answer.message}).`]);
    mayBeIncomplete ||= !answer.ok && answer.code !== "connectionRefused";
  }
  return { servers, lacks, mayBeIncomplete };
}

/** Runs an admin command that ZooKeeper lacks. The message of a failure is a reason for people. */
export async function askEnsemble<Name extends AdminName>(
  { member, report, options, isEnsemble }: Server,
  name: Name,
  more: AdminOptions = {},
): Promise<Answer<AdminAnswer<Name>>> {
  if (!isEnsemble) return failure("badAnswer", "it is a ZooKeeper server");
  return askOwnAdmin(member, report, name, { ...options, ...more });
}

/** Joins the servers that have the same reason. */
export function gapsOf(lacks: readonly UnavailableServer[]) {
  return Array.from(
    Map.groupBy(lacks, ([, reason]) => reason),
    ([unknown, group]) => ({ unknown, servers: group.map(([server]) => server) }),
  );
}

async function reach(member: Member, options: AskOptions): Promise<Answer<Server>> {
  const { address } = member;
  if (address === null) return failure("unreachable", "its client port is unknown; use -s");
  const answer = await askMember(member, options);
  if (!answer.ok) return answer;
  const report = answer.value;
  const id = report.id ?? member.id;
  const admin = adminOf(member, report, options);
  const state = { isEnsemble: report.hasDetails, isServing: report.mode !== null };
  const name = nameOf({ ...member, id });
  return { ok: true, value: { name, id, member, report, address, admin, options, ...state } };
}

function nameOf({ id, name }: Member): string {
  return id === null ? name : String(id);
}
