/** Finds out whether the other members of a stopped server's ensemble serve. */
import { setTimeout as delay } from "node:timers/promises";
import type { ServerReport } from "../../admin/index.ts";
import { formatHost, isLoopback, isWildcard } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { peekVolume } from "../../storage/index.ts";
import type { ServerSpec } from "../../wire/index.ts";
import { askOwnServer, ownPortOf, type OwnPort } from "./ask-own-server.ts";

const RESPONSE_TIMEOUT_MS = 3000;
const SECOND_TRY_MS = 500;

/**
 * - `serving`: it is a leader, or has one.
 * - `electing`: it has no leader yet, or is read-only, and its disk counts for a quorum.
 * - `silent`: its election port is open, but its client port is unknown, slow, or rejects us.
 *   A proxy or another program at its address looks the same.
 * - `unreachable`: its machine is down, or partitioned from this one.
 * - `idle`: it is stopped, its disk counts for no quorum, or another ensemble has its address.
 */
type State = "serving" | "electing" | "silent" | "unreachable" | "idle";

export interface OtherMember {
  readonly sid: bigint;
  readonly state: State;
  /** The host and port that showed the state; null if none is open. */
  readonly address: string | null;
}

/** Returns those `members` that are not the server of `config`, by their state. */
export async function surveyOthers(
  config: ServerConfig,
  members: readonly ServerSpec[],
): Promise<Partial<Record<State, OtherMember[]>>> {
  const others = config.replicated ? members.filter(({ sid }) => sid !== config.myId) : [];
  const ensembleId = await ensembleIdOf(config);
  const found = await Promise.all(
    others.map(async (other) => {
      const first = await examine(config, ensembleId, other);
      if (first.state !== "silent") return first;
      // A slow member may answer now, and a restore opens its election port only for a moment.
      await delay(SECOND_TRY_MS);
      return examine(config, ensembleId, other);
    }),
  );
  return Object.groupBy(found, ({ state }) => state);
}

export function formatSids(members: readonly OtherMember[]): string {
  return members.map(({ sid }) => sid).join(", ");
}

/** Returns null if the identity is not certain. A restore also runs on a damaged disk. */
async function ensembleIdOf(config: ServerConfig): Promise<string | null> {
  const volume = await peekVolume(config).catch(() => null);
  return config.ensembleId ?? (volume?.isIdSettled === true ? volume.ensembleId : null);
}

async function examine(
  config: ServerConfig,
  ensembleId: string | null,
  other: ServerSpec,
): Promise<OtherMember> {
  const { sid, addresses } = other;
  const port = clientPortOf(config, other);
  const answer = port === null ? null : await askOwnServer(config, port, RESPONSE_TIMEOUT_MS);
  if (port !== null && answer?.ok === true) {
    const address = `${formatHost(port.host)}:${port.port}`;
    const isForeign = ensembleId !== null && ![null, ensembleId].includes(answer.value.ensembleId);
    if (!isForeign) return { sid, state: stateOf(answer.value), address };
    // If the client port is a guess, the member may run beside the other ensemble.
    const isGiven = (other.clientAddress ?? other.secureClientAddress) !== undefined;
    if (isGiven) return { sid, state: "idle", address };
  }
  const { probePort } = await import("../../server/index.ts");
  const probes = addresses.map(({ host, electionPort }) => probePort(host, electionPort));
  const ports = await Promise.all(probes);
  const open = addresses.find((_, index) => ports[index] === "open");
  if (open !== undefined) {
    return { sid, state: "silent", address: `${formatHost(open.host)}:${open.electionPort}` };
  }
  return { sid, state: ports.includes("refused") ? "idle" : "unreachable", address: null };
}

/** ZooKeeper reports no state of its disk, and votes with any. */
function stateOf({ mode, volumeState }: ServerReport): State {
  if (mode !== null && mode !== "read-only") return "serving";
  return (volumeState ?? "complete") === "complete" ? "electing" : "idle";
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
