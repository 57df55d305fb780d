/** Warns in a schedule's status about a retention that may be far shorter than was meant. */
import { retentionWarning } from "../../base/index.ts";
import type { ScheduleSpec } from "../api/backup-schemas.ts";
import type { Report } from "../objects/phase-status.ts";

/** Changes only the message, so that a schedule that does mean minutes stays ready. */
export function withRetentionWarning(report: Report, { retention }: ScheduleSpec): Report {
  const warning = retentionWarning("spec.retention.all", retention.all);
  if (warning === null) return report;
  return { ...report, message: `${report.message}. Warning: ${warning}` };
}
