/** The metrics of the process and of Node.js (`exportJvmInfo`), which prom-client collects. */
import { Gauge, Registry, collectDefaultMetrics } from "prom-client";
import { mapInSteps, type Steps } from "../../base/index.ts";
import type { StepRunner } from "../steps/index.ts";
import { readFileDescriptors } from "./file-descriptors.ts";
import { registerRuntimeMetrics } from "./runtime-metrics.ts";

export class ProcessMetrics {
  readonly #registry = new Registry();
  /** Undefined except on Linux. */
  readonly #openFiles: Gauge | undefined;

  constructor() {
    collectDefaultMetrics({ register: this.#registry });
    registerRuntimeMetrics(this.#registry);
    const openFiles = this.#registry.getSingleMetric("process_open_fds");
    // Its own collector lists all descriptors at once.
    if (openFiles instanceof Gauge) {
      this.#openFiles = Object.assign(openFiles, { collect: undefined });
    }
  }

  /** Returns the text of each metric. One that fails, as for lack of a descriptor, is left out. */
  async read(steps: StepRunner): Promise<string[]> {
    const texts = await Promise.all(await steps.run(this.#collect()));
    return texts.filter((text) => text !== null);
  }

  *#collect(): Steps<Promise<string | null>[]> {
    const files = yield* readFileDescriptors();
    // One descriptor was open only for the count.
    if (files !== null) this.#openFiles?.set(files.open - 1);
    return yield* mapInSteps(this.#registry.getMetricsAsArray(), ({ name }) =>
      this.#registry.getSingleMetricAsString(name).catch(() => null),
    );
  }
}
