/**
 * Counts peer anomalies on the quorum and election ports, for monitoring. Logging is rate-limited,
 * because anyone who can reach the ports can trigger it.
 */
import type { LearnerOddity } from "../../zab/index.ts";
import type { AccessAudit, AuditedMember } from "../audit/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";

/** A `LearnerOddity`, or a vote that no working server sends. */
export type PeerOddity = LearnerOddity | "odd-vote";

const messages: Readonly<Record<Exclude<PeerOddity, "archiver">, string>> = {
  joiner: "Accepting a non-member server because joiners are allowed",
  stranger:
    "Refusing a non-member server: to allow joiners, set reconfigEnabled or ensemble.joiners",
  duplicate: "Refusing a server with a duplicate id: each server needs a unique myid",
  foreign: "Refusing a server whose disk belongs to another ensemble",
  fenced: "Refusing a server that was replaced while it was unreachable",
  "absurd-epoch":
    "Refusing a server whose accepted epoch is high enough to exhaust the epoch range: if it is " +
    "a member of this ensemble, restart it with an empty disk",
  "odd-vote": "Ignoring an invalid vote",
};

export class PeerOddities {
  readonly #log: RateLimitedLog;
  readonly #counts: ServerMetrics["peerOddities"];
  readonly #audit: AccessAudit | undefined;

  constructor(log: RateLimitedLog, metrics: ServerMetrics, audit?: AccessAudit) {
    this.#audit = audit;
    this.#log = log;
    this.#counts = metrics.peerOddities;
  }

  /**
   * @param fields identify the server, as far as it is known.
   * @param member the same for the audit log, if the oddity decides on a connection.
   */
  note(
    oddity: PeerOddity,
    fields: Readonly<Record<string, unknown>>,
    member?: AuditedMember,
  ): void {
    const counted = oddity === "archiver" ? "joiner" : oddity;
    this.#counts.set(counted, (this.#counts.get(counted) ?? 0) + 1);
    // Archivers connect often. The log has each when it is synchronised.
    if (oddity === "archiver") return;
    this.#log.warn(messages[oddity], fields);
    if (member === undefined || oddity === "joiner") return;
    this.#audit?.memberRefused(member, { reason: messages[oddity].replace(/:.*/u, "") });
  }
}
