/** Takes a subtree from a running ensemble, over a client's connection. */
import { ZkError, type EnsembleClient } from "../client/index.ts";
import { readSubtree, type OnProgress } from "./read-subtree.ts";
import type { Subtree } from "./subtree-format.ts";

/** How often a subtree that changes meanwhile is read again. */
const PASSES = 5;

export interface LiveExport {
  readonly client: EnsembleClient;
  readonly root: string;
  /** The servers, for the file. */
  readonly source: string;
  /** The current time. */
  readonly timeMs: number;
  readonly onProgress: OnProgress;
}

/** @throws SubtreeError `access`; ZkError `noNode` when the root does not exist. */
export async function exportLive(options: LiveExport): Promise<Subtree> {
  const { client, root: path, source, timeMs, onProgress } = options;
  const found = await readSubtree(client, path, { passes: PASSES, onProgress });
  const { nodes, ephemeral, ephemeralCount, zxid, isConsistent } = found;
  if (nodes.length === 0 || ephemeral === "") throw ZkError.withCode("noNode", "export", { path });
  const header = { path, chroot: client.chroot, zxid, timeMs, source };
  return { ...header, isConsistent, hasKinds: false, ephemeralCount, nodes };
}
