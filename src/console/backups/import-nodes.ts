/**
 * Imports a file or restores a backup, in two calls. The first compares. The second compares again,
 * and goes on only if the changes are still those that the user has seen.
 */
import { decodeText, formatCount } from "../../base/index.ts";
import { compareSubtree, importSubtree, targetRootOf } from "../../subtree/index.ts";
import type { ImportOptions } from "../../subtree/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { Comparison, Counts, ImportRequest, Imported } from "../api/imports.ts";
import { ConsoleError, toConsoleError } from "../console-error.ts";
import type { Context } from "../handler.ts";
import type { SourceSubtree } from "./backups.ts";
import { requireCapability } from "./capabilities.ts";
import { describeDifferences, describePlan } from "./describe-plan.ts";
import { explainBackupError } from "./explain-backup-error.ts";
import type { Report } from "./job-queue.ts";
import { parseSubtree } from "./parse-subtree.ts";

const DIFFERING_PATHS_MAX = 8;

export async function compareImport(
  request: ImportRequest,
  context: Context,
  report: Report,
): Promise<Comparison> {
  const { subtree, options } = await prepare(request, context, report);
  const onProgress = report("Comparing with the servers");
  const client = await context.ensemble.reader();
  const plan = await compareSubtree({ client, subtree, options, onProgress });
  const { zxid, timeMs, isConsistent, hasKinds } = subtree;
  const source = { path: options.root, zxid: formatHex(zxid), timeMs, isConsistent, hasKinds };
  const differences = await describeDifferences(plan, { subtree, root: options.root }, client);
  const warnings = [...(subtree.warnings ?? []), ...plan.warnings];
  const notes = { keptAcls: plan.keptAcls, warnings, differences };
  return { ...source, ...countsOf(plan), ...notes, ...(await describePlan(plan, client)) };
}

export async function importNodes(
  request: ImportRequest & { readonly fingerprint: string },
  context: Context,
  report: Report,
): Promise<Imported> {
  const prepared = await prepare(request, context, report);
  return context.ensemble.changeAs(context.caller.name, async (client) => {
    const call = { ...prepared, client };
    const plan = await compareSubtree({ ...call, onProgress: report("Comparing again") });
    if ((await describePlan(plan, client)).fingerprint !== request.fingerprint) {
      const reason = "these znodes have changed since the comparison. Compare again";
      throw new ConsoleError("conflict", `Nothing was written: ${reason}`);
    }
    const count = report("Writing");
    let written = 0;
    const onProgress = (done: number, total: number): void => count((written = done), total);
    try {
      await importSubtree({ ...call, onProgress }, plan);
    } catch (error) {
      const known = toConsoleError(explainBackupError(error));
      if (known === null) throw error;
      const state = `Changes made so far: ${formatCount(written)}. Compare again to see the rest`;
      throw new ConsoleError(known.code, `${known.message}. ${state}`);
    }
    const differingPaths = plan.differingPaths().take(DIFFERING_PATHS_MAX).toArray();
    return { ...countsOf(plan), differingPaths };
  });
}

async function prepare(
  request: ImportRequest,
  context: Context,
  report: Report,
): Promise<{ subtree: SourceSubtree; options: ImportOptions }> {
  const { from, path, mode, counters } = request;
  report(`Reading the ${from.kind}`);
  const subtree = await readSource(request, context);
  const options = {
    root: path ?? targetRootOf(subtree, context.ensemble.options.chroot ?? ""),
    deletesExtra: mode === "exact",
    keepsPresent: mode === "missing",
    keepsCounters: counters,
  };
  return { subtree, options };
}

async function readSource(
  { from, path, content = "" }: ImportRequest,
  context: Context,
): Promise<SourceSubtree> {
  if (from.kind === "backup") {
    const read = await requireCapability(context, "read");
    return read(path ?? "/", from.when, context.signal);
  }
  const text = decodeText(Buffer.from(content, "base64"), from.name);
  return parseSubtree(linesOf(text), from.name);
}

/** A list of all lines could take many times the memory of the text. */
function* linesOf(text: string): Generator<string> {
  let from = 0;
  for (const end of text.matchAll(/\r\n|\r|\n/gu)) {
    yield text.slice(from, end.index);
    from = end.index + end[0].length;
  }
  yield text.slice(from);
}

function countsOf({ created, changed, deleted, unchanged, extra, differing }: Counts): Counts {
  return { created, changed, deleted, unchanged, extra, differing };
}
