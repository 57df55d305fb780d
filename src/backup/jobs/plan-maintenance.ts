/** Decides how an archiver gets its new base backups: by restore tests, or from the ensemble. */
import { createBase } from "../archiver/archiver.ts";
import type { ArchiverOptions } from "../archiver/join-history.ts";
import type { StoreKeys } from "../stores/open-store.ts";
import type { MaintenanceOptions } from "../maintenance/maintenance.ts";
import { drillInWorker } from "./drill-in-worker.ts";

/** A restore test may stall for so long. A base backup from the ensemble is then taken instead. */
const DRILL_MS_MAX = 3_600_000;

export interface MaintenanceSpec extends Pick<
  MaintenanceOptions,
  "schedule" | "baseAfter" | "retention"
> {
  /** The location of the archive, which a restore test opens for itself. */
  readonly archive: string;
  readonly keys: Required<StoreKeys>;
  /** A second source, for base backups taken while the archiver is streaming. */
  readonly source: ArchiverOptions["source"];
}

export function planMaintenance(
  archiver: ArchiverOptions,
  order: MaintenanceSpec,
): MaintenanceOptions {
  const { store, clock } = archiver;
  const { archive, keys, source, ...times } = order;
  // With public keys alone, an archiver cannot read what it has written.
  const mayDrill = keys.recipient.length === 0 || keys.identity.length > 0;
  const drill: MaintenanceOptions["drill"] = (what, signal) =>
    drillInWorker({ archive, keys, ...what, nowMs: clock.wallMs() }, DRILL_MS_MAX, signal);
  return {
    ...times,
    store,
    clock,
    drill: mayDrill ? drill : null,
    createBase: (signal) => createBase({ ...archiver, source }, 0, signal),
  };
}
