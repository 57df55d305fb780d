/**
 * The admin command that keeps a replaced server out: `POST fence?target=INCARNATION`
 * (decision 0027). A fence cannot be taken back, so only a super user may set one.
 */
import { isEnsembleId } from "../../../wire/index.ts";
import { NOT_SERVING } from "../server-facts.ts";
import { refuseParameter } from "./admin-command.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

export const fenceCommands: readonly AdminCommand[] = [
  {
    names: ["fence"],
    method: "POST",
    needsServer: false,
    isStatusTrusted: true,
    run: fence,
  },
];

function fence({ facts, parameters }: CommandContext): CommandResult {
  const target = parameters.get("target") ?? "";
  if (!isEnsembleId(target)) return refuseParameter("target", "the uid of a pod", target);
  const { replica } = facts;
  const isSelf = target === facts.config.incarnation;
  // A server whose disk is still empty has never counted for a quorum. A fence keeps it that way.
  const isWithdrawal = isSelf && replica.peer.volumeState === "empty";
  if (facts.mode === null && !isWithdrawal) {
    return { statusCode: 503, data: { error: NOT_SERVING } };
  }
  if (isSelf && !isWithdrawal) {
    return { statusCode: 409, data: { error: "The target is this server" } };
  }
  replica.peer.fence(target);
  replica.schedule();
  return {};
}
