/**
 * Describes the planner's actions to the user. The reasons are those of the operator's Events on
 * Kubernetes; each is one word for what was done. The notes use the terms of a single machine.
 */
import type { EnsembleStep } from "../plan/ensemble-action.ts";

/** An action that is carried out, or that failed. */
export interface Progress {
  /** One word, such as MemberAdded. */
  readonly reason: string;
  /** A sentence without a full stop. */
  readonly note: string;
}

/** Returns the description of an action; null if the action is not worth a line. */
export function describeProgress({ action }: EnsembleStep): Progress | null {
  switch (action.kind) {
    case "addMember":
      return {
        reason: "MemberAdded",
        note: `member ${action.sid} joined the ensemble as ${action.role}`,
      };
    case "removeMember":
      return {
        reason: "MemberRemoved",
        note: `member ${action.sid} left the ensemble`,
      };
    case "transferLeadership":
      return {
        reason: "LeadershipMoved",
        note: `leadership transferred from member ${action.from} to member ${action.to}`,
      };
    case "shedClients":
      return { reason: "ClientsMoved", note: `member ${action.sid} shed some clients` };
    case "deletePod":
      return {
        reason: action.reason,
        note: `restarting member ${action.sid}`,
      };
    case "deleteClaim":
      return { reason: "VolumeDeleted", note: `${action.name} was deleted` };
    case "recordSasl":
      return {
        reason: "SaslChanged",
        note: `quorum SASL is at step ${action.saslStep} of 3`,
      };
    default:
      // State records are not reported, and resizes show as process starts and stops.
      return null;
  }
}
