/** Scans a subtree for a command of the shell: with progress, and until Ctrl-C. */
import type { EnsembleClient, ZkError } from "../../client/index.ts";
import { scanSubtree, type SubtreeScan } from "../../recipes/index.ts";
import { ExitCode } from "../exit-code.ts";
import type { ShellContext } from "./shell-context.ts";
import { stoppable } from "./stoppable.ts";

export interface Scan extends Pick<SubtreeScan, "root" | "action" | "depthMax"> {
  /** @default the shell's client */
  readonly client?: EnsembleClient;
  /** Whether a node without the permission to read is reported and left out. Otherwise it fails. */
  readonly skipsDenied?: boolean;
}

/**
 * Calls `visit` for each node, and returns the nodes that this client may not read.
 * @throws ZkError `noNode` when the root does not exist; EnsembleError after Ctrl-C.
 */
export function scanTree(
  context: ShellContext,
  { client = context.client, skipsDenied = false, ...scan }: Scan,
  visit: SubtreeScan["visit"],
): Promise<string[]> {
  const denied: string[] = [];
  const skip = (path: string, error: ZkError): void => {
    context.remark(error.message);
    context.setExitCode(ExitCode.notAllowed);
    denied.push(path);
  };
  const onProgress = context.progress.of(`Nodes read in ${scan.root}`);
  return stoppable(context, async (signal) => {
    const onDenied = skipsDenied ? skip : undefined;
    for await (const done of scanSubtree(client, { ...scan, visit, onDenied })) {
      onProgress(done);
      signal.throwIfAborted();
    }
    context.progress.end();
    return denied;
  });
}

/** Orders paths so that each node is followed by everything below it. */
export function comparePaths(left: string, right: string): number {
  const one = left.replaceAll("/", "\0");
  const other = right.replaceAll("/", "\0");
  return Number(one > other) - Number(one < other);
}
