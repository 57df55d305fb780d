/** Connects the recorder of samples and events to the parts of a server that has read its disk. */
import type { Summary } from "../base/index.ts";
import type { ServerFacts } from "./admin/index.ts";
import type { Readiness } from "./admin/readiness.ts";
import { HealthWatch, VitalsReader } from "./health/index.ts";
import { HistoryRecorder } from "./history/index.ts";

/** These causes belong to each election, which has its own events. */
const ORDINARY = ["looking-for-leader", "synchronising", "not-accepting-clients", "not-serving"];

/** Starts the recorder and returns it. */
export function recordHistory(
  facts: ServerFacts,
  readiness: Readiness,
  syncMs: Summary,
): HistoryRecorder {
  const { clock, samples, events, settings, clients } = facts;
  const { requestTimes } = clients.metrics;
  settings.onChange(({ applied, awaitingRestart }) => {
    events.add({ kind: "settings", applied, awaiting_restart: awaitingRestart });
  });
  const read = () => ({
    isServing: facts.mode !== null,
    requests: requestTimes.countWithoutPings(),
    outstanding: facts.outstandingCount,
    writeMs: requestTimes.updates(),
    syncCount: syncMs.count,
    syncSumMs: syncMs.sum,
    slowSyncs: facts.slowSyncCount,
    expiredSessions: clients.metrics.sessionsExpired,
    problems: readiness.causes().flatMap(({ code }) => (ORDINARY.includes(code) ? [] : code)),
    members: facts.members,
  });
  const health = watchHealth(facts);
  facts.health = health;
  const recorded = (): void => void health.tick();
  const recorder = new HistoryRecorder({ clock, samples, events, read, recorded });
  recorder.start();
  return recorder;
}

function watchHealth(facts: ServerFacts): HealthWatch {
  const { clock, replica } = facts;
  const reader = new VitalsReader({
    clock,
    sources: facts.metrics.sources,
    steps: facts.steps,
    hasDiverged: () => replica.hasDiverged,
    isDiskStalled: () => replica.isDiskStalled,
  });
  return new HealthWatch(reader, clock);
}
