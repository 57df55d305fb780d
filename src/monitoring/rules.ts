/**
 * Turns the table of alerts into rules for Prometheus. Each notification carries the first step and
 * the command that prints the runbook, so the reader needs no web site.
 */
import { ALERTS } from "./alert-table.ts";
import type { Alert, AlertSource } from "./alert.ts";
import { formatExpression, plainScope, type Scope } from "./scope.ts";
import { stepsAt } from "./runbook.ts";
import { fillThresholds, type Thresholds } from "./thresholds.ts";
import { fillVariables } from "./variables.ts";

/** An alerting rule, as in a rules file and in a PrometheusRule. */
export interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly for: string;
  readonly labels: { readonly severity: string };
  readonly annotations: Readonly<Record<string, string>>;
}

interface RuleOptions {
  /** The address of a copy of `docs/runbooks/`, for the annotation `runbook_url`. */
  readonly runbookUrl?: string | undefined;
  readonly thresholds?: Thresholds | undefined;
}

/** Returns the rules for one kind of process. */
export function buildRules(
  source: AlertSource,
  scope: Scope,
  { runbookUrl, thresholds }: RuleOptions = {},
): Rule[] {
  const folder = runbookUrl?.replace(/(?<!\/)\/+$/u, "");
  return ALERTS.filter((alert) => alert.source === source).map((alert) => ({
    alert: alert.name,
    expr: fillThresholds(expressionOf(alert, scope), thresholds),
    for: `${alert.minutes}m`,
    labels: { severity: alert.severity },
    annotations: {
      summary: summaryOf(alert, scope),
      description: descriptionOf(alert, scope),
      ...(folder === undefined ? {} : { runbook_url: `${folder}/${alert.name}.md` }),
    },
  }));
}

/** Returns the content of a rules file for these kinds of processes, of any number of ensembles. */
export function buildRulesFile(
  sources: readonly AlertSource[],
  { expectsTargets = false } = {},
): object {
  const groups = sources.map((source) => ({
    name: `ensemble-${source}s`,
    rules: buildRules(source, { ...plainScope(source), expectsTargets }),
  }));
  return { groups };
}

function expressionOf({ expression, firesWithout }: Alert, scope: Scope): string {
  // Pods that are gone leave no target behind, unlike the addresses in a scrape configuration.
  const hasAbsence = firesWithout !== undefined && scope.expectsTargets;
  const whole = hasAbsence ? `(${expression}) or 0 * absent(${firesWithout}{$scope})` : expression;
  return formatExpression(whole, scope);
}

function summaryOf({ summary }: Alert, { ensemble, memberLabel }: Scope): string {
  const name = ensemble === null ? label("ensemble") : `${ensemble.namespace}/${ensemble.name}`;
  return summary.replaceAll("$ensemble", name).replaceAll("$member", label(memberLabel));
}

function descriptionOf(alert: Alert, { ensemble }: Scope): string {
  const place = ensemble === null && alert.source !== "operator" ? "machine" : "kubernetes";
  const [first] = stepsAt(alert.diagnosis, place);
  const values = {
    NS: ensemble?.namespace ?? label("namespace"),
    NAME: ensemble?.name,
    POD: label("pod"),
    ARCHIVER: label("instance"),
  };
  const commands = (first?.[place] ?? []).map((command) =>
    fillVariables(command.replace(" $ACCESS", ""), values).replace(
      " -s $SERVERS",
      () => SERVERS_FLAG,
    ),
  );
  const name = ensemble === null ? "" : ` --kubernetes ${ensemble.namespace}/${ensemble.name}`;
  const flags = place === "machine" ? SERVERS_FLAG : `${name}${POD_FLAG}`;
  return [
    alert.impact,
    `First step: ${first?.text ?? ""}`,
    ...commands.map((command) => `  ${command}`),
    `Runbook: ensemble runbook ${alert.name}${flags}`,
  ].join("\n");
}

/** Templates of flags that are left out if the alert lacks the label. */
const SERVERS_FLAG = "{{ with $labels.servers }} -s {{ . }}{{ end }}";
const POD_FLAG = "{{ with $labels.pod }} --pod {{ . }}{{ end }}";

function label(name: string): string {
  return `{{ $labels.${name} }}`;
}
