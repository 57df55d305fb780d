/** Defines the commands of `kubectl ensemble` that change nothing. */
import { Option } from "commander";
import { addConsoleOptions } from "../console/console-options.ts";
import { addDoctorOptions } from "../doctor/doctor-options.ts";
import { addAccessOptions } from "../shared/access/access-options.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import type { Define } from "./define-command.ts";

export function defineReadCommands(define: Define): void {
  const status = define({
    name: "status",
    group: "Inspect:",
    summary: "show an Ensemble's health and suggest next steps",
    details: "Exit code: 0 healthy, 1 degraded, 4 down.",
    examples: [
      ["", "Check the only Ensemble in the namespace"],
      ["three -n prod -w", "Follow an upgrade or a repair"],
    ],
    load: async () => (await import("./run-status.ts")).runStatus,
  }).option("-w, --watch", "watch for changes");
  addAccessOptions(addOutputOptions(status));
  const list = define({
    name: "list",
    group: "Inspect:",
    summary: "show each Ensemble's version, health and upgrade",
    details: "It reads the statuses that the operator has written, and asks no member.",
    isForAll: true,
    examples: [["-A", "Follow an upgrade of the whole fleet"]],
    load: async () => (await import("./run-list.ts")).runList,
  }).option("-A, --all-namespaces", "list the Ensembles of all namespaces");
  addOutputOptions(list);
  defineConsole(define);
  const doctor = define({
    name: "doctor",
    group: "Inspect:",
    summary: "find misconfigurations and suggest fixes",
    examples: [["three --verbose", "Also list the checks that have passed"]],
    load: async () => (await import("./run-doctor.ts")).runDoctor,
  });
  addAccessOptions(addDoctorOptions(doctor));
  const top = define({
    name: "top",
    group: "Inspect:",
    summary: "show the busiest paths and clients",
    details: "Keys: p paths, c clients, q quit.",
    examples: [["three", "Watch the load of all members"]],
    load: async () => (await import("./run-top.ts")).runTop,
  }).option("--once", "print a one-second sample and exit");
  addAccessOptions(addOutputOptions(top));
  defineLogs(define);
  const report = define({
    name: "report",
    group: "Inspect:",
    summary: "collect a support bundle with objects, events, logs, checks and metrics",
    details: "Excludes znode data and secrets. Lists anything you lack permission to read.",
    examples: [["three -o three.tar.gz", "Write a support bundle"]],
    load: async () => (await import("./run-report.ts")).runReport,
  })
    .option("-o, --output <file>", "the new archive (default: NAME-report-TIME.tar.gz)")
    .option("--since <time>", "include log lines since this time or duration", "24h");
  addAccessOptions(addOutputOptions(report));
}

function defineConsole(define: Define): void {
  const command = define({
    name: "console",
    group: "Inspect:",
    summary: "run the web console, until Ctrl-C",
    details: "It uses the chart's console if it can, and otherwise runs one on this machine.",
    examples: [
      ["three -n prod", "Print the address to open"],
      ["three --read-only", "Browse without write access"],
    ],
    load: async () => (await import("./run-console.ts")).runConsole,
  }).option("--local", "run the console locally, even if the chart provides one");
  addAccessOptions(addConsoleOptions(command));
}

function defineLogs(define: Define): void {
  const logs = define({
    name: "logs",
    group: "Inspect:",
    summary: "print the logs of all members, merged by timestamp",
    examples: [
      ["three --since 10m --level warn", "See what went wrong"],
      ["three -f --tail 0", "Follow new lines, across restarts"],
    ],
    load: async () => (await import("./run-logs.ts")).runLogs,
  })
    .option("--since <time>", "only newer lines: 10m, 2h or 2026-12-18T14:00Z")
    .option("--tail <count>", "only the last lines of each member")
    .addOption(
      new Option("--level <level>", "only lines of this level or above")
        .choices(["debug", "info", "warn", "error"])
        .default("debug"),
    )
    .option("-f, --follow", "keep printing new lines")
    .addOption(
      new Option("-p, --previous", "the logs before the last restart").conflicts("follow"),
    );
  addOutputOptions(logs);
}
