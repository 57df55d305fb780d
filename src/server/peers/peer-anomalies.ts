/**
 * Counts peer anomalies on the quorum and election ports, for monitoring. Logging is rate-limited,
 * because anyone who can reach the ports can trigger it.
 */
import type { LearnerAnomaly } from "../../zab/index.ts";
import type { AccessAudit, AuditedMember } from "../audit/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";

/** A `LearnerAnomaly`, an id that its member does not confirm, or a vote that no server sends. */
export type PeerAnomaly = LearnerAnomaly | "unproven" | "odd-vote";

const messages: Readonly<Record<Exclude<PeerAnomaly, "archiver">, string>> = {
  joiner: "A non-member server has connected",
  waiting: "A non-member server is waiting: it gets no data until 'reconfig -add' names it",
  stranger: "Refusing a non-member server: list it in server.N, or set reconfigEnabled and add it",
  duplicate: "Refusing a server with a duplicate id: each server needs a unique myid",
  foreign: "Refusing a server whose disk belongs to another ensemble",
  fenced: "Refusing a server that was replaced while it was unreachable",
  "absurd-epoch":
    "Refusing a server whose accepted epoch is high enough to exhaust the epoch range: if it is " +
    "a member of this ensemble, restart it with an empty disk",
  unproven:
    "Refusing a server whose id is not confirmed at the member's election address: if it is that " +
    "member, check its myid and its server.N line, and look for stale DNS, an unpublished " +
    "election port, or a firewall that rejects connections to it",
  "odd-vote": "Ignoring an invalid vote",
};

export class PeerAnomalies {
  readonly #log: RateLimitedLog;
  readonly #counts: ServerMetrics["peerAnomalies"];
  readonly #audit: AccessAudit | undefined;

  constructor(log: RateLimitedLog, metrics: ServerMetrics, audit?: AccessAudit) {
    this.#audit = audit;
    this.#log = log;
    this.#counts = metrics.peerAnomalies;
  }

  /**
   * @param fields identify the server, as far as it is known.
   * @param member the same for the audit log, if the oddity decides on a connection.
   */
  note(
    anomaly: PeerAnomaly,
    fields: Readonly<Record<string, unknown>>,
    member?: AuditedMember,
  ): void {
    const counted = anomaly === "archiver" ? "joiner" : anomaly;
    this.#counts.set(counted, (this.#counts.get(counted) ?? 0) + 1);
    // Archivers connect often. The log has each when it is synchronised.
    if (anomaly === "archiver") return;
    // Several new servers are often started together, and each must show in the log.
    const subject = anomaly === "waiting" ? String(fields["sid"]).slice(-1) : "";
    this.#log.warn(messages[anomaly], fields, subject);
    if (member === undefined || anomaly === "joiner") return;
    this.#audit?.memberRefused(member, { reason: messages[anomaly].replace(/:.*/u, "") });
  }
}
