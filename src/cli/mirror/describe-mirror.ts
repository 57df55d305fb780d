/** The events and the status of a mirror as text for people. */
import { describeExposed } from "../../subtree/index.ts";
import { describeProblem } from "../../subtree/mirror/index.ts";
import type { MirrorEvent, StoredReport } from "../../subtree/mirror/index.ts";

const phaseTexts = {
  waiting: "Waiting",
  stopped: "Stopped until 'ensemble mirror resume'",
  standby: "Standing by: another process has the lock",
  comparing: "Comparing all nodes",
  following: "Caught up; following the changes",
} as const;

export function describeEvent(event: MirrorEvent): string {
  switch (event.event) {
    case "phase":
      return phaseTexts[event.phase] + (event.reason === undefined ? "" : `: ${event.reason}`);
    case "problem":
      return describeProblem(event);
    case "solved":
      return `solved '${event.path}'`;
    case "overwritten":
      return `overwritten '${event.path}': ${event.reason}`;
    case "protected": {
      const kept = `keeping the ACLs that ensemble.acl.inherit protects, first at '${event.path}'`;
      return `warning: ${kept}. To copy the source's open ACLs, add --allow-open`;
    }
    case "exposed":
      return `warning: ${describeExposed(event.path)}`;
    case "noRestoreCheck": {
      const risk = "a restore of the source would roll the target back too";
      return `warning: cannot read '${event.path}' at the source, so ${risk}. Grant READ on it`;
    }
    case "noReverseCheck": {
      const advice =
        "Make sure that no mirror copies the target back, which revives deleted znodes";
      return `warning: cannot read the mirror state '${event.path}' at the source. ${advice}`;
    }
    case "listening":
      return `Serving metrics on port ${event.port}`;
    case "progress":
    case "end": {
      const { created, changed, deleted, problemCount, lagSeconds } = event;
      const counts = `${created} created, ${changed} changed, ${deleted} deleted`;
      const title = event.event === "end" ? "Ended" : "So far";
      return `${title}: ${counts}, ${problemCount} not copied; lag ${describeLag(lagSeconds)}`;
    }
  }
}

export function describeReport(report: StoredReport): string[] {
  const { state, source, process, standbyCount, lagSeconds, problemCount, problems } = report;
  const states = {
    running: `running as ${process || "a new process"}, ${standbyCount} standing by`,
    stopped: "stopped until 'ensemble mirror resume'",
    absent: "absent: no process is running, or none can reach both ensembles",
  };
  const unlisted = problemCount - problems.length;
  return [
    `State:    ${states[state]}`,
    `Source:   ${source}`,
    `Lag:      ${describeLag(lagSeconds)}`,
    `Problems: ${problemCount}`,
    ...problems.map((problem) => `  ${describeProblem(problem)}`),
    ...(unlisted > 0 ? [`  and ${unlisted} more, which the mirror's output lists`] : []),
  ];
}

function describeLag(seconds: number | null): string {
  return seconds === null ? "unknown" : `${seconds.toFixed(1)} s`;
}
