/**
 * `ensemble inspect snapshot FILE`: prints the content of a snapshot. Each node is printed as soon
 * as it is read, so that the size of the file does not matter. ZooKeeper's counterpart is
 * SnapshotFormatter.
 */
import { StorageError, readKeyFile, readSnapshotFile } from "../../storage/index.ts";
import type { DiskKeys, SnapshotTrailer } from "../../storage/index.ts";
import { WireError, formatHex, type SnapshotNode, type SnapshotSink } from "../../wire/index.ts";
import { timeText } from "../shared/history/format-txn.ts";
import type { Output, OutputFlags } from "../shared/output/output.ts";
import { InspectError } from "./inspect-error.ts";
import { requireFileKind } from "./require-file-kind.ts";

export interface SnapshotFlags extends OutputFlags {
  readonly data?: boolean;
  readonly summary?: boolean;
  readonly keyFile?: string;
}

/** @throws InspectError `damaged` when the file cannot be read to its end. */
export async function inspectSnapshot(
  file: string,
  flags: SnapshotFlags,
  output: Output,
): Promise<void> {
  const counts = { sessions: 0, acls: 0, nodes: 0, ephemerals: 0, dataBytes: 0 };
  const sink: SnapshotSink = {
    session: (sessionId, timeoutMs) => {
      counts.sessions += 1;
      if (flags.summary !== true) printSession(sessionId, timeoutMs, output);
    },
    acl: () => {
      counts.acls += 1;
    },
    node: (node) => {
      counts.nodes += 1;
      counts.dataBytes += node.data?.length ?? 0;
      if (isEphemeral(node)) counts.ephemerals += 1;
      if (flags.summary !== true) printNode(node, flags, output);
    },
  };
  const trailer = await readSnapshot(file, sink, readKeyFile(flags.keyFile), output);
  output.result({ summary: { ...counts, ...describeTrailer(trailer) } }, ({ summary }) =>
    Object.entries(summary).map(([key, value]) => `${key}: ${value}`),
  );
}

/** Reads a snapshot like `readSnapshotFile`, but throws `InspectError` when the file is corrupt. */
export async function readSnapshot(
  file: string,
  sink: SnapshotSink,
  keys: DiskKeys,
  output: Output,
): Promise<SnapshotTrailer> {
  await requireFileKind(file, "snapshot");
  const onProgress = output.progress.of("Nodes read");
  let count = 0;
  const node = (each: SnapshotNode): void => {
    sink.node(each);
    onProgress(++count);
  };
  const whenReady = (): Promise<void> | undefined => output.whenDrained();
  try {
    return await readSnapshotFile(file, { ...sink, node, whenReady }, keys);
  } catch (error) {
    const cause = error instanceof StorageError ? error.cause : error;
    if (!(cause instanceof WireError)) throw error;
    throw new InspectError("damaged", `'${file}' is corrupt: ${cause.message}`);
  } finally {
    output.progress.end();
  }
}

/** Returns false for containers and TTL nodes, whose owner has the highest bit set. */
function isEphemeral({ stat }: SnapshotNode): boolean {
  return stat.ephemeralOwner !== 0n && stat.ephemeralOwner >> 63n === 0n;
}

function printSession(session: bigint, timeoutMs: number, output: Output): void {
  output.result({ session, timeoutMs }, () => [
    `session ${formatHex(session)}, timeout ${timeoutMs} ms`,
  ]);
}

function printNode(node: SnapshotNode, { data }: SnapshotFlags, output: Output): void {
  const { stat } = node;
  const fields = {
    czxid: formatHex(stat.czxid),
    ctime: timeText(stat.ctimeMs),
    mzxid: formatHex(stat.mzxid),
    mtime: timeText(stat.mtimeMs),
    pzxid: formatHex(stat.pzxid),
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: formatHex(stat.ephemeralOwner),
    ...(data === true
      ? { data: node.data?.toString("base64") ?? null }
      : { dataLength: node.data?.length ?? 0 }),
  };
  const path = node.path === "" ? "/" : node.path;
  output.result({ path, ...fields }, () => [
    path,
    ...Object.entries(fields).map(([key, value]) => `  ${key} = ${String(value)}`),
  ]);
}

function describeTrailer({ digest, lastZxid }: SnapshotTrailer): Record<string, string> {
  return {
    ...(digest === null
      ? {}
      : { digest: formatHex(digest.digest), digestZxid: formatHex(digest.zxid) }),
    ...(lastZxid === null ? {} : { lastZxid: formatHex(lastZxid) }),
  };
}
