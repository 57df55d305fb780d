/**
 * Stands in for the polls of an idle ensemble between its turns. It only asks the members, and
 * decides nothing: any difference in their reports leads to a reconcile.
 */
import type { EnsembleTarget, MemberAccess } from "../members/member-access.ts";
import { hashOf } from "../objects/applied-children.ts";
import type { ObservedReport } from "../plan/ensemble-observed.ts";
import { LAG_MAX } from "../plan/ensemble-view.ts";
import type { Observation } from "./observe/observe.ts";

export class IdleCheck {
  /** When the next reconcile is due, by the monotonic clock. */
  readonly untilMs: number;
  readonly #target: EnsembleTarget;
  readonly #digest: string;

  /** @param observation - one that needed no action, and in which every pod has reported. */
  constructor({ target, observed }: Observation, untilMs: number) {
    this.untilMs = untilMs;
    this.#target = { ...target, tls: undefined };
    this.#digest = digestOf(observed.members.flatMap(({ report }) => report ?? []));
  }

  /** Whether all members still report the same. */
  async holds(members: MemberAccess, signal: AbortSignal): Promise<boolean> {
    const reports = await members.readReports(this.#target, signal);
    const byId = [...reports].sort(([left], [right]) => left - right);
    return digestOf(byId.map(([, report]) => report)) === this.#digest;
  }
}

/** Leaves out what changes with the traffic of clients. */
function digestOf(reports: readonly ObservedReport[]): string {
  return hashOf(
    reports.map((report) => ({
      ...report,
      zxid: undefined,
      load: undefined,
      configVersion: String(report.configVersion),
      lag: report.lag !== null && report.lag <= LAG_MAX,
      dataRoom: report.dataRoom?.state,
      tenants: report.tenants?.map(({ name, revision, state }) => [name, revision, state]),
    })),
  );
}
