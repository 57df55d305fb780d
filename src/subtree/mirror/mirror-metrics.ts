/** The metrics of a mirror for Prometheus. `docs/operate/mirror.md` explains them. */
import { Counter, Gauge, Registry, collectDefaultMetrics } from "prom-client";
import { addGauge } from "../../system/http/index.ts";
import { phases, type MirrorStatus } from "./mirror-status.ts";

/** Creates a registry that reads the status on each request. */
export function createMirrorRegistry(status: MirrorStatus): Registry {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  addGauge(registry, "ensemble_mirror_lag_seconds", "Upper bound on the replication lag", () => {
    return status.report().lagSeconds;
  });
  addGauge(registry, "ensemble_mirror_problems", "Znodes that cannot be replicated", () => {
    return status.report().problemCount;
  });
  new Gauge({
    name: "ensemble_mirror_phase",
    help: "1 for the phase that this process is in",
    labelNames: ["phase"],
    registers: [registry],
    collect() {
      for (const phase of phases) this.set({ phase }, Number(phase === status.report().phase));
    },
  });
  new Counter({
    name: "ensemble_mirror_writes_total",
    help: "Znode writes at the target",
    labelNames: ["kind"],
    registers: [registry],
    collect() {
      this.reset();
      for (const [kind, count] of Object.entries({ ...status.counts })) this.inc({ kind }, count);
    },
  });
  return registry;
}
