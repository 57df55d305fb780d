/** The two ways in which Prometheus gets the rules: the shipped file, and the operator's objects. */
import { readFileSync } from "node:fs";
import { load } from "js-yaml";
import type { AlertSource } from "../../../../src/monitoring/alert.ts";
import type { ScheduleSpec } from "../../../../src/operator/api/backup-schemas.ts";
import { buildArchiverMonitoring } from "../../../../src/operator/desired/backup-monitoring.ts";
import { buildPrometheusRule } from "../../../../src/operator/index.ts";
import { ownerWith } from "../../../operator/desired/support/owner.ts";

export type Labels = Readonly<Record<string, string>>;

export interface Setup {
  readonly name: "plain" | "kubernetes";
  /** Returns the text of the rules file. */
  rules(source: AlertSource): string;
  /** Returns the labels that Prometheus gives all targets of an ensemble. */
  shared(source: AlertSource, ensemble: string): Labels;
  /** Returns the further labels of one target. */
  own(source: AlertSource, ensemble: string, id: number): Labels;
}

const plain: Setup = {
  name: "plain",
  rules: () => readFileSync("manifests/monitoring/alerts.yml", "utf8"),
  shared: (_, ensemble) => ({ ensemble, servers: `${ensemble}:2181` }),
  own: (source, ensemble, id) => ({
    job: source === "member" ? "ensemble" : `ensemble-${source}`,
    instance: `${ensemble}${id}:7000`,
  }),
};

const kubernetes: Setup = {
  name: "kubernetes",
  rules: (source) => JSON.stringify(operatorRules(source)),
  shared: (source, ensemble) => ({
    namespace: "prod",
    service: `${ensemble}-${source === "member" ? "members" : source}`,
  }),
  own: (_, ensemble, id) => ({ instance: `${ensemble}${id}:7000`, pod: `${ensemble}-${id - 1}` }),
};

export const SETUPS = [plain, kubernetes];

/** Returns the spec of the PrometheusRule for the Ensemble `prod/demo`. */
function operatorRules(source: AlertSource): unknown {
  if (source === "operator") {
    // The chart's template narrows the rules to its release in this way.
    const text = readFileSync("charts/ensemble-operator/rules/operator.yaml", "utf8");
    const own = '{namespace="prod",service="demo-operator",';
    return load(text.replaceAll("{controller=", `${own}controller=`));
  }
  const owner = ownerWith({ metrics: { rules: { enabled: true } } });
  if (source === "member") return buildPrometheusRule(owner)!.spec;
  const spec = { ensemble: "demo", suspended: false } as ScheduleSpec;
  const schedule = {
    kind: "EnsembleBackupSchedule",
    namespace: "prod",
    name: "demo",
    uid: "1",
    spec,
  };
  return buildArchiverMonitoring(schedule, owner.ensemble)
    .map(({ manifest }) => manifest as { kind: string; spec: unknown })
    .find(({ kind }) => kind === "PrometheusRule")!.spec;
}
