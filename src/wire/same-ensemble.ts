/**
 * Decides whether a discovered address leads to the ensemble that the user named. An address that a
 * server reports may lead elsewhere from the caller's machine: consider tunnels and short names.
 */
import { isWildcard } from "../base/index.ts";
import { parseStanding, type Standing } from "./branch.ts";
import type { QuorumConfig } from "./quorum-config.ts";
import { WireError } from "./wire-error.ts";

/** What a server reports about its ensemble. ZooKeeper has only the configuration. */
export interface Evidence {
  readonly ensembleId: string | null;
  readonly historyId: string | null;
  readonly standing?: Standing | null;
  readonly config?: QuorumConfig | null;
}

/** `unproven` includes a restored history, which may be a member's or a clone's. */
export type EnsembleMatch = "same" | "unproven" | "other";

export function matchEnsemble(named: Evidence, found: Evidence): EnsembleMatch {
  const hasIds = named.ensembleId !== null && found.ensembleId !== null;
  if (hasIds && named.ensembleId !== found.ensembleId) return "other";
  if (named.historyId !== null && named.historyId === found.historyId) return "same";
  if (hasBindingName(named) && hasBindingName(found)) {
    const isRelated = hasIds || lineage(named).some((name) => lineage(found).includes(name));
    return isRelated ? "unproven" : "other";
  }
  if (hasIds) return "same";
  if (!named.config || !found.config) return "unproven";
  return sharesMember(named.config, found.config) ? "same" : "other";
}

/** In a quorum with ZooKeeper, members without a branch record may have different names. */
function hasBindingName({ historyId, standing }: Evidence): boolean {
  return historyId !== null && (!standing || standing.branch !== undefined);
}

function lineage({ historyId, standing }: Evidence): string[] {
  const { history, replaces = [] } = standing?.branch?.origin ?? {};
  return [historyId, history, ...replaces].flatMap((name) => name ?? []);
}

/** Whether two configurations have a server in common. */
export function sharesMember(left: QuorumConfig, right: QuorumConfig): boolean {
  if (left === right) return true;
  const peersOf = ({ servers }: QuorumConfig): string[] =>
    [...servers.values()].flatMap(({ sid, addresses }) =>
      addresses
        .filter(({ host }) => !isWildcard(host))
        .map(({ host, quorumPort }) => `${sid} ${host} ${quorumPort}`),
    );
  const peers = new Set(peersOf(left));
  return peersOf(right).some((peer) => peers.has(peer));
}

/** Reads the ids in a response to `srvr more`. */
export function parseEvidence(text: string): Required<Omit<Evidence, "config">> {
  const one = (name: string) => new RegExp(`^${name}: (.*)$`, "mu").exec(text)?.[1] ?? null;
  const branch = one("Branch");
  const standing = branch === null ? null : readStanding(branch);
  return { ensembleId: one("Ensemble id"), historyId: one("History id"), standing };
}

/** Returns null unless the text is a standing. */
export function readStanding(text: string): Standing | null {
  try {
    return parseStanding(text);
  } catch (error) {
    if (error instanceof WireError) return null;
    throw error;
  }
}
