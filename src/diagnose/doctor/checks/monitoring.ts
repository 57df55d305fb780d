/** Finds disabled four-letter words and unreachable metrics endpoints. */
import { isLoopback } from "../../../base/index.ts";
import { parseFourLetterWords } from "../../../config/index.ts";
import { given, warning, type Check, type Outcome } from "../check.ts";
import type { ServerFacts, Settings, Subject } from "../facts.ts";
import { isLoopbackOnly, metricsEndpointOf, textOf } from "../settings.ts";

/** The words that health checks and collectors of metrics send. */
export const MONITORING_WORDS: readonly string[] = ["ruok", "mntr"];

export const monitoring: Check = {
  name: "monitoring",
  passMessage: "health checks and metrics collectors can query the servers",
  run: ({ file, servers }) => [
    ...(file === null ? [] : evaluateFile(file)),
    ...servers.flatMap(evaluateServer),
  ],
};

function evaluateFile(file: Subject): Outcome[] {
  return given(file, file.settings, (settings) => {
    const words = parseFourLetterWords(settings.texts.get("4lw.commands.whitelist") ?? null, false);
    const refused = MONITORING_WORDS.filter((word) => !words.has(word));
    return [...evaluateWords(file, refused), ...evaluateMetrics(file, settings, null)];
  });
}

function evaluateServer(server: ServerFacts): Outcome[] {
  return [
    ...given(server, server.refusedWords, (refused) => evaluateWords(server, refused)),
    ...given(server, server.settings, (settings) =>
      evaluateMetrics(server, settings, server.closedMetricsPort),
    ),
  ];
}

function evaluateWords(subject: Subject, refused: readonly string[]): Outcome[] {
  const list = MONITORING_WORDS.filter((word) => refused.includes(word)).join(", ");
  if (list === "") return [];
  const problem = `Four-letter words needed for monitoring are disabled: ${list}`;
  return [warning(subject, problem, `Add ${list} to 4lw.commands.whitelist`)];
}

function evaluateMetrics(
  subject: Subject,
  settings: Settings,
  closedPort: number | null,
): Outcome[] {
  if (textOf(settings, "metricsProvider.className").endsWith("NullMetricsProvider")) {
    const fix = "Remove metricsProvider.className, or name the PrometheusMetricsProvider";
    return [warning(subject, "Metrics are off (NullMetricsProvider)", fix)];
  }
  const endpoint = metricsEndpointOf(settings);
  if (endpoint === null) return [];
  if (isLoopback(endpoint.host) && !isLoopbackOnly(subject)) {
    const problem = `Metrics are served at ${endpoint.host} only: other machines cannot read them`;
    return [warning(subject, problem, "Set metricsProvider.httpHost=0.0.0.0")];
  }
  if (closedPort === null) return [];
  const problem = `The Prometheus port ${closedPort} is unreachable from here`;
  return [warning(subject, problem, "Check that the firewall lets Prometheus through")];
}
