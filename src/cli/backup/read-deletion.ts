/** `export --deletion`: reads the znodes that a deletion has removed. */
import { exportDeletion, parseSpan } from "../../backup/index.ts";
import { EnsembleError } from "../../base/index.ts";
import type { Subtree } from "../../subtree/index.ts";
import { openHistory } from "../shared/history/open-history.ts";
import type { Output } from "../shared/output/output.ts";
import type { RecoveryTargetFlags } from "./read-target.ts";

/** @param source an archive, or the `dataDir` of a server. */
export async function readDeletion(
  source: string,
  root: string,
  flags: RecoveryTargetFlags & { readonly deletion: string },
  output: Output,
): Promise<Subtree> {
  const span = parseSpan(flags.deletion);
  if (span === null) {
    const expected = "its first and last zxid, such as 0x100000015-0x100000019, or its only one";
    throw new EnsembleError("usage", `--deletion is '${flags.deletion}': expected ${expected}`);
  }
  const history = await openHistory(source, flags, { kind: "before", zxid: span.first }, output);
  const reading = exportDeletion(history, root, { ...span, isForced: flags.force === true });
  const subtree = await output.progress.during("Reading the deletion", reading);
  for (const warning of subtree.warnings) output.remark(`warning: ${warning}`);
  return subtree;
}
