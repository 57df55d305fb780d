/**
 * Reads a subtree level by level, with many requests on their way at a time. Others may write
 * meanwhile, so the nodes that it finds may never have existed all at the same time.
 */
import { ZkError, joinPath } from "../../client/index.ts";
import type { EnsembleClient, Stat } from "../../client/index.ts";
import { ExitCode } from "../output/command-error.ts";
import type { ShellContext } from "./shell-context.ts";
import { stoppable } from "./stoppable.ts";

/** Nodes whose requests are sent together. */
const NODES_AT_ONCE = 250;

export interface ScannedNode {
  readonly path: string;
  /** 0 for the root of the scan. */
  readonly depth: number;
  readonly stat: Stat;
}

export interface Scan {
  readonly root: string;
  /** Completes the message "Cannot …" if the root does not exist. */
  readonly action: string;
  /** @default the shell's client */
  readonly client?: EnsembleClient;
  /** @default no limit */
  readonly depthMax?: number;
  /** Whether a node without the permission to read is reported and left out. Otherwise it fails. */
  readonly skipsDenied?: boolean;
}

/**
 * Calls `visit` for each node: parents before their children, and siblings in the server's order.
 * Returns the nodes that this client may not read. Ctrl-C stops the scan.
 *
 * @param visit - may read the node. The next requests wait for it.
 * @throws ZkError `noNode` when the root does not exist; CommandError after Ctrl-C.
 */
export function scanTree(
  context: ShellContext,
  scan: Scan,
  visit: (node: ScannedNode) => Promise<void> | void,
): Promise<string[]> {
  const { root, action, client = context.client, depthMax = Infinity } = scan;
  const denied: string[] = [];
  const read = async (path: string, depth: number): Promise<string[]> => {
    try {
      const { children, stat } = await client.getChildren(path);
      await visit({ path, depth, stat });
      return depth < depthMax ? children.map((name) => joinPath(path, name)) : [];
    } catch (error) {
      if (!(error instanceof ZkError)) throw error;
      if (error.code === "noNode") {
        if (depth === 0) throw ZkError.withCode("noNode", action, { path });
        return [];
      }
      if (error.code !== "noAuth" || depth === 0 || scan.skipsDenied !== true) throw error;
      context.remark(error.message);
      context.setExitCode(ExitCode.notAllowed);
      denied.push(path);
      return [];
    }
  };
  const onProgress = context.progress.of(`Nodes read in ${root}`);
  return stoppable(context, async (signal) => {
    let done = 0;
    for (let [level, depth] = [[root], 0]; level.length > 0; depth++) {
      const below: string[][] = [];
      for (let at = 0; at < level.length; at += NODES_AT_ONCE) {
        signal.throwIfAborted();
        const batch = level.slice(at, at + NODES_AT_ONCE);
        below.push(...(await Promise.all(batch.map((path) => read(path, depth)))));
        done += batch.length;
        onProgress(done);
      }
      level = below.flat();
    }
    context.progress.end();
    return denied;
  });
}

/** Orders paths so that each node is followed by everything below it. */
export function comparePaths(left: string, right: string): number {
  const [one, other] = [left.replaceAll("/", "\0"), right.replaceAll("/", "\0")];
  return Number(one > other) - Number(one < other);
}
