/** Chooses the epoch of restored data. Clients refuse servers behind what they have seen. */
import { clockEpoch } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";

/** Epochs are stored as int32, and the first leader needs one more. */
const RESTORED_EPOCH_MAX = 0x7ffffffe;

/** Seconds that the clock may be behind a known epoch: recoveries skip some, and clocks differ. */
const CLOCK_LAG_MAX = 3600;

/** Without a usable clock, the margin for elections that the source never saw. */
const EPOCHS_SKIPPED = 1000;

/** Epochs from here on came from the clock. Their step is small, so that it soon passes them. */
const CLOCK_EPOCH_MIN = 2 ** 20;
const STEP = 1024;
const CLOCK_STEP = 8;

export interface ChosenEpoch {
  readonly epoch: number;
  readonly warnings: readonly string[];
}

/**
 * Returns an epoch above `known`, and above those of all earlier restores.
 *
 * @throws BackupError `refused` when no epoch is left.
 */
export function epochByClock(known: number, nowMs: number): ChosenEpoch {
  const clock = clockEpoch(nowMs);
  if (clock !== null && clock + CLOCK_LAG_MAX >= known) {
    return { epoch: Math.max(clock, known + 1), warnings: [] };
  }
  const epoch = checkedEpoch(known + EPOCHS_SKIPPED);
  const fault = clock === null ? "is implausible" : `is behind the known epoch ${known}`;
  const warning =
    `This machine's clock (${new Date(nowMs).toISOString()}) ${fault}, so the epoch is ${epoch}: ` +
    "clients that have seen another restore may need a restart before they can connect";
  return { epoch, warnings: [warning] };
}

/**
 * Returns the next round epoch. A voter that has missed some elections comes to the same one.
 *
 * @throws BackupError `refused` when no epoch is left.
 */
export function stepAbove(epoch: number): number {
  const step = epoch < CLOCK_EPOCH_MIN ? STEP : CLOCK_STEP;
  return checkedEpoch((Math.floor(epoch / step) + 1) * step);
}

/** @throws BackupError `refused` when no leader could follow this epoch with a higher one. */
function checkedEpoch(epoch: number): number {
  if (epoch <= RESTORED_EPOCH_MAX) return epoch;
  throw new BackupError(
    "refused",
    `Cannot restore: it needs epoch ${epoch}, but the maximum is ${RESTORED_EPOCH_MAX}. ` +
      "Use 'ensemble export' and 'ensemble import' to copy the znodes to a new ensemble",
  );
}
