/** Runs `ensemble blame`: reads a whole history, and reports the deletions that matter. */
import { shellWord } from "../../base/index.ts";
import { DeletionFinder, isServerFolder } from "../../backup/index.ts";
import type { Deletion, FilteredTxn, Tally, TxnFilter } from "../../backup/index.ts";
import { OpCode, formatHex, type TxnHeader } from "../../wire/index.ts";
import { toShownPoint } from "../backup/recovery-point-text.ts";
import { describeTxn, timeText } from "../shared/history/format-txn.ts";
import { openHistory, type HistoryFlags } from "../shared/history/open-history.ts";
import { formatHistoryOptions, formatOption } from "../shared/history/format-options.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { ExitCode } from "../exit-code.ts";
import { Output, type OutputFlags } from "../shared/output/output.ts";
import { formatBlame } from "./blame-report.ts";
import type { BlameReport, ShownDeletion, ShownNodes, ShownSession } from "./blame-report.ts";

export interface BlameFlags extends HistoryFlags, TxnFilter, OutputFlags {
  readonly limit: number;
}

export async function runBlame(
  source: string,
  path: string,
  flags: BlameFlags,
  deps: CommandDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  const history = await openHistory(source, flags, output);
  const finder = new DeletionFinder(path, flags, flags.limit);
  const onProgress = output.progress.of("Transactions read");
  const read: { count: number; first?: TxnHeader; last?: TxnHeader } = { count: 0 };
  const { gaps, damage } = await history.read((decoded) => {
    finder.add(decoded);
    read.last = decoded.header;
    read.first ??= decoded.header;
    onProgress(++read.count);
  });
  const { deletions, count } = finder.end();
  const undoOf = ({ root, first, count: all, ephemeralCount }: Tally): string | null =>
    ephemeralCount < all && history.canRecoverBefore(first.zxid)
      ? undoCommand({ source, root, zxid: first.zxid }, flags)
      : null;
  const { first, last } = read;
  const report: BlameReport = {
    path,
    searched: first && last ? { from: toShownPoint(first), to: toShownPoint(last) } : null,
    gaps: [...gaps, ...damage],
    deletionCount: count,
    deletions: deletions.map((each) => showDeletion(each, undoOf(each.whole ?? each.tally))),
  };
  const context = { nowMs: deps.clock.wallMs(), verify: await verifyCommand(source, flags) };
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

function showDeletion(deletion: Deletion, undo: string | null): ShownDeletion {
  const { cause, tally, whole, proof } = deletion;
  return {
    ...showNodes(tally),
    cause,
    session: cause === "nodeExpired" ? null : showSession(deletion),
    partOf: whole === undefined ? null : showNodes(whole),
    transaction: describeTxn(narrowToPath(proof), false),
    undo,
  };
}

/** Leaves only the deletion of one node, because a transaction may have thousands. */
function narrowToPath({ decoded, path }: Deletion["proof"]): FilteredTxn {
  const { txn } = decoded;
  if (txn.type === OpCode.closeSession) {
    return { ...decoded, txn: { ...txn, paths: [path] }, omitted: (txn.paths?.length ?? 1) - 1 };
  }
  if (txn.type !== OpCode.multi) return decoded;
  const txns = [{ type: OpCode.delete, path }];
  return { ...decoded, txn: { ...txn, txns }, omitted: txn.txns.length - 1 };
}

function showNodes({ root, isRootDeleted, count, ephemeralCount, first, last }: Tally): ShownNodes {
  const from = toShownPoint(first);
  const to = toShownPoint(last);
  return { root, isRootDeleted, nodeCount: count, ephemeralCount, from, to };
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

interface Undo {
  /** The archive, or the `dataDir` of a server. */
  readonly source: string;
  readonly root: string;
  /** The first transaction of the deletion. */
  readonly zxid: bigint;
}

/** The command creates the missing nodes as they were before `zxid`, and changes no other node. */
export function undoCommand({ source, root, zxid }: Undo, flags: HistoryFlags): string {
  const options = [
    ...formatOption("--archive", source),
    ...formatHistoryOptions(flags),
    ...formatOption("--before", formatHex(zxid)),
  ];
  const exporting = `ensemble export ${shellWord(root)} ${options.join(" ")}`;
  return `${exporting} | ensemble import - --only-missing`;
}
