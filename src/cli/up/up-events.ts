/** Turns the events of an ensemble into the plain lines that `ensemble up` prints. */
import { isLoopback, isWildcard } from "../../base/index.ts";
import { findStrayProperties, type Variables } from "../../config/index.ts";
import { findConfigKey } from "../../config/keys/index.ts";
import type { ConsoleEvent, LocalEvent, MemberReport } from "../../operator/index.ts";
import { formatTable } from "../shared/output/table.ts";
import type { Reporter } from "./up-output.ts";

/**
 * Returns advice against an even number of voters: it needs one more member than the odd number
 * below it, but survives no more failures.
 */
export function adviseOnCount(replicas: number): string[] {
  if (replicas % 2 !== 0 || replicas === 0) return [];
  const tolerated = `${replicas / 2 - 1} ${replicas === 4 ? "failure" : "failures"}`;
  const more = `${replicas + 1} tolerate ${replicas / 2}`;
  return [`${replicas} members tolerate ${tolerated}, the same as ${replicas - 1}; ${more}`];
}

/** Returns a warning if other machines may reach the members. */
export function adviseOnHost(host: string | undefined): string[] {
  if (host === undefined || isLoopback(host)) return [];
  const where = isWildcard(host) ? "all addresses of this machine" : host;
  const risk = "whoever reaches them can read and change all nodes that no ACL protects";
  return [`The client, admin and metrics ports listen on ${where}: ${risk}`];
}

/**
 * Returns a function that prints events. Text has no role changes until the quorum serves for the
 * first time.
 */
export function createEventPrinter(report: Reporter): (event: LocalEvent) => void {
  let hasServed = false;
  return (event) => {
    const isTable = event.kind === "serving" || event.kind === "membersChanged";
    const more = isTable && { connectionString: connectionStringOf(event.members) };
    report({ ...event, ...more }, ...describeEvent(event, hasServed));
    hasServed ||= event.kind === "serving";
  };
}

function describeEvent(event: LocalEvent, hasServed: boolean): string[] {
  const member = "id" in event ? `Member ${event.id}` : "";
  switch (event.kind) {
    case "memberStarted":
      return [`${member} started, pid ${String(event.pid ?? "unknown")}`];
    case "memberStopping":
      return [`${member} is stopping`];
    case "memberStopped":
      return [`${member} stopped`];
    case "memberFailed":
      return [`${member} exited unexpectedly ${describeExit(event)}`];
    case "roleChanged":
      if (!hasServed) return [];
      return [`${member} is ${ROLES[event.role] ?? event.role}`];
    case "progress":
      return [`${event.reason}: ${event.note}`];
    case "settingsTakenUp":
      return ["All members use the new settings without a restart"];
    case "waiting":
      return [`Waiting: ${event.reason}`];
    case "note":
      return [event.text];
    case "quorumLost":
      return ["No quorum: waiting for members"];
    case "stillWaiting": {
      const members = event.members.map(({ id, reason, logFile }) => {
        return `  Member ${id}: ${reason} (${logFile})`;
      });
      return ["Still waiting for members:", ...members];
    }
    case "serving":
      if (hasServed) return ["Quorum restored", ...formatMembers(event.members)];
      return [...formatTableAndAddress(event.members), "Press Ctrl-C to stop"];
    case "membersChanged":
      return formatTableAndAddress(event.members);
  }
}

export function describeConsoleEvent(event: ConsoleEvent): string {
  if (event.kind === "consoleListens") return `Console: ${event.address}`;
  const what = event.hasListened ? "exited unexpectedly" : "cannot start";
  const next = event.willRestart ? "Restarting it" : "The ensemble runs without it";
  return `The console ${what} ${describeExit(event)}. ${next}`;
}

function describeExit({
  signal,
  exitCode,
  lastWords,
}: Omit<Extract<LocalEvent, { readonly kind: "memberFailed" }>, "kind" | "id">): string {
  const cause = signal ?? `exit code ${String(exitCode ?? "unknown")}`;
  // A process that was killed by a signal could not print the reason.
  const reason = signal === null ? lastWords?.replace(/^ensemble: /u, "") : undefined;
  return reason === undefined ? `(${cause})` : `(${cause}): ${reason}`;
}

export function connectionStringOf(members: readonly MemberReport[]): string {
  return members.map(({ clientAddress }) => clientAddress).join(",");
}

const ROLES: Readonly<Partial<Record<MemberReport["role"], string>>> = {
  none: "not serving",
  learner: "joining the quorum",
};

function formatTableAndAddress(members: readonly MemberReport[]): string[] {
  return ["", ...formatMembers(members), "", `Connection string: ${connectionStringOf(members)}`];
}

function formatMembers(members: readonly MemberReport[]): string[] {
  const rows = members.map(({ id, role, clientAddress, adminAddress, metricsAddress, pid }) => [
    String(id),
    role === "none" || role === "learner" ? "starting" : role,
    clientAddress,
    adminAddress,
    metricsAddress ?? "-",
    pid === null ? "-" : String(pid),
  ]);
  return formatTable(["ID", "ROLE", "CLIENT ADDRESS", "ADMIN ADDRESS", "METRICS", "PID"], rows);
}

/** Members do not inherit JVM flags, which may be meant for a ZooKeeper on this machine. */
export function adviseOnFlags(env: Variables): string[] {
  const known = findStrayProperties(env, []).filter(({ key }) => findConfigKey(key) !== null);
  return known.map(({ origin = "", key }) => `${origin}: -D${key} has no effect: use spec.config`);
}
