/**
 * Moves a subtree in one transaction, which creates the copies and deletes the originals. The
 * transaction fails as a whole if somebody else has changed the subtree since it was read:
 *
 * - New data has another version than the one that the deletion names.
 * - A new child keeps its parent from being deleted.
 * - A node that was deleted and created again may have the same version with other data. So each
 *   leaf gets an ephemeral child, a pin, before the data is read. Nobody can delete a node without
 *   deleting a pin first, and the transaction fails if a pin is missing.
 */
import { EnsembleError } from "../../../base/index.ts";
import { MultiError, ZkError, deleteForSure } from "../../../client/index.ts";
import type { EnsembleClient, TransactionOp } from "../../../client/index.ts";
import { KINDS_UNKNOWN, NodeList, batchSteps, pathAt, subpathIn } from "../../../subtree/index.ts";
import { isTemporaryPath, newPinName } from "../../../subtree/index.ts";
import type { ImportStep, SubtreeNode } from "../../../subtree/index.ts";
import { parentPath, DEFAULT_JUTE_MAX_BYTES } from "../../../wire/index.ts";
import type { ShellContext } from "../shell-context.ts";
import { planTarget, readSource, type Transfer } from "./subtree-transfer.ts";

/** Bytes of an operation besides its path, data and ACL, at most: in a request, log or reply. */
const OP_BYTES = 90;

/** The transaction itself fails unless all nodes are still as they were read. */
const UNCHECKED = { allowsInconsistent: true };

type LiveNode = SubtreeNode & { readonly version: number };

/** Returns the number of nodes that were moved. @throws ZkError, EnsembleError */
export async function moveTree(context: ShellContext, transfer: Transfer): Promise<number> {
  const { client } = context;
  const { source, target } = transfer;
  if (subpathIn(source, target) !== null) throw refusal(source, `the target '${target}' is in it`);
  const {
    nodes: found,
    ephemeral,
    hasKinds,
  } = await readSource(context, "move", source, UNCHECKED);
  if (ephemeral !== undefined) {
    throw refusal(source, `'${pathAt(source, ephemeral)}' is an ephemeral znode`);
  }
  // A large subtree would not fit on the heap.
  const bytes = found.rows.reduce((sum, row) => sum + OP_BYTES + found.table.at(row).dataLength, 0);
  if (bytes > DEFAULT_JUTE_MAX_BYTES) throw tooLarge(source);
  const nodes = withVersions(found);
  const paths = nodes.map(({ subpath }) => pathAt(source, subpath));
  const parents = new Set(paths.map(parentPath));
  const pinName = newPinName();
  const pins = paths.filter((path) => !parents.has(path)).map((leaf) => `${leaf}/${pinName}`);
  // Refuses what is too large, or a wrong target, before the first change.
  await planMove(client, transfer, nodes, pins);
  if (!hasKinds) context.remark(`warning: ${KINDS_UNKNOWN}`);
  if (transfer.dryRun) return nodes.length;
  try {
    await client.multi(pins.map((path) => ({ type: "create", path, mode: "ephemeral" })));
    const pinned = await readPinned(context, source, nodes);
    await client.multi(await planMove(client, transfer, pinned, pins));
    return nodes.length;
  } catch (error) {
    await Promise.all(pins.map((pin) => deleteForSure(client, pin)));
    throw explain(error, transfer);
  }
}

/** Reads the nodes again. They keep the counters from before the pins, which have raised them. */
async function readPinned(
  context: ShellContext,
  source: string,
  nodes: readonly LiveNode[],
): Promise<LiveNode[]> {
  const { nodes: present } = await readSource(context, "move", source, UNCHECKED);
  const byPlace = new Map(withVersions(present).map((node) => [node.subpath, node]));
  return nodes.map(({ subpath, counter }) => {
    const node = byPlace.get(subpath);
    if (node === undefined) throw conflictError(source, pathAt(source, subpath));
    return { ...node, counter };
  });
}

function withVersions({ table, rows }: NodeList): LiveNode[] {
  return Array.from(rows, (row) => ({ ...table.nodeAt(row), version: table.at(row).version }));
}

async function planMove(
  client: EnsembleClient,
  transfer: Transfer,
  nodes: readonly LiveNode[],
  pins: readonly string[],
): Promise<TransactionOp[]> {
  const { source } = transfer;
  const { steps } = await planTarget(client, "move", transfer, NodeList.of(nodes));
  const deletes = [
    ...pins.map((path) => ({ path, version: -1 })),
    ...nodes
      .toReversed()
      .map(({ subpath, version }) => ({ path: pathAt(source, subpath), version })),
  ].map((node): ImportStep => ({ type: "delete", ...node }));
  const ops: TransactionOp[] = [];
  let bytes = 0;
  for (const batch of batchSteps([...steps(), ...deletes])) {
    for (const op of batch.type === "multi" ? batch.ops : []) {
      ops.push(op);
      bytes += client.chroot.length + bytesOf(op);
    }
    if (bytes <= DEFAULT_JUTE_MAX_BYTES) continue;
    const hasCounters = steps().some(({ type }) => type === "raise");
    throw tooLarge(source, hasCounters);
  }
  return ops;
}

function tooLarge(source: string, hasCounters = false): EnsembleError {
  const advice = `${hasCounters ? "try --no-counters, or " : ""}use 'cp -r' and 'deleteall'`;
  return refusal(source, `it is too large for one transaction; ${advice} while nobody writes`);
}

function bytesOf(op: TransactionOp): number {
  const { data, acl = [] } = op.type === "create" ? op : { data: null };
  const texts = [op.path, data ?? "", ...acl.map(({ id }) => id.scheme + id.id)];
  return texts.reduce((sum, text) => sum + Buffer.byteLength(text), OP_BYTES + 12 * acl.length);
}

function explain(error: unknown, { source, target }: Transfer): unknown {
  if (error instanceof ZkError && error.outcomeUnknown) {
    const reason = `the connection was lost; all nodes are either there or at '${target}'`;
    return ZkError.because(error.code, "move", { path: source, reason, cause: error });
  }
  if (!(error instanceof MultiError)) return error;
  const failed = error.path ?? source;
  const path = isTemporaryPath(failed) ? parentPath(failed) : failed;
  const conflicts = ["badVersion", "nodeExists", "noChildrenForEphemerals", "noNode", "notEmpty"];
  if (conflicts.includes(error.code)) return conflictError(source, path);
  return ZkError.withCode(error.code, `move '${source}' because of`, { path, cause: error });
}

function conflictError(source: string, path: string): ZkError {
  const reason = `'${path}' was modified concurrently; nothing was moved`;
  return ZkError.because("badVersion", "move", { path: source, reason });
}

function refusal(source: string, reason: string): EnsembleError {
  return new EnsembleError("refused", `Cannot move '${source}': ${reason}`);
}
