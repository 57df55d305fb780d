/** Handles the calls of the Backups page, and those for export and import. */
import { setImmediate as pause } from "node:timers/promises";
import type { ArchiveSummary, backupCalls, RecoveryTargetInput } from "../api/backups.ts";
import type { importCalls } from "../api/imports.ts";
import type { EnsembleContext } from "../ensemble-context.ts";
import type { Handlers, Context } from "../handler.ts";
import { requireCapability, backupsOf, missingCapabilities } from "./capabilities.ts";
import type { Backups } from "./backups.ts";
import { compareImport, importNodes } from "./import-nodes.ts";
import { JobQueue } from "./job-queue.ts";
import { blocksOf, exportLive, formatSubtree, type Subtree } from "../../subtree/index.ts";

const HOUR_MS = 3_600_000;
const DELETIONS_MAX = 8;
/** A description is cached for this multiple of its read time: an archive may be huge. */
const REUSE_FACTOR = 3;

/** The last description of the backups, which all users share. */
class ArchiveSummaryCache {
  readonly #ensemble: EnsembleContext;
  #summary: Promise<ArchiveSummary> | undefined;
  #untilMs = 0;

  constructor(ensemble: EnsembleContext) {
    this.#ensemble = ensemble;
  }

  of(backups: Backups): Promise<ArchiveSummary> {
    const { clock } = this.#ensemble.options;
    const startMs = clock.monotonicMs();
    if (this.#summary !== undefined && startMs < this.#untilMs) return this.#summary;
    this.#untilMs = Infinity;
    this.#summary = backups.describe().finally(() => {
      this.#untilMs = startMs + REUSE_FACTOR * (clock.monotonicMs() - startMs);
    });
    return this.#summary;
  }

  invalidate(): void {
    this.#summary = undefined;
  }
}

export const backupHandlers: Handlers<typeof backupCalls & typeof importCalls> = {
  backups: async (_, context) => {
    const backups = await backupsOf(context);
    if (backups === null || "unknown" in backups) return backups;
    const summary = await context.ensemble.part(ArchiveSummaryCache).of(backups);
    return { ...summary, cannot: missingCapabilities(backups), fullRestore: backups.fullRestore };
  },
  async *backUp(_, context) {
    const { ensemble, caller, signal } = context;
    const backUp = await requireCapability(context, "backUp");
    yield* ensemble.part(JobQueue).run(signal, async (report) => {
      report("Backing up");
      await backUp(caller.name);
      ensemble.part(ArchiveSummaryCache).invalidate();
      return null;
    });
  },
  async *findDeletions({ hours, path = "/" }, context) {
    const { ensemble, signal } = context;
    const find = await requireCapability(context, "findDeletions");
    yield* ensemble.part(JobQueue).run(signal, (report) => {
      report("Searching the archive");
      return find({ path, withinMs: hours * HOUR_MS, limit: DELETIONS_MAX }, signal);
    });
  },
  exportNodes,
  compareImport: (request, context) => {
    const queue = context.ensemble.part(JobQueue);
    return queue.run(context.signal, (report) => compareImport(request, context, report));
  },
  importNodes: (request, context) => {
    const queue = context.ensemble.part(JobQueue);
    return queue.run(context.signal, (report) => importNodes(request, context, report));
  },
};

type Line = (typeof importCalls)["exportNodes"]["result"];

interface ExportRequest {
  readonly path: string;
  readonly when: RecoveryTargetInput | null;
  readonly allowsInconsistent?: boolean | undefined;
}

/** Sends the file that `ensemble export` writes, in pieces. */
async function* exportNodes(
  { path, when, allowsInconsistent }: ExportRequest,
  context: Context,
): AsyncGenerator<Line> {
  const { ensemble, signal } = context;
  const { name: source, clock } = ensemble.options;
  const steps = ensemble.part(JobQueue).run(signal, async (report) => {
    const onProgress = report(when === null ? "Reading the znodes" : "Reading the backup");
    if (when !== null) return (await requireCapability(context, "read"))(path, when, signal);
    const client = await ensemble.reader();
    const timeMs = clock.wallMs();
    return exportLive({ client, root: path, source, timeMs, allowsInconsistent, onProgress });
  });
  for await (const step of steps) yield* "done" in step ? linesOf(step.done) : [step];
}

async function* linesOf(subtree: Subtree): AsyncGenerator<Line> {
  for (const text of blocksOf(formatSubtree(subtree))) {
    yield { text };
    await pause();
  }
  const { nodes, ephemeralCount, isConsistent, hasKinds } = subtree;
  yield { done: { nodeCount: nodes.length, ephemeralCount, isConsistent, hasKinds } };
}
