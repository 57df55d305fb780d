/** Lets idle ensembles take turns, so that the rate of reconciles does not grow with the fleet. */
import { hashText } from "../../base/index.ts";

/** A controller reconciles one idle ensemble in this time, which bounds its CPU time. */
const TURN_MS = 2000;

/** Returns the time until the next turn of a key, which has one in each round of the fleet. */
export function msUntilTurn(key: string, fleetSize: number, nowMs: number): number {
  const roundMs = Math.max(1, fleetSize) * TURN_MS;
  // Similar keys differ little in the high bits of their hashes, but much in the remainders.
  const offsetMs = Number(BigInt(`0x${hashText(key)}`) % BigInt(roundMs));
  return roundMs - ((nowMs + offsetMs) % roundMs);
}
