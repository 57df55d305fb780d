/**
 * Explains why a member has not joined, when startup is slow. The reason comes from the member
 * itself. If it is unreachable, the explanation says what responds on its port instead.
 */
import { array, is, object, string } from "valibot";
import { askCommand, askPage, askServer, type AdminAddress } from "../../admin/index.ts";
import type { MemberReport } from "./local-member.ts";

const readiness = object({ causes: array(object({ message: string() })) });

/** The part of a report that locates a member. */
export type MemberEndpoints = Pick<MemberReport, "id" | "pid" | "clientAddress" | "adminAddress">;

/** Returns a sentence about the member, without a full stop; null if it reports that it serves. */
export async function explainMember(
  member: MemberEndpoints,
  ensembleUid: string | null,
): Promise<string | null> {
  if (member.pid === null) return "It is not running";
  const admin = addressOf(member.adminAddress);
  const state = await askCommand(admin, "member_state", {});
  if (!state.ok) {
    const who = state.code === "badAnswer" ? "another program" : "nothing";
    return explainUnreachable(member, `${who} responds there`);
  }
  const { server_id: sid, ensemble_id: uid } = state.value;
  const isOther = sid !== member.id || (typeof uid === "string" && uid !== ensembleUid);
  if (isOther) return explainUnreachable(member, "a server of another ensemble responds there");
  const answer = await askPage(admin, "/readyz", {});
  if (!answer.ok) return "It is not responding";
  const { body } = answer.value;
  return is(readiness, body) ? body.causes.map(({ message }) => message).join("; ") : null;
}

/** Describes a member that the operator cannot ask. It may still serve clients. */
async function explainUnreachable(
  { clientAddress, adminAddress }: MemberEndpoints,
  reason: string,
): Promise<string> {
  const answer = await askServer(addressOf(clientAddress));
  const mode = answer.ok ? answer.value.mode : null;
  const who = mode === null ? "It" : `It serves clients as ${mode}, but`;
  return `${who} is unreachable at ${adminAddress}: ${reason}`;
}

function addressOf(text: string): AdminAddress {
  const at = text.lastIndexOf(":");
  return { host: text.slice(0, at).replace(/^\[|\]$/gu, ""), port: Number(text.slice(at + 1)) };
}
