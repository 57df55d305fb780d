/** Computes how near an ensemble is to losing its quorum, also with groups and weights. */
import { isMajority } from "../../base/index.ts";
import { participantsOf, type QuorumConfig } from "../../wire/index.ts";

/** A voter, and whether it counts for a quorum now. */
export interface Vote {
  readonly id: number | null;
  readonly isUp: boolean;
}

/** Returns the ids of the voters; none if the members are not known. */
export function votersOf(config: QuorumConfig | null | undefined): number[] {
  return config ? participantsOf(config).map(({ sid }) => Number(sid)) : [];
}

/**
 * Returns the fewest failures of voters that end the quorum; 0 if there is none. A quorum is more
 * than half of the weight in more than half of the groups. Without groups, all voters form one.
 */
export function failuresToStop(votes: readonly Vote[], config: QuorumConfig | null): number {
  const listed = [...(config?.groups.values() ?? [])].map((sids) =>
    votes.filter(({ id }) => sids.some((sid) => Number(sid) === id)),
  );
  const weights = new Map(
    [...(config?.weights ?? [])].map(([sid, weight]) => [Number(sid), weight]),
  );
  const weightOf = ({ id }: Vote): number => Number(weights.get(id ?? -1) ?? 1n);
  const costs = (listed.length === 0 ? [votes] : listed)
    .filter((group) => group.some((vote) => weightOf(vote) > 0))
    .map((group) => failuresToLose(group, weightOf))
    .sort((left, right) => left - right);
  return sum(costs.filter((_, lost) => isMajority(costs.length - lost, costs.length)));
}

/** Returns the fewest failures after which a group has at most half of its weight. */
function failuresToLose(group: readonly Vote[], weightOf: (vote: Vote) => number): number {
  const total = sum(group.map(weightOf));
  const up = group.filter(({ isUp }) => isUp).map(weightOf);
  up.sort((left, right) => right - left);
  let failures = 0;
  while (isMajority(sum(up.slice(failures)), total)) failures += 1;
  return failures;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
