/**
 * Reads the counters of all members. Ensemble's servers count paths and sessions for the admin
 * command `traffic`. Of other servers, `top` compares two answers to `cons` and `mntr`.
 */
import type { Clock } from "../../base/index.ts";
import type { ServerAddress } from "../../client/index.ts";
import { formatServer } from "../../client/index.ts";
import { adminOf, askAdmin } from "../members/ask-admin.ts";
import { askMonitor } from "../members/ask-monitor.ts";
import type { Monitor } from "../members/ask-monitor.ts";
import { askServer, askWord } from "../members/ask-word.ts";
import { failure, optionsOf } from "../members/member.ts";
import type { AdminAddress, Answer, AskOptions, Member, Members } from "../members/member.ts";
import { parseCons } from "../members/parse-words.ts";
import type { Connection, ServerReport } from "../members/parse-words.ts";
import { parseConnections, parseTraffic } from "./parse-traffic.ts";
import type { Traffic } from "./parse-traffic.ts";

/** The counters of a member that serves. */
export interface Counters {
  readonly atMs: number;
  readonly report: ServerReport;
  readonly monitor: Answer<Monitor>;
  readonly traffic: Answer<Traffic>;
  /** Null if `traffic` has the clients. */
  readonly connections: Answer<readonly Connection[]> | null;
}

export interface LoadSample {
  readonly member: Member;
  readonly counters: Answer<Counters>;
}

export async function sampleLoad(
  { members }: Members,
  options: AskOptions,
  clock: Clock,
): Promise<LoadSample[]> {
  const samples = members.map(async (member) => {
    return { member, counters: await readCounters(member, optionsOf(member, options), clock) };
  });
  return Promise.all(samples);
}

async function readCounters(
  member: Member,
  options: AskOptions,
  clock: Clock,
): Promise<Answer<Counters>> {
  const { address } = member;
  if (address === null) return failure("unreachable", "its client port is unknown; use -s");
  const answer = await askServer(address, options);
  if (!answer.ok) return answer;
  const report = answer.value;
  if (report.mode === null) return failure("notServing", "it does not serve");
  const admin = adminOf(member, report, options);
  const atMs = clock.monotonicMs();
  const [monitor, traffic] = await Promise.all([
    askMonitor(address, admin, options),
    askTraffic(admin, report, options),
  ]);
  const connections = traffic.ok ? null : await askConnections(address, admin, options);
  return { ok: true, value: { atMs, report, monitor, traffic, connections } };
}

async function askTraffic(
  admin: AdminAddress | null,
  { hasDetails, id }: ServerReport,
  options: AskOptions,
): Promise<Answer<Traffic>> {
  if (!hasDetails) return failure("badAnswer", "ZooKeeper counts paths only by their first name");
  if (admin === null) return failure("unreachable", "the admin server is off");
  const answer = await askAdmin(admin, "traffic", options);
  const port = `the admin port ${formatServer(admin)}`;
  if (!answer.ok) {
    const advice = answer.code === "connectionRefused" ? "; see admin.serverAddress" : "";
    return failure(answer.code, `${port} fails (${answer.message})${advice}`);
  }
  // Behind a tunnel or a container's port, the reported number may lead to another server.
  if (answer.value["server_id"] !== (id ?? 0)) {
    return failure("badAnswer", `${port} belongs to another server`);
  }
  return { ok: true, value: parseTraffic(answer.value) };
}

async function askConnections(
  address: ServerAddress,
  admin: AdminAddress | null,
  options: AskOptions,
): Promise<Answer<readonly Connection[]>> {
  const word = await askWord(address, "cons", options);
  if (word.ok) return { ok: true, value: parseCons(word.value) };
  const answer = admin === null ? word : await askAdmin(admin, "connections", options);
  return answer.ok ? { ok: true, value: parseConnections(answer.value) } : word;
}
