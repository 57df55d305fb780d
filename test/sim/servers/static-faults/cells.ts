/** The static faults: connections to or from a voter that fail for as long as a run lasts. */
import { seededRandom } from "../../../../src/base/index.ts";
import type { DialFailure } from "../../machine/tcp.ts";

const PORTS = ["quorum", "election", "both"] as const;
/** Of the connections, as the victim sees them. */
const DIRECTIONS = ["inbound", "outbound", "both"] as const;
const FAILURES = ["refused", "dropped", "unresolvable"] as const;
/** Each victim would win the next election. The last two need five voters. */
const VICTIMS = [
  "highest-id",
  "longest-log",
  "former-leader",
  "two-highest-ids",
  "highest-id-beside-a-dead-voter",
] as const;

export interface StaticFault {
  readonly port: (typeof PORTS)[number];
  readonly direction: (typeof DIRECTIONS)[number];
  readonly failure: DialFailure;
  readonly victim: (typeof VICTIMS)[number];
  readonly voters: number;
  /** If set, only these connections of the victims fail, each as `FROM>TO:PORT`. */
  readonly map?: { readonly seed: number; readonly failing: readonly string[] };
}

const uniform: readonly StaticFault[] = PORTS.flatMap((port) =>
  DIRECTIONS.flatMap((direction) =>
    FAILURES.flatMap((failure) =>
      [3, 5].flatMap((voters) =>
        VICTIMS.slice(0, voters).map((victim) => ({ port, direction, failure, victim, voters })),
      ),
    ),
  ),
);

export function victimsOf({ victim, voters, map }: StaticFault): readonly number[] {
  if (victim === "former-leader") return [1];
  if (victim === "longest-log") return map !== undefined && voters === 5 ? [2, 5] : [2];
  return victim === "two-highest-ids" ? [voters - 1, voters] : [voters];
}

/** Returns random faults that differ by peer, at as many voters as a quorum can spare. */
function byPeer(seed: number): StaticFault {
  const random = seededRandom(seed);
  const voters = seed % 3 === 0 ? 3 : 5;
  const highest = voters === 3 ? "highest-id" : "two-highest-ids";
  const failing: string[] = [];
  const cell: StaticFault = {
    port: "both",
    direction: "both",
    failure: seed % 4 === 0 ? "dropped" : "refused",
    victim: random.next() < 0.5 ? "longest-log" : highest,
    voters,
    map: { seed, failing },
  };
  const chances = Object.entries({ 2888: 0.7, 3888: 0.8 * random.next() });
  const sids = Array.from({ length: voters }, (_, index) => index + 1);
  for (const ends of sids.flatMap((from) => sids.map((to) => [from, to]))) {
    if (ends[0] === ends[1] || !victimsOf(cell).some((sid) => ends.includes(sid))) continue;
    for (const [port, chance] of chances)
      if (random.next() < chance) failing.push(`${ends.join(">")}:${port}`);
  }
  return cell;
}

export const cells: readonly StaticFault[] = [
  ...uniform,
  ...Array.from({ length: 120 }, (_, index) => byPeer(index + 1)),
  // Here a healthy voter sees a quorum for another one, which does not see it.
  byPeer(385),
  // Here only server 1 hears the winner, and passes its vote on.
  {
    port: "election",
    direction: "inbound",
    failure: "refused",
    victim: "longest-log",
    voters: 5,
    map: { seed: 0, failing: ["3>2:3888", "4>2:3888", "5>2:3888"] },
  },
];

export function nameOf({ port, direction, failure, victim, voters, map }: StaticFault): string {
  const where = map === undefined ? [port, direction] : ["by-peer", map.seed];
  return [...where, failure, victim, voters].join("/");
}

export function cellNamed(name: string): StaticFault {
  return cells.find((cell) => nameOf(cell) === name)!;
}
