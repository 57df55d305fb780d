/** The metrics of an archiver for Prometheus. `docs/reference/metrics.md` explains them. */
import { Counter, Registry, collectDefaultMetrics } from "prom-client";
import { addGauge } from "../../system/http/index.ts";
import { zxidCounter, zxidEpoch } from "../../wire/index.ts";
import type { ArchiverStatus } from "./archiver-status.ts";

/** Creates a registry that reads the status on each request. */
export function createArchiverRegistry(status: ArchiverStatus): Registry {
  const registry = new Registry();
  const gauge = (name: string, help: string, read: () => number | null): void => {
    addGauge(registry, `ensemble_backup_${name}`, help, read);
  };
  const seconds = (timeMs: number | null | undefined): number | null =>
    timeMs === null || timeMs === undefined ? null : timeMs / 1000;

  gauge("following", "1 while the archiver is streaming from the ensemble", () => {
    return Number(status.isFollowing);
  });
  gauge("write_failing", "1 while the store does not take the buffered transactions", () => {
    return Number(status.isWriteFailing);
  });
  gauge("lag_seconds", "Time since the archive was last known to be complete", () => {
    return status.lagSeconds;
  });
  gauge("last_zxid", "Zxid of the newest archived transaction; rounded above 2^53", () =>
    status.end === null ? null : Number(status.end.zxid),
  );
  gauge("last_zxid_epoch", "Epoch of the newest archived zxid", () =>
    status.end === null ? null : zxidEpoch(status.end.zxid),
  );
  gauge("last_zxid_counter", "Counter of the newest archived zxid", () =>
    status.end === null ? null : zxidCounter(status.end.zxid),
  );
  gauge("last_transaction_timestamp_seconds", "Time of the newest archived transaction", () =>
    seconds(status.end?.timeMs),
  );
  gauge("last_base_timestamp_seconds", "Time of the newest base backup", () =>
    seconds(status.base?.timeMs),
  );
  gauge("last_drill_timestamp_seconds", "Time of the last successful restore test", () =>
    seconds(status.verifiedMs),
  );
  gauge("drill_age_seconds", "Time since a restore test last passed, or since startup", () => {
    return status.drillAgeSeconds;
  });
  gauge("gaps", "Gaps in the recovery window", () => status.gapCount);
  new Counter({
    name: "ensemble_backup_failures_total",
    help: "Failures by task",
    labelNames: ["task"],
    registers: [registry],
    collect() {
      this.reset();
      for (const [task, count] of Object.entries(status.failures)) this.inc({ task }, count);
    },
  });
  collectDefaultMetrics({ register: registry });
  return registry;
}
