/**
 * The values of `mntr` and of the admin command `monitor`: version and state of the server, then
 * its metrics in the format of the configured provider. Numbers that are floating-point in Java are
 * `Double` here, so that they are printed as such.
 */
import { forEachInSteps, type Steps } from "../../base/index.ts";
import type { CallerRights } from "./caller-rights.ts";
import { Double } from "./java-text.ts";
import { VERSION_TEXT, type MonitorValue, type ServerFacts } from "./server-facts.ts";

export type MonitorValues = Map<string, MonitorValue[1]>;

/** Returns all values of a server that serves clients; the version and the state come first. */
export function monitorValues(facts: ServerFacts, rights: CallerRights): Steps<MonitorValues> {
  // The state is read at once, because the server may stop serving before the first step.
  const values: MonitorValue[] = [
    ["version", VERSION_TEXT],
    ["server_state", facts.mode ?? "unknown"],
    ...quorumState(facts),
  ];
  if (facts.adminPort !== null) values.push(["ensemble_admin_port", facts.adminPort]);
  return addMetrics(new Map(values), facts, rights);
}

function* addMetrics(
  values: MonitorValues,
  { metrics }: ServerFacts,
  rights: CallerRights,
): Steps<MonitorValues> {
  yield* forEachInSteps(metrics.metricPairs(rights.showPath), ([name, value, isDecimal]) => {
    if (!values.has(name)) values.set(name, isDecimal ? new Double(value) : value);
  });
  return values;
}

/** Returns the state in ZooKeeper's detailed form, such as `leading - broadcast`. */
function peerState(facts: ServerFacts): string {
  const { peer } = facts.replica;
  if (peer.role === "looking") return "looking";
  return `${peer.role} - ${peer.isServing ? "broadcast" : "synchronization"}`;
}

function quorumState(facts: ServerFacts): MonitorValue[] {
  if (!facts.isInQuorum) return [];
  const values: MonitorValue[] = [["peer_state", peerState(facts)]];
  if (facts.mode === "observer") {
    values.push(["observer_master_id", facts.replica.peer.leaderSid ?? -1n]);
  }
  return values;
}
