/** Prints the list of alerts, or the runbook of one. It connects to nothing. */
import { toDocsCommand, wrongValue, EnsembleError } from "../../base/index.ts";
import {
  alertsByUrgency,
  buildRunbook,
  findAlerts,
  layOutRunbook,
  wrapText,
} from "../../monitoring/index.ts";
import type { Alert, Runbook, RunbookContext } from "../../monitoring/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags, type Paint } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";

export interface RunbookFlags extends OutputFlags {
  readonly server?: string;
  readonly kubernetes?: string;
  readonly pod?: string;
}

type Listed = Pick<Alert, "name" | "severity" | "condition">;

const WIDTH_MAX = 100;

/** @throws EnsembleError `usage` for an unknown alert or a wrong flag. */
export function runRunbook(name: string | undefined, flags: RunbookFlags, deps: CommandDeps): void {
  const output = new Output(flags, deps);
  const context = readContext(flags);
  if (name === undefined) {
    const alerts = alertsByUrgency().map(({ name, severity, condition }) => {
      return { name, severity, condition };
    });
    output.result({ alerts }, formatList);
    if (!output.isJson) output.remark("Next: 'ensemble runbook <alert>', or 'ensemble status'");
    return;
  }
  // A terminal without a size reports 0 columns.
  const { columns = 0 } = deps.stdout;
  const width = columns > 0 ? Math.min(columns, WIDTH_MAX) : WIDTH_MAX;
  output.result(buildRunbook(chooseAlert(name), context), (runbook, paint) =>
    formatRunbook(runbook, paint, width),
  );
}

function chooseAlert(name: string): Alert {
  const found = findAlerts(name);
  const [alert] = found;
  if (alert === undefined) {
    throw new EnsembleError("usage", `No alert is named '${name}': 'ensemble runbook' lists them`);
  }
  if (found.length === 1) return alert;
  const names = found.map((one) => one.name).join(", ");
  throw new EnsembleError("usage", `Several alerts match '${name}': expected one of ${names}`);
}

/** The values go into commands that users paste, so they must be shell-safe. */
function readContext({ server, kubernetes, pod }: RunbookFlags): RunbookContext {
  if (kubernetes === undefined && pod === undefined) {
    if (server === undefined) return {};
    if (!/^[\w.:,[\]/-]+$/u.test(server)) {
      throw wrongValue("--server", server, "addresses such as zk1:2181,zk2:2181");
    }
    const quoted = server.includes("[") ? `'${server}'` : server;
    return { place: "machine", values: { SERVERS: quoted } };
  }
  if (server !== undefined) {
    throw new EnsembleError("usage", "Expected either --server, or --kubernetes and --pod");
  }
  if (kubernetes !== undefined && !/^[a-z0-9-]+\/[a-z0-9.-]+$/u.test(kubernetes)) {
    throw wrongValue("--kubernetes", kubernetes, "a namespace and a name, such as default/three");
  }
  if (pod !== undefined && !/^[a-z0-9.-]+$/u.test(pod)) {
    throw wrongValue("--pod", pod, "the name of a pod, such as three-0");
  }
  const [namespace, name] = kubernetes?.split("/") ?? [];
  return { place: "kubernetes", values: { NS: namespace, NAME: name, POD: pod } };
}

function formatList({ alerts }: { alerts: readonly Listed[] }, paint: Paint): string[] {
  const rows = alerts.map(({ name, severity, condition }) => {
    return [name, paint(severity === "critical" ? "bad" : "warning", severity), condition];
  });
  return formatTable(["ALERT", "SEVERITY", "CONDITION"], rows);
}

function formatRunbook(runbook: Runbook, paint: Paint, width: number): string[] {
  const body = layOutRunbook(runbook, {
    heading: (text) => [paint("strong", text.toUpperCase())],
    text: (text, marker) => wrapText(text, marker, width),
    commands: (lines, indent) =>
      lines.map((line) => {
        return " ".repeat(indent + 2) + paint(line.startsWith("#") ? "weak" : "good", line);
      }),
    page: (name) => `'${toDocsCommand(name)}'`,
  });
  return [paint("strong", runbook.name), ...body];
}
