/** Reads and deletes subtrees with pipelined requests. A scan is not a consistent snapshot. */
import { ZkError, deletionBatches, type EnsembleClient } from "../client/index.ts";
import { walkSubtree } from "../client/walk-subtree.ts";
import { joinPath, type Stat } from "../wire/index.ts";
import { orNull } from "./retry.ts";

/** The most bytes in a batch, well below the size of a request that servers accept. */
const BATCH_BYTES_MAX = 512 * 1024;

export interface ScannedNode {
  readonly path: string;
  /** 0 for the root of the scan. */
  readonly depth: number;
  readonly stat: Stat;
}

export interface SubtreeScan {
  readonly root: string;
  /** Completes the message "Cannot …" if the root does not exist. */
  readonly action: string;
  /** @default no limit */
  readonly depthMax?: number;
  /** Gets parents before their children. It may read the node: the next requests wait for it. */
  readonly visit?: ((node: ScannedNode) => Promise<void> | void) | undefined;
  /** Returns the children of a node that the scan goes on with. @default all */
  readonly choose?: (path: string, children: readonly string[]) => Promise<readonly string[]>;
  /** Gets each node below the root that may not be read. Without it, the scan fails there. */
  readonly onDenied?: ((path: string, error: ZkError) => void) | undefined;
}

/**
 * Visits the nodes level by level. Yields their number so far after each batch.
 * @throws ZkError `noNode` when the root does not exist.
 */
export async function* scanSubtree(
  client: EnsembleClient,
  { root, action, depthMax = Infinity, visit, choose, onDenied }: SubtreeScan,
): AsyncGenerator<number, void, undefined> {
  const read = async ({ path, depth }: Omit<ScannedNode, "stat">) => {
    try {
      const { children, stat } = await client.getChildren(path);
      await visit?.({ path, depth, stat });
      const chosen = choose === undefined ? children : await choose(path, children);
      if (depth >= depthMax) return [];
      return chosen.map((name) => ({ path: joinPath(path, name), depth: depth + 1 }));
    } catch (error) {
      if (!(error instanceof ZkError)) throw error;
      if (error.code === "noNode") {
        if (depth === 0) throw ZkError.withCode("noNode", action, { path });
        return [];
      }
      if (error.code !== "noAuth" || depth === 0 || onDenied === undefined) throw error;
      onDenied(path, error);
      return [];
    }
  };
  const walk = walkSubtree([{ path: root, depth: 0 }], read, { batchMax: client.batchMax });
  for await (const { done } of walk) yield done;
}

/**
 * Deletes the nodes in this order, in transactions of at most `batchMax`. Yields their number so
 * far after each. Nodes that are gone already count too.
 */
export async function* deleteInBatches(
  client: EnsembleClient,
  paths: readonly string[],
  batchMax: number,
): AsyncGenerator<number, void, undefined> {
  const limits = { nodesMax: batchMax, bytesMax: BATCH_BYTES_MAX };
  let done = 0;
  for (const batch of deletionBatches(client, paths, limits)) {
    await deleteBatch(client, batch);
    done += batch.length;
    yield done;
  }
}

async function deleteBatch(client: EnsembleClient, paths: readonly string[]): Promise<void> {
  try {
    await client.multi(paths.map((path) => ({ type: "delete", path })));
  } catch (error) {
    const { code, path, outcomeUnknown } = ZkError.from(error);
    // Another client has deleted one of the nodes.
    if (code === "noNode") for (const each of paths) await orNull(client.delete(each), "noNode");
    else throw ZkError.withCode(code, "delete", { path, outcomeUnknown, cause: error });
  }
}
