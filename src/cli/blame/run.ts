/** Runs `ensemble blame`: searches a history, and reports the deletions that matter. */
import { shellWord } from "../../base/index.ts";
import { canUndo, findDeletions, formatSpan, isServerFolder } from "../../backup/index.ts";
import type { Deletion, DeletionSearch, DeletionSpan } from "../../backup/index.ts";
import type { FilteredTxn, FoundDeletion, Tally } from "../../backup/index.ts";
import { OpCode } from "../../wire/index.ts";
import { toShownPoint } from "../backup/recovery-point-text.ts";
import { describeTxn, timeText } from "../shared/history/format-txn.ts";
import { endOf, openHistory, type HistoryFlags } from "../shared/history/open-history.ts";
import { formatHistoryOptions, formatOption } from "../shared/history/format-options.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { ExitCode } from "../exit-code.ts";
import { Output, type OutputFlags } from "../shared/output/output.ts";
import { formatBlame } from "./blame-report.ts";
import type { BlameReport, ShownDeletion, ShownNodes, ShownSession } from "./blame-report.ts";

export interface BlameFlags extends HistoryFlags, DeletionSearch, OutputFlags {}

export async function runBlame(
  source: string,
  path: string,
  flags: BlameFlags,
  deps: CommandDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  const history = await openHistory(source, flags, endOf(flags), output);
  const onProgress = output.progress.of("Transactions read");
  const found = await findDeletions(history, path, flags, onProgress);
  const { deletions, count, searched, gaps, hasLater } = found;
  const undoOf = ({ whole, tally, undoRoot: root }: FoundDeletion): string | null => {
    const nodes = whole ?? tally;
    const undo = { source, root, first: nodes.first.zxid, last: nodes.last.zxid };
    return canUndo(history, nodes) ? undoCommand(undo, flags) : null;
  };
  const report: BlameReport = {
    path,
    searched: searched && { from: toShownPoint(searched.from), to: toShownPoint(searched.to) },
    gaps,
    deletionCount: count,
    deletions: deletions.map((each) => showDeletion(each, undoOf(each))),
  };
  const verify = await verifyCommand(source, flags);
  const context = { ...flags, nowMs: deps.clock.wallMs(), verify, hasLater };
  output.result(report, (result, paint) => formatBlame(result, context, paint));
  if (count === 0) deps.setExitCode(ExitCode.refused);
}

/** Returns the command that checks all files of the source. */
async function verifyCommand(source: string, flags: HistoryFlags): Promise<string> {
  const { ensemble, identity = [], dataLogDir, keyFile } = flags;
  const words = (await isServerFolder(source))
    ? [
        `inspect verify ${shellWord(source)}`,
        ...(dataLogDir === undefined ? [] : [shellWord(dataLogDir)]),
        ...formatOption("--key-file", keyFile),
      ]
    : [
        `backup verify ${shellWord(source)}`,
        ...formatOption("--ensemble", ensemble),
        ...formatOption("--identity", ...identity),
      ];
  return `ensemble ${words.join(" ")}`;
}

function showDeletion(deletion: FoundDeletion, undo: string | null): ShownDeletion {
  const { cause, tally, whole, undoRoot } = deletion;
  return {
    ...showNodes(tally),
    cause,
    session: cause === "nodeExpired" ? null : showSession(deletion),
    partOf: whole === undefined ? null : showNodes(whole),
    transaction: describeTxn(narrowToPath(tally.lastNode), false),
    undo,
    undoRoot,
  };
}

/** Leaves only the deletion of one node, because a transaction may have thousands. */
function narrowToPath({ decoded, path }: Tally["lastNode"]): FilteredTxn {
  const { txn } = decoded;
  if (txn.type === OpCode.closeSession) {
    return { ...decoded, txn: { ...txn, paths: [path] }, omitted: (txn.paths?.length ?? 1) - 1 };
  }
  if (txn.type !== OpCode.multi) return decoded;
  const txns = [{ type: OpCode.delete, path }];
  return { ...decoded, txn: { ...txn, txns }, omitted: txn.txns.length - 1 };
}

function showNodes(tally: Tally): ShownNodes {
  const { root, isRootDeleted, count: nodeCount, ephemeralCount, persistentCount } = tally;
  const from = toShownPoint(tally.first);
  const to = toShownPoint(tally.last);
  return { root, isRootDeleted, nodeCount, ephemeralCount, persistentCount, from, to };
}

function showSession({ session: { id, began, endedMs }, owned }: Deletion): ShownSession {
  return {
    id,
    server: Number(BigInt.asUintN(8, id >> 56n)),
    began: began === undefined ? null : timeText(began.timeMs),
    ended: endedMs === undefined ? null : timeText(endedMs),
    timeoutMs: began?.timeoutMs ?? null,
    ephemerals: owned,
  };
}

interface Undo extends DeletionSpan {
  /** The archive, or the `dataDir` of a server. */
  readonly source: string;
  readonly root: string;
}

/** The command creates the missing nodes as they were when deleted, and changes no other node. */
export function undoCommand({ source, root, ...span }: Undo, flags: HistoryFlags): string {
  const options = [
    ...formatOption("--archive", source),
    ...formatHistoryOptions(flags),
    ...formatOption("--deletion", formatSpan(span)),
  ];
  const exporting = `ensemble export ${shellWord(root)} ${options.join(" ")}`;
  return `${exporting} | ensemble import - --only-missing`;
}
