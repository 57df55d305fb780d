/** Finds out whether the other members of a stopped server's ensemble serve. */
import { setTimeout as delay } from "node:timers/promises";
import { isLoopback, isWildcard } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import type { ServerSpec } from "../../wire/index.ts";
import { askOwnServer, ownPortOf, type OwnPort } from "./ask-own-server.ts";

const RESPONSE_TIMEOUT_MS = 3000;
const SECOND_TRY_MS = 500;

/**
 * - `serving`: it is a leader, or has one.
 * - `running`: its election port is open, but its client port is unknown, slow, or rejects us.
 * - `unreachable`: its machine is down, or partitioned from this one.
 * - `idle`: it is stopped, or has no leader.
 */
type State = "serving" | "running" | "unreachable" | "idle";

/** Returns the ids of those `members` that are not the server of `config`, by their state. */
export async function surveyOthers(
  config: ServerConfig,
  members: readonly ServerSpec[],
): Promise<Partial<Record<State, bigint[]>>> {
  const others = config.replicated ? members.filter(({ sid }) => sid !== config.myId) : [];
  const states = await Promise.all(
    others.map(async (other) => {
      const state = await stateOf(config, other);
      if (state !== "running") return state;
      // A slow member may answer now, and a restore opens its election port only for a moment.
      await delay(SECOND_TRY_MS);
      return stateOf(config, other);
    }),
  );
  const ids = others.map(({ sid }) => sid);
  return Object.groupBy(ids, (_, index) => states[index]!);
}

async function stateOf(config: ServerConfig, other: ServerSpec): Promise<State> {
  const port = clientPortOf(config, other);
  const answer = port === null ? null : await askOwnServer(config, port, RESPONSE_TIMEOUT_MS);
  if (answer?.ok === true) {
    return [null, "read-only"].includes(answer.value.mode) ? "idle" : "serving";
  }
  const { probePort } = await import("../../server/index.ts");
  const probes = other.addresses.map(({ host, electionPort }) => probePort(host, electionPort));
  const ports = await Promise.all(probes);
  if (ports.includes("open")) return "running";
  return ports.includes("refused") ? "idle" : "unreachable";
}

/** A member whose line has no client port is likely to have the same one as this member. */
function clientPortOf(config: ServerConfig, other: ServerSpec): OwnPort | null {
  const { clientAddress, secureClientAddress, addresses } = other;
  const given = clientAddress ?? secureClientAddress;
  const isNamed = given !== undefined && !isWildcard(given.host) && !isLoopback(given.host);
  const host = isNamed ? given.host : addresses[0]?.host;
  if (host === undefined) return null;
  const hasTls = clientAddress === undefined || config.isClientTlsRequired;
  if (given !== undefined) return { host, port: given.port, hasTls };
  const own = ownPortOf(config);
  return own && { ...own, host };
}
