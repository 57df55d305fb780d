/**
 * `ensemble inspect verify DATADIR [DATALOGDIR]`: reports whether a server could start on these
 * directories, and what data it would have. The command changes nothing: torn tails and corrupt
 * snapshots stay as they are.
 */
import { existsSync } from "node:fs";
import path from "node:path";
import { findDataFolders } from "../../config/index.ts";
import { StorageError, peekVolume, readKeyFile, verifyFolders } from "../../storage/index.ts";
import { TreeRecovery } from "../../tree/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { Output } from "../shared/output/output.ts";
import { printingLogger } from "../shared/printing-logger.ts";
import { InspectError } from "./inspect-error.ts";

/** The directories to verify, and whether logs without a snapshot count as a complete history. */
export interface VerifiedFolders {
  readonly dataDir: string;
  readonly dataLogDir: string;
  readonly trustEmpty: boolean;
  readonly keyFile?: string;
}

const NEXT_STEP = "Next: run 'ensemble doctor zoo.cfg' to get the fix for this server";

/** @throws InspectError `damaged` if a server would refuse the files, or they lack commits. */
export async function verifyData(folders: VerifiedFolders, output: Output): Promise<void> {
  const target = new TreeRecovery();
  const logger = printingLogger(output);
  const source = { ...folders, logger, keys: readKeyFile(folders.keyFile) };
  // Read first, because a running server advances it. An unreadable record proves no loss.
  const volume = await peekVolume(folders).catch(() => null);
  const { committedZxid = 0n } = volume ?? {};
  const verifying = output.progress.during("Verifying", verifyFolders(source, target));
  const state = await verifying.catch((error: unknown) => {
    if (isCorruption(error)) throw new InspectError("damaged", `${error.message}\n${NEXT_STEP}`);
    requireServerData(folders.dataDir);
    throw error;
  });
  const { tree, mismatchCount } = target;
  const found = {
    snapshot: state.snapshotZxid < 0n ? null : formatHex(state.snapshotZxid),
    lastZxid: formatHex(state.lastZxid),
    acceptedEpoch: state.acceptedEpoch,
    currentEpoch: state.currentEpoch,
    nodes: tree.nodeCount - 1,
    sessions: tree.globalSessions.size,
    digest: formatHex(tree.digest),
  };
  output.result(found, () =>
    Object.entries(found).map(([name, value]) => `${name}: ${value ?? "none"}`),
  );
  const mayBeFuzzy = target.warnIfFuzzy(volume, logger);
  if (committedZxid > state.lastZxid) throw shortLog(state.lastZxid, committedZxid);
  if (mismatchCount === 0) return;
  const mismatch = `Digest mismatch between the tree and the last ${mismatchCount} transactions`;
  if (mayBeFuzzy) {
    logger.warn(`${mismatch}, which a fuzzy snapshot may explain`);
    return;
  }
  const next = "Next: see 'ensemble runbook EnsembleTreesDiffer'";
  throw new InspectError("damaged", `${mismatch}\n${next}`);
}

/** @throws InspectError `usage` when no server has used the directory. */
export function requireServerData(dataDir: string): void {
  if (existsSync(path.join(dataDir, "version-2"))) return;
  const meant = findDataFolders(dataDir).map((folder) => `'${folder}'`);
  const hint = meant.length === 0 ? "" : `; did you mean ${meant.join(" or ")}?`;
  throw new InspectError("usage", `No server data in '${dataDir}': no version-2 directory${hint}`);
}

function shortLog(lastZxid: bigint, committedZxid: bigint): InspectError {
  const lines = [
    `The log ends at ${formatHex(lastZxid)}, but transactions up to ${formatHex(committedZxid)} ` +
      "were acknowledged, as in a hot copy or after the loss of a log",
    "Next: see 'ensemble docs operate/recovery#a-lost-datalogdir'",
  ];
  return new InspectError("damaged", lines.join("\n"));
}

function isCorruption(error: unknown): error is StorageError {
  if (!(error instanceof StorageError)) return false;
  const refused = ["missing-snapshot", "misplaced-files"];
  return error.code.startsWith("corrupt-") || refused.includes(error.code);
}
