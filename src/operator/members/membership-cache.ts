/**
 * Remembers the membership that was read last, until the reports show that something has happened
 * since. This saves a session in each observation. Before any action the membership is read again.
 */
import { isMajority } from "../../base/index.ts";
import type { EnsembleObserved, Membership, ObservedReport } from "../plan/ensemble-observed.ts";

export class MembershipCache {
  #known: {
    readonly membership: Membership;
    /** The leader that reported the membership, and its epoch. */
    readonly leader: number;
    readonly epoch: number;
  } | null = null;

  /**
   * Returns the membership if the same leader leads in the same epoch, and if the leader and a
   * majority of the voters serve with that membership.
   */
  recall(reports: ReadonlyMap<number, ObservedReport>): Membership | null {
    if (this.#known === null) return null;
    const { membership, leader, epoch } = this.#known;
    if (reports.get(leader)?.role !== "leader") return null;
    const agreeing = membership.voters.filter((sid) => {
      const report = reports.get(sid);
      const isSame = report?.epoch === epoch && report.configVersion === membership.version;
      return isSame && report.isSynced;
    });
    const isQuorum =
      isMajority(agreeing.length, membership.voters.length) && agreeing.includes(leader);
    return isQuorum ? membership : null;
  }

  /** Remembers the membership that was observed, or forgets it if there was none. */
  note({ committed, members }: EnsembleObserved): void {
    const leader = members.find(({ report }) => report?.role === "leader");
    const epoch = leader?.report?.epoch;
    const isKnown = committed !== null && leader !== undefined && epoch !== undefined;
    this.#known = isKnown ? { membership: committed, leader: leader.sid, epoch } : null;
  }
}
