import { numberIn } from "./number-in.ts";

/**
 * The deadline of every wait. It only ends a test that hangs, so it is long enough for a busy
 * machine. Lower ENSEMBLE_DEADLINE_SECONDS to see such a failure sooner.
 */
export const DEADLINE_MS = numberIn("ENSEMBLE_DEADLINE_SECONDS", 300) * 1000;
