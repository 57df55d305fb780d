/** The static faults: connections to or from a voter that fail for as long as a run lasts. */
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
}

export const cells: readonly StaticFault[] = PORTS.flatMap((port) =>
  DIRECTIONS.flatMap((direction) =>
    FAILURES.flatMap((failure) =>
      [3, 5].flatMap((voters) =>
        VICTIMS.slice(0, voters).map((victim) => ({ port, direction, failure, victim, voters })),
      ),
    ),
  ),
);

export function nameOf({ port, direction, failure, victim, voters }: StaticFault): string {
  return [port, direction, failure, victim, voters].join("/");
}

export function cellNamed(name: string): StaticFault {
  return cells.find((cell) => nameOf(cell) === name)!;
}
