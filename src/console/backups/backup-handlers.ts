/** Answers the calls of the page Backups, and those for export and import. */
import type { Holdings, backupCalls } from "../api/backups.ts";
import type { importCalls } from "../api/imports.ts";
import type { Handlers } from "../handler.ts";
import type { Site } from "../site.ts";
import { abilityOf, backupsOf, missingIn } from "./abilities.ts";
import type { Backups } from "./backups.ts";
import { exportNodes } from "./export-nodes.ts";
import { compareImport, importNodes } from "./import-nodes.ts";
import { JobQueue } from "./job-queue.ts";

const HOUR_MS = 3_600_000;
/** A description is used for this many times as long as it took: an archive may be huge. */
const REUSE_FACTOR = 3;

/** The last description of the backups, which all users share. */
class SharedHoldings {
  readonly #site: Site;
  #holdings: Promise<Holdings> | undefined;
  #untilMs = 0;

  constructor(site: Site) {
    this.#site = site;
  }

  of(backups: Backups): Promise<Holdings> {
    const { clock } = this.#site.options;
    const startMs = clock.monotonicMs();
    if (this.#holdings !== undefined && startMs < this.#untilMs) return this.#holdings;
    this.#untilMs = Infinity;
    this.#holdings = backups.describe().finally(() => {
      this.#untilMs = startMs + REUSE_FACTOR * (clock.monotonicMs() - startMs);
    });
    return this.#holdings;
  }

  forget(): void {
    this.#holdings = undefined;
  }
}

export const backupHandlers: Handlers<typeof backupCalls & typeof importCalls> = {
  backups: async (_, context) => {
    const backups = await backupsOf(context);
    if (backups === null || "unknown" in backups) return backups;
    const holdings = await context.site.part(SharedHoldings).of(backups);
    return { ...holdings, cannot: missingIn(backups), fullRestore: backups.fullRestore };
  },
  async *backUp(_, context) {
    const { site, caller, signal } = context;
    const backUp = await abilityOf(context, "backUp");
    yield* site.part(JobQueue).run(signal, async (report) => {
      report("Backing up");
      await backUp(caller.name);
      site.part(SharedHoldings).forget();
      return null;
    });
  },
  async *findDeletions({ hours }, context) {
    const { site, signal } = context;
    const find = await abilityOf(context, "findDeletions");
    yield* site.part(JobQueue).run(signal, (report) => {
      report("Searching the archive");
      return find(signal, hours * HOUR_MS);
    });
  },
  exportNodes,
  compareImport: (order, context) => {
    const queue = context.site.part(JobQueue);
    return queue.run(context.signal, (report) => compareImport(order, context, report));
  },
  importNodes: (order, context) => {
    const queue = context.site.part(JobQueue);
    return queue.run(context.signal, (report) => importNodes(order, context, report));
  },
};
