/** Evaluates an ensemble as `ensemble status` does, in this process. */
import { findMembers } from "../../../src/admin/index.ts";
import { evaluateStatus, gatherStatus, type Status } from "../../../src/diagnose/index.ts";

export async function statusOf(servers: string, timeoutMs = 30_000): Promise<Status> {
  const members = await findMembers(servers, { timeoutMs });
  return evaluateStatus(await gatherStatus(members, { timeoutMs }), "doctor");
}
