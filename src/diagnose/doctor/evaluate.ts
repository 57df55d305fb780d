/** Runs the checks on the facts, and makes one report of their outcomes. It does no I/O. */
import { capitalise } from "../../base/index.ts";
import { describeFix, type AlertName } from "../../health/index.ts";
import { withAbsentMembers } from "./absent-servers.ts";
import { CHECK_NAMES } from "./check-names.ts";
import type { Check, Finding, NotChecked, Outcome } from "./check.ts";
import { error, warning } from "./check.ts";
import { clocks } from "./checks/clocks.ts";
import { connections } from "./checks/connections.ts";
import { counters } from "./checks/counters.ts";
import { dataInTmp } from "./checks/data-in-tmp.ts";
import { diskFills } from "./checks/disk-fills.ts";
import { diskSlow } from "./checks/disk-slow.ts";
import { ids } from "./checks/ids.ts";
import { lists } from "./checks/lists.ts";
import { lostDisk } from "./checks/lost-disk.ts";
import { memory } from "./checks/memory.ts";
import { monitoring } from "./checks/monitoring.ts";
import { names } from "./checks/names.ts";
import { openDoor } from "./checks/open-door.ts";
import { ports } from "./checks/ports.ts";
import { service } from "./checks/service.ts";
import { systems } from "./checks/systems.ts";
import { tooLarge } from "./checks/too-large.ts";
import { unsafeSettings } from "./checks/unsafe-settings.ts";
import { voters } from "./checks/voters.ts";
import type { Facts } from "./facts.ts";

/** All other alerts belong to `service`. */
const CHECK_OF: ReadonlyMap<string, string> = new Map<AlertName, string>([
  ["EnsembleVolumeFills", "disk-fills"],
  ["EnsembleDiskStalls", "disk-slow"],
  ["EnsembleDiskSlow", "disk-slow"],
  ["EnsembleWritesSlow", "disk-slow"],
  ["EnsembleRequestsTooLarge", "too-large"],
  ["EnsembleCounterRunsOut", "counters"],
  ["EnsembleConnectionsRefused", "connections"],
  ["EnsembleFilesRunOut", "connections"],
  ["EnsembleMemoryRunsOut", "memory"],
  ["EnsembleLeftOpen", "open-door"],
]);

export interface Report {
  /** `down` or `unknown` as in `ensemble status`; otherwise the worst kind of finding. */
  readonly state: "down" | "unknown" | "error" | "warning" | "ok";
  readonly errors: number;
  readonly warnings: number;
  /** The file and the servers that were examined. */
  readonly examined: readonly string[];
  readonly checks: readonly CheckResult[];
}

export interface CheckResult {
  readonly check: string;
  /** `passed` only if the check had all its facts. */
  readonly status: Outcome["kind"] | "passed" | "skipped";
  /** What has been shown; only for `passed`. */
  readonly passed?: string;
  readonly findings: readonly Finding[];
  readonly notChecked: readonly NotChecked[];
  readonly docs: string;
}

const checks: readonly Check[] = [
  ...[service, voters, diskFills, dataInTmp, diskSlow, lostDisk, unsafeSettings, names, ids],
  ...[lists, ports, tooLarge, counters, connections, memory, clocks, openDoor, monitoring],
  systems,
];

/** @param chosen - the names of the checks to run, besides `service`. */
export function evaluate(gathered: Facts, chosen: readonly string[] = CHECK_NAMES): Report {
  const facts = withAbsentMembers(gathered);
  const results = checks.map((check) => {
    const isChosen = check === service || chosen.includes(check.name);
    return resultOf(check, isChosen ? withAlerts(check.name, check.run(facts), facts) : null);
  });
  const seen = facts.status?.state;
  const findings = results.flatMap((result) => result.findings);
  const errors = findings.filter(({ kind }) => kind === "error").length;
  const warnings = findings.length - errors;
  const worst = errors > 0 ? "error" : warnings > 0 ? "warning" : "ok";
  return {
    state: seen === "down" || seen === "unknown" ? seen : worst,
    errors,
    warnings,
    examined: [gathered.file ?? [], ...gathered.servers].flat().map(({ name }) => name),
    checks: results,
  };
}

function resultOf({ name, passMessage }: Check, outcomes: readonly Outcome[] | null): CheckResult {
  const merged = merge(outcomes ?? []);
  const kinds = ["error", "warning", "notChecked"] as const;
  const worst = kinds.find((kind) => merged.some((outcome) => outcome.kind === kind));
  const status = outcomes === null ? "skipped" : (worst ?? "passed");
  return {
    check: name,
    status,
    ...(status === "passed" && { passed: passMessage }),
    findings: merged.filter((outcome) => outcome.kind !== "notChecked"),
    notChecked: merged.filter((outcome) => outcome.kind === "notChecked"),
    docs: `docs/tools/doctor.md#${name}`,
  };
}

/** Makes one outcome of those that differ only in their servers. */
function merge(outcomes: readonly Outcome[]): Outcome[] {
  const groups = Map.groupBy(outcomes, (outcome) => JSON.stringify({ ...outcome, servers: [] }));
  return Array.from(groups.values(), (group) => ({
    ...group[0]!,
    servers: [...new Set(group.flatMap(({ servers }) => servers))],
  }));
}

/**
 * Turns the alerts that `ensemble status` sees into findings of the checks on their topics.
 * Adds the alerts of a check, except those that it has found in its own words.
 */
function withAlerts(check: string, own: readonly Outcome[], { status }: Facts): Outcome[] {
  const added = (status?.alerts ?? []).flatMap(({ alert, isFault, server, message }) => {
    const isFound = own.some(
      (one) =>
        one.kind !== "notChecked" &&
        one.alert === alert &&
        (one.kind === "error" || !isFault) &&
        (server === null || one.servers.includes(server)),
    );
    if (isFound || (CHECK_OF.get(alert) ?? "service") !== check) return [];
    const about = server === null ? [] : { name: server };
    const report = isFault ? error : warning;
    return { ...report(about, capitalise(message), capitalise(describeFix(alert))), alert };
  });
  return [...own, ...added];
}
