/** Evaluates an archiver by its page `/status`, as the alerts about backups do. */
import * as v from "valibot";
import { askPage, type AskOptions } from "../../admin/index.ts";
import { PREVIOUS_RELEASE, formatAddress, formatDuration } from "../../base/index.ts";
import type { ServerAddress } from "../../client/index.ts";
import { LIMITS, type AlertName } from "../../health/index.ts";
import type { MemberAlert } from "./status-result.ts";

const page = v.object({
  following: v.boolean(),
  writeFailing: v.boolean(),
  lagSeconds: v.nullable(v.number()),
  drillAgeSeconds: v.number(),
  lastError: v.nullable(v.string()),
  problems: v.array(v.string()),
});

export async function askArchiver(
  address: ServerAddress,
  { timeoutMs }: AskOptions,
): Promise<MemberAlert[]> {
  const answer = await askPage(address, "/status", { timeoutMs });
  const who = `the archiver at ${formatAddress(address)}`;
  const found = (alert: AlertName, what: string): MemberAlert => {
    return { alert, isFault: false, server: null, message: `${who} ${what}` };
  };
  if (!answer.ok) return [found("EnsembleNotArchived", `is unreachable (${answer.message})`)];
  const { success, output } = v.safeParse(page, answer.value.body);
  if (!success) {
    const hint = `is it its --health-port, and does it run ${PREVIOUS_RELEASE} or later?`;
    return [found("EnsembleNotArchived", `gives no status: ${hint}`)];
  }
  const {
    following,
    lagSeconds,
    drillAgeSeconds,
    lastError,
    problems: [problem],
  } = output;
  const alerts: MemberAlert[] = [];
  const why = (problem ?? lastError) === null ? "" : ` (${problem ?? lastError})`;
  const state = output.writeFailing ? "cannot write" : "is not following the ensemble";
  if (!following) alerts.push(found("EnsembleNotArchived", `${state}${why}`));
  else if (lagSeconds !== null && lagSeconds > LIMITS.archiveLagSeconds) {
    const lag = formatDuration(lagSeconds * 1000);
    alerts.push(found("EnsembleNotArchived", `is ${lag} behind${why}`));
  } else if (problem !== undefined) alerts.push(found("EnsembleNotArchived", `is not ready${why}`));
  if (output.writeFailing && (lagSeconds ?? 0) > LIMITS.archiveWriteSeconds)
    alerts.push(found("EnsembleArchiveWritesFail", "holds transactions that it cannot store"));
  if (drillAgeSeconds > LIMITS.drillDays * 86_400) {
    const age = formatDuration(drillAgeSeconds * 1000);
    alerts.push(found("EnsembleArchiveNotVerified", `has not passed a restore test for ${age}`));
  }
  return alerts;
}
