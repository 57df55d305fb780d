/** Prints a report for people: the service first, then errors, warnings, and what is not known. */
import { countOf, toDocsCommand } from "../../base/index.ts";
import type { Finding, CheckResult, Report } from "../../diagnose/doctor/index.ts";
import { escapeLine } from "../../system/index.ts";
import type { Paint } from "../shared/output/output.ts";

const INDENT = "    ";

export function printReport(report: Report, paint: Paint, isVerbose = false): string[] {
  const { checks } = report;
  const rank = ({ result, finding }: { result: CheckResult; finding: Finding }): number =>
    result.check === "service" ? 0 : finding.kind === "error" ? 1 : 2;
  const findings = checks
    .flatMap((result) => result.findings.map((finding) => ({ result, finding })))
    .sort((left, right) => rank(left) - rank(right));
  return [
    ...findings.flatMap(({ result, finding }) => printFinding(result, finding, paint)),
    ...printNotChecked(checks, paint),
    ...printPassed(checks, paint, isVerbose),
    summarise(report, paint),
  ];
}

function printFinding({ check, docs }: CheckResult, finding: Finding, paint: Paint): string[] {
  const { kind, servers, problem, cure: fix } = finding;
  const label = finding.isAdvice ? "! warning (advice)" : "! warning";
  const mark = kind === "error" ? paint("bad", "✗ error") : paint("warning", label);
  return [
    `${mark}  ${paint("strong", check)}  ${escapeLine(servers.join(", ")) || "the ensemble"}`,
    INDENT + sentence(problem),
    `${INDENT}Fix: ${sentence(fix)} ${paint("weak", `→ ${toDocsCommand(docs)}`)}`,
  ];
}

/** Groups by cause, since one cause often blocks several checks. */
function printNotChecked(checks: readonly CheckResult[], paint: Paint): string[] {
  const gaps = checks.flatMap(({ check, notChecked }) =>
    notChecked.map((gap) => ({ ...gap, check })),
  );
  const causes = Map.groupBy(gaps, ({ reason, servers }) => [reason, ...servers].join("\n"));
  return [...causes.values()].flatMap((group) => {
    const { servers, reason, remedy } = group[0]!;
    const where = servers.length === 0 ? "" : `${servers.join(", ")}: `;
    return [
      `${paint("weak", "- not checked")}  ${group.map(({ check }) => check).join(", ")}`,
      INDENT + sentence(where + reason),
      `${INDENT}To check: ${sentence(remedy)}`,
    ];
  });
}

function printPassed(checks: readonly CheckResult[], paint: Paint, isVerbose: boolean): string[] {
  if (!isVerbose) return [];
  return checks.flatMap(({ check, status, passed }) => {
    if (status === "skipped") return `${paint("weak", "- skipped")}  ${check}`;
    if (passed === undefined) return [];
    return `${paint("good", "✓ passed")}  ${paint("strong", check)}  ${passed}`;
  });
}

function summarise({ state, errors, warnings, examined, checks }: Report, paint: Paint): string {
  const count = (wanted: CheckResult["status"]): number =>
    checks.filter(({ check, status }) => status === wanted && check !== "service").length;
  const found = `${countOf(errors, "error")}, ${countOf(warnings, "warning")}`;
  const rest = [
    `${countOf(count("passed"), "check")} passed`,
    ...(count("notChecked") > 0 ? [`${count("notChecked")} not or only partly checked`] : []),
    ...(count("skipped") > 0 ? [`${count("skipped")} skipped`] : []),
  ];
  const tone = state === "ok" ? "good" : state === "warning" ? "warning" : "bad";
  const isNamed = state === "down" || state === "unknown";
  const verdict = paint(tone, isNamed ? `${state.toUpperCase()}: ${found}` : found);
  return `${verdict}; ${rest.join(", ")} (${escapeLine(examined.join(", "))})`;
}

/** Servers and files choose parts of these texts, so they are escaped. */
function sentence(text: string): string {
  return escapeLine(/[.?…]$/u.test(text) ? text : `${text}.`);
}
