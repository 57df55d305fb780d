/** Prints the result of `status` for people. */
import { describeOldRelease, nameVersion } from "../../admin/index.ts";
import { formatCount, formatDuration, orDash } from "../../base/index.ts";
import {
  describeProblem,
  isAlternative,
  tabulateTenants,
  type MemberStatus,
  type Status,
} from "../../diagnose/index.ts";
import { escapeLine } from "../../system/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { Paint } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";

export const STATE_TONES = {
  well: "good",
  degraded: "warning",
  down: "bad",
  unknown: "warning",
} as const;
const heading = ["ID", "ROLE", "SERVER", "STATE", "ZXID", "LAG", "WRITE P99", "FSYNC", "CLIENTS"];

export function formatStatus(status: Status, paint: Paint): string[] {
  const { state, ensemble, reason, members, unknown, next } = status;
  const name = ensemble === null ? "The ensemble" : `Ensemble ${ensemble.slice(0, 8)}`;
  const withDetails = members.filter(({ problem, detail }) => problem !== null && detail !== null);
  const details = Array.from(
    Map.groupBy(withDetails, ({ detail }) => detail),
    ([detail, same]) => `${same.map((member) => member.name).join(", ")}: ${detail}`,
  );
  const rows = members.map((member) => formatRow(member, paint));
  const steps = next.length === 0 ? ["nothing to do"] : next;
  return [
    `${paint(STATE_TONES[state], state.toUpperCase())}  ${escapeLine(`${name} ${reason}`)}`,
    "",
    ...formatTable(heading, rows),
    "",
    ...formatTenants(status),
    ...formatVersions(members).map(escapeLine),
    ...details.map(escapeLine),
    ...unknown.map((gap) => paint("weak", `Unknown: ${escapeLine(gap)}`)),
    ...steps.map((step, at) => formatStep(escapeLine(step), at, paint)),
  ];
}

export function formatTenants({ tenants }: Pick<Status, "tenants">): string[] {
  const [titles, ...rows] = tabulateTenants(tenants).map((row) => row.map(escapeLine));
  const capitals = titles?.map((title) => title.toUpperCase());
  return capitals === undefined ? [] : [...formatTable(capitals, rows), ""];
}

/** An alternative must not read as a further step, because each may give up data. */
function formatStep(step: string, at: number, paint: Paint): string {
  if (at === 0) return `${paint("strong", "Next:")} ${step}`;
  return isAlternative(step) ? step.replace("or,", "  Or:") : `Then: ${step}`;
}

function formatRow(member: MemberStatus, paint: Paint): string[] {
  const { id, role, name, problem, zxid, lag, writeP99Ms, syncMeanMs, clients } = member;
  const fine = role === null ? "in sync" : "serves";
  return [
    orDash(id, String),
    role ?? "-",
    escapeLine(name),
    problem === null ? fine : paint("bad", describeProblem(problem, member.volumeState)),
    orDash(zxid, formatHex),
    orDash(lag, formatCount),
    orDash(writeP99Ms, formatDuration),
    orDash(syncMeanMs, formatDuration),
    orDash(clients, formatCount),
  ];
}

function formatVersions(members: readonly MemberStatus[]): string[] {
  const known = members.filter(({ version }) => version !== null);
  const groups = [...Map.groupBy(known, ({ version }) => nameVersion(version ?? ""))];
  if (groups.length < 2) return groups.map(([version]) => `Version: ${version}`);
  const parts = groups.map(([one, some]) => `${one} on ${some.map(({ name }) => name).join(", ")}`);
  const isSupported = known.every(({ version }) => describeOldRelease(version) === null);
  return [`${isSupported ? "Rolling upgrade in progress" : "Versions"}: ${parts.join("; ")}`];
}
