/**
 * An alert with its runbook: the row type of the table in `alert-table.ts`. Rules, pages and the
 * command `ensemble runbook` are all made from these rows.
 */
import type { AlertName } from "../health/index.ts";

/** The kind of process whose metrics an alert reads. */
export type AlertSource = "member" | "archiver" | "operator";

/**
 * One thing to do. Commands are lines for a shell, and may use the variables of `variables.ts`. A
 * step with commands for only one place is left out at the other place.
 */
export interface Step {
  readonly text: string;
  /** Commands for a server under systemd. */
  readonly machine?: readonly string[];
  /** `platforms.ts` derives these two from `machine`, unless they are set. */
  readonly compose?: readonly string[];
  readonly up?: readonly string[];
  readonly kubernetes?: readonly string[];
}

/** The place where an ensemble runs. */
export type Platform = Exclude<keyof Step, "text">;

export interface Alert {
  /** People route alerts by this name, so it never changes. */
  readonly name: AlertName;
  readonly source: AlertSource;
  readonly severity: "warning" | "critical";
  /** PromQL, with `$scope` and `$group` of `scope.ts`, and the names of `thresholds.ts`. */
  readonly expression: string;
  /** A metric whose absence also fires the alert, in a scope that `expectsTargets`. */
  readonly firesWithout?: string;
  /** Minutes for which the expression must hold. */
  readonly minutes: number;
  /** The condition in a few words, for lists. */
  readonly condition: string;
  /** The line in the notification: a template of Prometheus, with `$ensemble` and `$member`. */
  readonly summary: string;
  /** A runbook omits `condition`, so this states it too, with its threshold. */
  readonly meaning: string;
  readonly impact: string;
  /** The first step is also in the notification. */
  readonly diagnosis: readonly [Step, ...Step[]];
  /** One step for each cause. */
  readonly mitigation: readonly [Step, ...Step[]];
  /** Pages of the manual with more, relative to `docs/`. */
  readonly pages: readonly string[];
}
