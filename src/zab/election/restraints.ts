/**
 * The rules that keep a voter from voting or from standing for election, in words for `status` and
 * the log. docs/internals/architecture.md has the reason and the test of each.
 */
import { hasVote, isSoleVoter, type PeerContext } from "../peer-context.ts";

const RESYNC = "It cannot vote until it has resynced from a leader";

export const REASONS = {
  "empty-disk": `The disk was empty at startup. ${RESYNC}`,
  "short-disk":
    `The log ends before transactions that were committed. ${RESYNC}, or until all voters ` +
    "are running",
  "lost-disk": `Transaction logs were lost or deleted. ${RESYNC}`,
  "discarded-disk": `The data was set aside, because it was corrupt or had diverged. ${RESYNC}`,
  "late-disk": `The other voters have begun to serve the restored data without it. ${RESYNC}`,
  displaced: "It does not vote: it cannot listen at its address, which may be another machine's",
  "no-quorum-port": "It does not stand for election: it cannot listen on its quorum port",
  "recovered-survivor":
    "It does not vote while a recovered server may still lead as the only voter. Stop that " +
    "server, and start it with the full voter list",
  "lacks-data": "It does not stand for election: its log lacks transactions that were committed",
  "failed-winner": "It lets another server lead: it was elected, but no quorum joined it",
  "new-branch":
    "It does not stand for election until a quorum has its history, which comes from a restore, " +
    "a recovery or a start without the other voters",
  outranked: "It votes as if its disk were empty: another voter has all its writes, and more",
  "unproven-members":
    "It ignores the votes of servers that lack the last reconfiguration: its server.N lines " +
    "share no address with version-2/activeConfig, and may name retired machines",
} as const;

export type Rule = keyof typeof REASONS;

/** Why a server does not vote, stand or follow. The code of a `Rejection` is a rule too. */
export interface Restraint {
  readonly rule: string;
  readonly reason: string;
  /** The leader that it rejects. */
  readonly leader?: bigint;
}

export function restraintOf(rule: Rule | undefined): Restraint | undefined {
  return rule && { rule, reason: REASONS[rule] };
}

/**
 * Says whom an empty disk waits for in an election.
 *
 * @param absent the voters that it has not heard.
 * @param looksNew whether the voters that it has heard fit a new ensemble.
 */
export function restraintOfEmptyDisk(
  absent: readonly bigint[],
  looksNew: boolean,
): Restraint | undefined {
  if (absent.length === 0) return looksNew ? undefined : restraintOf("empty-disk");
  const servers = `${absent.length === 1 ? "server" : "servers"} ${absent.join(", ")}`;
  const way = looksNew
    ? "A new ensemble begins once all voters are present. If you know that no absent server " +
      "has data, create the file 'initialize' in dataDir on the empty servers, and restart them"
    : "If no quorum forms, 'ensemble status' says how to go on";
  return { rule: "empty-disk", reason: `The disk is empty, and it waits for ${servers}. ${way}` };
}

/** Returns the rule that keeps this server from leading, whatever the others have. */
export function findOwnRule(context: PeerContext): Rule | undefined {
  const { state } = context.volume;
  if (state !== "complete") return `${state}-disk`;
  if (!hasVote(context) || isSoleVoter(context)) return undefined;
  if (context.isDisplaced()) return "displaced";
  return context.isReachable ? undefined : "no-quorum-port";
}

export function canLead(context: PeerContext): boolean {
  return hasVote(context) && findOwnRule(context) === undefined;
}
