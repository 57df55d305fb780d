/** Takes a subtree from a running ensemble, over a client's connection. */
import { ZkError, type EnsembleClient } from "../client/index.ts";
import { readSubtree, type ReadSubtreeOptions } from "./read-subtree.ts";
import type { Subtree } from "./subtree-format.ts";

export interface LiveExport extends ReadSubtreeOptions {
  readonly client: EnsembleClient;
  readonly root: string;
  /** The servers, for the file. */
  readonly source: string;
  /** The current time. */
  readonly timeMs: number;
}

/** @throws SubtreeError `access` or `conflict`; ZkError `noNode` when the root does not exist. */
export async function exportLive(options: LiveExport): Promise<Subtree> {
  const { client, root: path, source, timeMs } = options;
  const { ephemeral, ...found } = await readSubtree(client, path, options);
  if (found.nodes.length === 0 || ephemeral === "") {
    throw ZkError.withCode("noNode", "export", { path });
  }
  return { path, chroot: client.chroot, timeMs, source, ...found };
}
