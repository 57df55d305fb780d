/**
 * Lets new members catch up at once. A leader admits them anyway when the kubelet has updated its
 * list of members, but an imported server has no such list.
 */
import type { MemberAccess } from "../members/member-access.ts";
import { isCommitted } from "../plan/ensemble-view.ts";
import { roleOf } from "../plan/scale.ts";
import type { Observation } from "./observe/observe.ts";

export async function inviteMembers(
  { observed, target }: Observation,
  members: MemberAccess,
  signal: AbortSignal,
): Promise<void> {
  const { committed } = observed;
  if (committed === null) return;
  const waiting = observed.members
    .filter(({ pod, report }) => pod !== null && report?.isSynced === false)
    .filter(({ sid }) => !isCommitted(committed, sid))
    .map(({ sid }) => ({ sid, role: roleOf(sid) }));
  if (waiting.length > 0) await members.invite(target, waiting, signal);
}
